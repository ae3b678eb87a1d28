/**
 * Writes the sections `stats` and `keyspace` of INFO: what has happened since the start or the last CONFIG RESETSTAT, and the
 * number of keys.
 */
import { Figure } from '../../channel/door-figures.ts';
import { Counter } from '../../channel/shard-stats.ts';
import { SubscriptionKind } from '../../messages/subscriptions.ts';
import { databaseKeys } from '../memory-figures.ts';
import { errorCounts } from './command-sections.ts';
import { counted, type ShardKeys } from './info-source.ts';
import { hundredths, nothingOf, type Field, type InfoContext } from './section.ts';

export function statsFields(context: InfoContext): readonly Field[] {
  return [...trafficFields(context), ...keyFields(context), ...otherFields(context)];
}

function trafficFields({ source, sampler, traffic, replication }: InfoContext): readonly Field[] {
  const { receivedBytes, writtenBytes } = traffic.measure();
  return [
    ['total_connections_received', source.connectionsReceived],
    ['total_commands_processed', traffic.commandCount],
    ['instantaneous_ops_per_sec', Math.floor(sampler.commands.perSecond)],
    ['total_net_input_bytes', receivedBytes + source.stats.get(Counter.replicationBytesIn)],
    ['total_net_output_bytes', writtenBytes],
    ['total_net_repl_input_bytes', source.stats.get(Counter.replicationBytesIn)],
    ['total_net_repl_output_bytes', source.stats.get(Counter.replicationBytesOut)],
    ['instantaneous_input_kbps', hundredths(sampler.inputBytes.perSecond / 1024)],
    ['instantaneous_output_kbps', hundredths(sampler.outputBytes.perSecond / 1024)],
    ['instantaneous_input_repl_kbps', hundredths(sampler.replicationBytesIn.perSecond / 1024)],
    ['instantaneous_output_repl_kbps', hundredths(sampler.replicationBytesOut.perSecond / 1024)],
    ['rejected_connections', traffic.rejectedCount],
    ['sync_full', replication.syncs.full - (replication.syncs.backups ?? 0)],
    ['sync_partial_ok', replication.syncs.continued],
    ['sync_partial_err', replication.syncs.refused],
  ];
}

function keyFields({ source, sampler, nowMs }: InfoContext): readonly Field[] {
  return [
    ['expired_subkeys', counted(source, Counter.expiredFields)],
    ['expired_subkeys_active', counted(source, Counter.activelyExpiredFields)],
    ['expired_fields', counted(source, Counter.expiredFields)],
    ['expired_keys', counted(source, Counter.expiredKeys)],
    ['expired_keys_active', counted(source, Counter.activelyExpiredKeys)],
    ['expired_stale_perc', hundredths(counted(source, Counter.expiredStalePercent) / source.pool.stats.length)],
    ['expired_time_cap_reached_count', counted(source, Counter.expiredTimeCapReached)],
    ['expire_cycle_cpu_milliseconds', Math.floor(counted(source, Counter.expireCycleUs) / 1000)],
    ['blessed_keys', countIn(source, (keyspace, db) => keyspace.blessings.count(db))],
    ['evicted_keys', counted(source, Counter.evictedKeys)],
    ['evicted_clients', counted(source, Counter.evictedClients)],
    ['evicted_scripts', source.pool.control.scripts.evictedCount],
    ['total_eviction_exceeded_time', sampler.overMemoryLimit.totalMs(nowMs)],
    ['current_eviction_exceeded_time', sampler.overMemoryLimit.currentMs(nowMs)],
    ['keyspace_hits', counted(source, Counter.keyspaceHits)],
    ['keyspace_misses', counted(source, Counter.keyspaceMisses)],
  ];
}

/** Shards are compacted side by side, so the times are those of the shard that has taken longest. */
function compactionFields({ source, nowMs }: InfoContext): readonly Field[] {
  const { stats } = source.pool;
  const currentMs = stats.map((shard) => (shard.get(Counter.defragPercent) === 0 ? 0 : Math.max(0, nowMs - shard.get(Counter.defragSinceMs))));
  return [
    ['active_defrag_hits', counted(source, Counter.defragHits)],
    ['active_defrag_misses', counted(source, Counter.defragMisses)],
    ['active_defrag_key_hits', counted(source, Counter.defragKeyHits)],
    ['active_defrag_key_misses', counted(source, Counter.defragKeyMisses)],
    ['total_active_defrag_time', Math.floor(Math.max(...stats.map((shard, i) => shard.get(Counter.defragMs) + currentMs[i]!)))],
    ['current_active_defrag_time', Math.floor(Math.max(...currentMs))],
  ];
}

function otherFields(context: InfoContext): readonly Field[] {
  const { source, sampler, process, nowMs } = context;
  const { eventLoop, loopCycles, loopBusyTime } = sampler;
  const commandUs = process.commandUs.get(nowMs);
  return [
    ['pubsub_channels', source.messages.nameCount(SubscriptionKind.channel)],
    ['pubsub_patterns', source.messages.nameCount(SubscriptionKind.pattern)],
    ['pubsubshard_channels', source.messages.nameCount(SubscriptionKind.shardChannel)],
    ...nothingOf('latest_fork_usec', 'total_forks'),
    ['migrate_cached_sockets', source.keyMigrations.cachedCount],
    ['slave_expires_tracked_keys', context.replication.following === undefined ? 0 : countIn(source, (keyspace, db) => keyspace.ownExpiringCount(db))],
    ...compactionFields(context),
    ['tracking_total_keys', source.doors.figures.sum(Figure.trackedKeyCount)],
    ['tracking_total_items', source.doors.figures.sum(Figure.trackedItemCount)],
    ['tracking_total_prefixes', source.tracking.prefixCount],
    ['unexpected_error_replies', source.stats.get(Counter.failedReplays)],
    ['total_error_replies', errorCounts(context).reduce((sum, { count }) => sum + count, 0)],
    ['dump_payload_sanitizations', counted(source, Counter.checkedPayloads)],
    ['total_reads_processed', counted(source, Counter.socketReads)],
    ['total_writes_processed', counted(source, Counter.socketWrites)],
    ['io_threaded_reads_processed', counted(source, Counter.socketReads) - source.stats.get(Counter.socketReads)],
    ['io_threaded_writes_processed', counted(source, Counter.socketWrites) - source.stats.get(Counter.socketWrites)],
    ...nothingOf('io_threaded_total_prefetch_batches', 'io_threaded_total_prefetch_entries'),
    ['client_query_buffer_limit_disconnections', counted(source, Counter.queryLimitClosures)],
    ['client_output_buffer_limit_disconnections', counted(source, Counter.outputLimitClosures)],
    ...nothingOf('reply_buffer_shrinks', 'reply_buffer_expands'),
    ['eventloop_cycles', eventLoop.cycleCount],
    ['eventloop_duration_sum', eventLoop.busyUs],
    ['eventloop_duration_cmd_sum', Math.round(commandUs)],
    ['instantaneous_eventloop_cycles_per_sec', Math.floor(loopCycles.perSecond)],
    ['instantaneous_eventloop_duration_usec', Math.floor(loopBusyTime.perSecond / Math.max(1, loopCycles.perSecond))],
    ['acl_access_denied_auth', counted(source, Counter.refusedLogins)],
    ['acl_access_denied_cmd', counted(source, Counter.refusedCommands)],
    ['acl_access_denied_key', counted(source, Counter.refusedKeys)],
    ['acl_access_denied_channel', counted(source, Counter.refusedChannels)],
    ['acl_access_denied_db', counted(source, Counter.refusedDatabases)],
    ['acl_access_denied_tls_cert', counted(source, Counter.refusedCertificates)],
  ];
}

/** Adds up what `count` tells of each database of each shard. */
function countIn({ pool }: InfoContext['source'], count: (keyspace: ShardKeys, db: number) => number): number {
  let sum = 0;
  for (const keyspace of pool.keyspaces) for (let db = 0; db < keyspace.databaseCount; db++) sum += count(keyspace, db);
  return sum;
}

export function keyspaceFields({ source }: InfoContext): readonly Field[] {
  return databaseKeys(source).flatMap(({ keyCount, volatileCount, averageTtlMs, expiringFieldsCount }, db): Field[] =>
    keyCount === 0 ? [] : [[`db${db}`, `keys=${keyCount},expires=${volatileCount},avg_ttl=${averageTtlMs},subexpiry=${expiringFieldsCount}`]]);
}
