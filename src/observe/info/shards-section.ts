/**
 * Writes the section `shards` of INFO, which only this server has: a line for each shard, door and worker. A shard's line has the heap
 * of the worker of its number. Heap figures date from the thread's last second or garbage collection; everything else is current.
 * `main_thread` and `door1`, `door2`, … repeat the lines `door` and `sockets0`, `sockets1`, …, whose names programs rely on.
 */
import { Figure } from '../../channel/door-figures.ts';
import { publishHeap } from '../../channel/gc-watch.ts';
import { Counter, type ShardStats } from '../../channel/shard-stats.ts';
import { counted, type ShardKeys, type ShardRings } from './info-source.ts';
import type { Field, InfoContext } from './section.ts';

/** The number of microseconds in one percent of a second. */
const usPerPercent = 10_000;

export function shardFields({ source, sampler }: InfoContext): readonly Field[] {
  const { stats, keyspaces, links } = source.pool;
  const shards = stats.map((one, shard): Field => [
    `shard${shard}`,
    pairs({
      ...storage(keyspaces[shard]!),
      ...work(one, sampler.shardCommands[shard]!.perSecond, stats[0]!.get(Counter.allHeldUs)),
      ...rings(links[shard]!),
      ...heap(one),
    }),
  ]);
  const ofThreads = source.doors.figures.ofDoors.slice(1);
  const sockets = source.doors.links.map(({ connectionCount }, index): Field => [
    `sockets${index}`, pairs({
      clients: connectionCount, busy_percent: ofThreads[index]![Figure.busyPercent]!, ...heap(source.doors.stats[index]!), running: ofThreads[index]![Figure.isRunning]!,
    }),
  ]);
  const workers = source.threads.workerPercents.map((percent, index): Field => [`worker${index}`, pairs({ busy_percent: percent })]);
  publishHeap(source.stats);
  const door = {
    clients: source.door.sessions.count, busy_percent: Math.min(100, Math.round(sampler.doorWork.perSecond / usPerPercent)),
    ...heap(source.stats),
  };
  const stuckCount = source.stuckShards?.shards.length ?? 0;
  const counts: Field[] = [
    ['running_doors', Math.max(1, source.doors.figures.sum(Figure.isRunning))], ['running_workers', workers.length], ['moved_clients', source.threads.movedCount],
    ['direct_commands', counted(source, Counter.directCommands)],
    ['queued_commands', counted(source, Counter.queuedCommands)],
    ['lock_waits', counted(source, Counter.lockWaits)],
    ['lock_wait_usec', Math.round(counted(source, Counter.lockWaitUs))],
    ...(stuckCount === 0 ? [] : [['stuck_shards', stuckCount] as const]),
  ];
  const doors = sockets.map(([, value], index): Field => [`door${index + 1}`, value]);
  return [...shards, ...sockets, ['door', pairs(door)], ...workers, ...counts, ['main_thread', pairs(door)], ...doors];
}

function storage(keyspace: ShardKeys): Record<string, number> {
  let [keys, expires] = [0, 0];
  for (let db = 0; db < keyspace.databaseCount; db++) {
    keys += keyspace.keyCount(db);
    expires += keyspace.volatileCount(db);
  }
  return { keys, expires, used_bytes: keyspace.arena.usedBytes, reserved_bytes: keyspace.arena.reservedBytes };
}

function work(stats: ShardStats, perSecond: number, allHeldUs: number): Record<string, number> {
  return {
    commands: stats.executedCount,
    batches: stats.get(Counter.batches),
    leases: stats.leaseCount,
    // Programs may read these two fields. No script begins with fewer shards than it may need, so they stay 0.
    narrow_scripts: 0,
    widened_scripts: 0,
    ops_per_sec: Math.floor(perSecond),
    busy_percent: stats.get(Counter.busyPercent),
    held_usec: Math.round(stats.get(Counter.heldUs) + allHeldUs),
  };
}

function rings({ requests, replies }: ShardRings): Record<string, number> {
  return { request_ring_bytes: requests.filledBytes, reply_ring_bytes: replies.filledBytes, ring_capacity_bytes: requests.capacityBytes };
}

function heap(stats: ShardStats): Record<string, number | string> {
  return {
    heap_used_bytes: stats.get(Counter.heapUsedBytes),
    heap_resident_bytes: stats.get(Counter.heapResidentBytes),
    buffer_bytes: stats.get(Counter.bufferBytes),
    gc_pause_max_ms: stats.get(Counter.gcPauseMaxMs).toFixed(3),
    gc_pause_total_ms: stats.get(Counter.gcPauseTotalMs).toFixed(3),
    gc_count: stats.get(Counter.gcCount),
  };
}

function pairs(values: Readonly<Record<string, number | string>>): string {
  return Object.entries(values).map(([name, value]) => `${name}=${value}`).join(',');
}
