/** Writes the section `clients` of INFO. */
import { INT64_MAX } from '../../base/int64.ts';
import type { Field, InfoContext } from './section.ts';

export function clientFields({ source, sampler, replication, nowMs }: InfoContext): readonly Field[] {
  const sessions = [...source.door.sessions];
  const { keyspaces } = source.pool;
  const doors = source.doorThreads?.figures ?? [];
  const ofDoors = (name: 'blockedCount' | 'timeoutCount'): number => doors.reduce((sum, door) => sum + door[name], 0);
  const watches = [...sessions.map(({ watchedKeys }) => watchedKeys).filter(({ size }) => size > 0), ...doors.flatMap(({ watchedKeys }) => watchedKeys)];
  const pause = source.door.pause.view();
  return [
    // As in Redis, the primary counts as a client and replicas do not.
    ['connected_clients', source.door.sessions.count - replication.replicas.length + Number(replication.following?.state === 'connected')],
    ['cluster_connections', source.cluster?.links().length ?? 0],
    ['maxclients', source.config.values.maxclients],
    ['client_recent_max_input_buffer', sampler.inputBuffer.get(nowMs)],
    ['client_recent_max_output_buffer', sampler.outputBuffer.get(nowMs)],
    ['blocked_clients', sessions.filter(({ wait: { isBlocked }, who: { isInternal } }) => isBlocked && !isInternal).length + ofDoors('blockedCount')],
    ['tracking_clients', source.tracking.clientCount],
    ['pubsub_clients', source.messages.clientCount],
    ['watching_clients', watches.length],
    ['clients_in_timeout_table', sessions.filter(({ wait: { keys } }) => keys !== undefined && keys.untilMs > 0).length + ofDoors('timeoutCount')],
    ['total_watched_keys', new Set(watches.flatMap((keys) => [...keys])).size],
    ['total_blocking_keys', keyspaces.reduce((sum, { waits }) => sum + waits.lineCount, 0)],
    ['paused_reason', pause.reason],
    ['paused_actions', pause.holds],
    ['paused_timeout_milliseconds', pause.leftMs === Infinity ? String(INT64_MAX - BigInt(Math.floor(nowMs))) : Math.floor(pause.leftMs)],
    ['total_blocking_keys_on_nokey', keyspaces.reduce((sum, { waits }) => sum + waits.anyChangeLineCount, 0)],
    ['rejecting_commands', source.rejections?.().join(',') || 'none'],
  ];
}
