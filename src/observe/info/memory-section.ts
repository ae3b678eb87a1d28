/**
 * Writes the section `memory` of INFO. `used_memory` is what the shards' arenas hold, which maxmemory limits; `used_memory_rss`
 * is the memory of the whole process.
 */
import { helperHeaps } from '../../base/helper-heaps.ts';
import { processLimitBytes } from '../../base/host-limits.ts';
import { formatBytesHuman } from '../../base/memory-size.ts';
import { memoryReturn } from '../../base/system-memory.ts';
import { Counter } from '../../channel/shard-stats.ts';
import { fullnessOf } from '../fullness.ts';
import { memoryFigures, replicationMemory } from '../memory-figures.ts';
import { coldFields } from './cold-fields.ts';
import { compressionFields } from './compression-fields.ts';
import { policyOf } from './databases-section.ts';
import { counted } from './info-source.ts';
import { hundredths, nothingOf, type Field, type InfoContext } from './section.ts';

export function memoryFields(context: InfoContext): readonly Field[] {
  const { source, sampler, traffic, replication, process, nowMs } = context;
  const { values } = source.config;
  const system = process.memory.get(nowMs);
  const figures = memoryFigures(source, sampler, system.residentBytes);
  const { usedBytes, reservedBytes, heldBytes, residentBytes } = figures;
  const fullness = fullnessOf(source);
  const { backlogBytes, bufferBytes, replicaBytes } = replicationMemory(replication);
  return [
    ...withHuman('used_memory', usedBytes),
    ...withHuman('used_memory_rss', residentBytes),
    ...withHuman('used_memory_peak', figures.peakBytes),
    ['used_memory_peak_time', Math.floor(sampler.peakMs / 1000)],
    ['used_memory_peak_perc', percent(figures.peakPercent)],
    ['used_memory_overhead', figures.overheadBytes],
    ['used_memory_startup', figures.startupBytes],
    ['used_memory_dataset', figures.datasetBytes],
    ['used_memory_dataset_perc', percent(figures.datasetPercent)],
    ['allocator_allocated', usedBytes],
    ['allocator_active', reservedBytes],
    ['allocator_resident', heldBytes],
    ...nothingOf('allocator_muzzy'),
    ...withHuman('total_system_memory', system.systemBytes),
    ...scriptFields(source),
    ...withHuman('maxmemory', values.maxmemory),
    ['maxmemory_policy', policyOf(context, context.db)],
    ['maxmemory_process', processLimitBytes(values['maxmemory-process'])],
    ['maxmemory_room', source.pool.control.memory.process.roomBytes[0]!],
    ['maxmemory_effective', fullness.limitBytes],
    ['maxmemory_fullness', fullness.share.toFixed(4)],
    ...compressionFields(context),
    ...coldFields(context),
    ['allocator_frag_ratio', hundredths(reservedBytes / usedBytes)],
    ['allocator_frag_bytes', reservedBytes - usedBytes],
    ['allocator_rss_ratio', hundredths(heldBytes / reservedBytes)],
    ['allocator_rss_bytes', heldBytes - reservedBytes],
    ['rss_overhead_ratio', hundredths(residentBytes / heldBytes)],
    ['rss_overhead_bytes', residentBytes - heldBytes],
    ['mem_fragmentation_ratio', hundredths(figures.fragmentationRatio)],
    ['mem_fragmentation_bytes', figures.fragmentationBytes],
    ['mem_not_counted_for_evict', source.pool.keyspaces.reduce((sum, each) => sum + each.unlinked.uncountedBytes, 0)],
    // What comes while a replica takes in all data stays with the primary.
    ...nothingOf('mem_replica_full_sync_buffer'),
    ['mem_replication_backlog', backlogBytes],
    ['mem_total_replication_buffers', bufferBytes],
    ['mem_clients_slaves', replicaBytes],
    ['mem_clients_normal', traffic.measure().bufferBytes],
    ['mem_cluster_links', figures.clusterLinkBytes],
    ['mem_aof_buffer', figures.logBytes],
    ...processFields(context, residentBytes - heldBytes),
    ['mem_allocator', 'arena'],
    // This tells what happens to pages that no key needs any more.
    ['mem_free_pages', memoryReturn() === undefined ? 'kept' : 'returned'],
    ...nothingOf('mem_overhead_db_hashtable_rehashing'),
    ['active_defrag_running', Math.max(...source.pool.stats.map((stats) => stats.get(Counter.defragPercent)))],
    ['lazyfree_pending_objects', source.pool.keyspaces.reduce((sum, { unlinked }) => sum + unlinked.pendingCount, 0)],
    ['lazyfreed_objects', traffic.lazyFreedCount],
  ];
}

/**
 * Returns the parts of `rss_overhead_bytes`, which is all that lies outside the arenas. Other threads have published their figures: workers
 * within the last second that they were free, doors at their last garbage collection. A part that the system does not tell is left out.
 */
function processFields({ source, process, nowMs }: InfoContext, overheadBytes: number): readonly Field[] {
  process.heap.get(nowMs);
  process.helpers.get(nowMs);
  const { fileBytes } = process.memory.get(nowMs);
  const allocatedBytes = process.allocatedBytes.get(nowMs);
  const bufferBytes = counted(source, Counter.bufferBytes) + helperHeaps('bufferBytes');
  const parts: (readonly [string, number])[] = [
    ['mem_process_heaps', counted(source, Counter.heapResidentBytes) + helperHeaps('heapBytes')],
    ['mem_process_buffers', bufferBytes],
  ];
  if (memoryReturn() !== undefined) parts.push(['mem_process_rings', counted(source, Counter.ringBytes)]);
  if (fileBytes !== undefined) parts.push(['mem_process_program', fileBytes]);
  const leftBytes = (): number => Math.max(0, parts.reduce((left, [, bytes]) => left - bytes, overheadBytes));
  // The allocator's blocks include all but large buffers, and pages that nobody has touched, which are not resident.
  const runtimeBytes = Math.min(leftBytes(), Math.max(0, (allocatedBytes ?? 0) - bufferBytes));
  if (allocatedBytes !== undefined) parts.push(['mem_process_runtime', runtimeBytes]);
  return [...parts, ['mem_process_other', leftBytes()]];
}

/**
 * Returns the fields about scripts. Scripts and functions run in the JavaScript heaps of the shards' threads, which is what the
 * fields with `lua` and `vm` tell: what else lies there cannot be told apart. Functions have no machine of their own.
 */
function scriptFields({ pool }: InfoContext['source']): readonly Field[] {
  const heapBytes = pool.stats.reduce((sum, stats) => sum + stats.get(Counter.heapUsedBytes), 0);
  const { scripts } = pool.control;
  const { functions } = scripts;
  return [
    ['used_memory_lua', heapBytes],
    ['used_memory_vm_eval', heapBytes],
    ['used_memory_lua_human', formatBytesHuman(heapBytes)],
    ['used_memory_scripts_eval', scripts.usedBytes],
    ['number_of_cached_scripts', scripts.count],
    ['number_of_functions', functions.functionCount],
    ['number_of_libraries', functions.libraries.length],
    ...nothingOf('used_memory_vm_functions'),
    ...withHuman('used_memory_vm_total', heapBytes),
    ['used_memory_functions', functions.usedBytes],
    ...withHuman('used_memory_scripts', scripts.usedBytes + functions.usedBytes),
  ];
}

function withHuman(name: string, bytes: number): readonly Field[] {
  return [[name, bytes], [`${name}_human`, formatBytesHuman(bytes)]];
}

function percent(value: number): string {
  return `${hundredths(value)}%`;
}
