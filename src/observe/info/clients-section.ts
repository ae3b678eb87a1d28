/** Writes the section `clients` of INFO. */
import { INT64_MAX } from '../../base/int64.ts';
import { Figure } from '../../channel/door-figures.ts';
import type { ObservedTasks } from './info-source.ts';
import type { Field, InfoContext } from './section.ts';

export function clientsTask({ source: { doors } }: Pick<InfoContext, 'source'>): 'watchedKeys' | undefined {
  return doors.figures.sum(Figure.watchingCount) === 0 ? undefined : 'watchedKeys';
}

export function clientFields({ source, sampler, replication, nowMs }: InfoContext, watches: ReturnType<ObservedTasks['watchedKeys']>): readonly Field[] {
  const { keyspaces } = source.pool;
  const { figures } = source.doors;
  const pause = source.door.pause.view();
  return [
    // As in Redis, the primary counts as a client and replicas do not.
    ['connected_clients', source.door.sessions.count - replication.replicas.length + Number(replication.following?.state === 'connected')],
    ['cluster_connections', source.cluster?.links().length ?? 0],
    ['maxclients', source.config.values.maxclients],
    ['client_recent_max_input_buffer', sampler.inputBuffer.get(nowMs)],
    ['client_recent_max_output_buffer', sampler.outputBuffer.get(nowMs)],
    ['blocked_clients', figures.sum(Figure.blockedCount)],
    ['tracking_clients', figures.sum(Figure.trackingCount)],
    ['pubsub_clients', figures.sum(Figure.subscriberCount)],
    ['watching_clients', watches.length],
    ['clients_in_timeout_table', figures.sum(Figure.timeoutCount)],
    ['total_watched_keys', new Set(watches.flatMap((keys) => [...keys])).size],
    ['total_blocking_keys', keyspaces.reduce((sum, { waits }) => sum + waits.lineCount, 0)],
    ['paused_reason', pause.reason],
    ['paused_actions', pause.holds],
    ['paused_timeout_milliseconds', pause.leftMs === Infinity ? String(INT64_MAX - BigInt(Math.floor(nowMs))) : Math.floor(pause.leftMs)],
    ['total_blocking_keys_on_nokey', keyspaces.reduce((sum, { waits }) => sum + waits.anyChangeLineCount, 0)],
    ['rejecting_commands', source.rejections?.().join(',') || 'none'],
  ];
}
