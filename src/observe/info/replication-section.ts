/** Writes the section `replication` of INFO: the primary that the node follows, its replicas, and what it keeps for them. */
import type { GroupObserver } from '../../commands/call/group.ts';
import { type FollowingFigures, goodReplicaCount, lagSeconds, type ReplicationFigures } from '../replication-figures.ts';
import { hundredths, nothingOf, type Field, type InfoContext } from './section.ts';

export interface ReplicationContext extends InfoContext {
  readonly source: InfoContext['source'] & { readonly groupObserver?: GroupObserver | undefined };
}

export function replicationFields(context: ReplicationContext): readonly Field[] {
  const { source, replication, nowMs, seesPrimary } = context;
  const { values } = source.config;
  const { history, backlog, failover } = replication;
  const replicas = replication.replicas.filter(({ isBackup }) => isBackup !== true);
  const link = linkOf(context);
  const following = seesPrimary === true ? undefined : link;
  const goodCount = goodReplicaCount(values, replicas, nowMs);
  return [
    ['role', following === undefined ? 'master' : 'slave'],
    ...(link === undefined ? [] : followingFields(link, history.offset, nowMs))
      .filter(([name]) => following !== undefined || name.startsWith('master_link_')),
    ...(following === undefined ? [] : [
      ['slave_priority', values['replica-priority']],
      ['slave_read_only', values['replica-read-only'] ? 1 : 0],
      ['replica_announced', values['replica-announced'] ? 1 : 0],
    ] as const),
    ...(following !== undefined && replication.holdsUnsavedData === true ? [['sync_waits_for_save', 1] as const] : []),
    ['connected_slaves', replicas.length],
    ...(goodCount === undefined ? [] : [['min_slaves_good_slaves', goodCount] as const]),
    ...replicas.map((replica, i) =>
      [`slave${i}`, `ip=${replica.ip},port=${replica.port},state=${replica.state},offset=${replica.offset},lag=${lagSeconds(replica, nowMs)}`] as const),
    ...(source.groupObserver === undefined ? slowReplicaFields(replicas) : []),
    ['master_failover_state', failover],
    ['master_replid', history.id],
    ['master_replid2', history.formerId],
    ['master_repl_offset', history.offset],
    ['second_repl_offset', history.formerEnd],
    ...backlogFields(backlog),
  ];
}

/** A member of a group that loads its data is no primary, and a witness's link is up while it hears the primary. */
export function linkOf(
  { source, replication: { following }, nowMs }: Pick<ReplicationContext, 'source' | 'replication' | 'nowMs'>,
): FollowingFigures | undefined {
  const { groupObserver: group, config } = source;
  const isLoading = source.group === undefined;
  if (group === undefined || !(isLoading || config.values.witness)) return following;
  const { primary, members, me } = group.view();
  const named = primary ?? members.find(({ name }) => name === (group.storedPrimary || me)) ?? members[0]!;
  const { silentMs, roleMs } = group.lastHeard(named.name);
  if (!isLoading && (following === undefined || primary === undefined)) return following;
  return {
    primary: named, state: isLoading ? 'connect' : 'connected', heardMs: nowMs - silentMs, downSinceMs: nowMs - roleMs,
    upSinceMs: isLoading ? 0 : nowMs - roleMs, downMs: 0, attempts: { total: 0, current: 0 }, loss: undefined,
    payload: undefined,
  };
}

function slowReplicaFields(replicas: ReplicationFigures['replicas']): readonly Field[] {
  return replicas.flatMap(({ ip, port, slowness }, i) => {
    if (slowness === undefined) return [];
    const causes = `awaited=${Number(slowness.isAwaited)},slow_disk=${Number(slowness.hasSlowDisk)}`;
    return [[`slow_replica${i}`, `ip=${ip},port=${port},delay_ms=${Math.round(slowness.delayMs)},${causes}`] as const];
  });
}

function backlogFields(backlog: ReplicationFigures['backlog']): readonly Field[] {
  if (backlog === undefined) return nothingOf('repl_backlog_active', 'repl_backlog_size', 'repl_backlog_first_byte_offset', 'repl_backlog_histlen');
  return [
    ['repl_backlog_active', 1],
    ['repl_backlog_size', backlog.sizeBytes],
    ['repl_backlog_first_byte_offset', backlog.firstByte],
    ['repl_backlog_histlen', backlog.keptBytes],
  ];
}

function followingFields(following: FollowingFigures, offset: number, nowMs: number): readonly Field[] {
  const { primary, state, heardMs, downSinceMs, upSinceMs, downMs, attempts, payload, loss } = following;
  const isUp = state === 'connected';
  return [
    ['master_host', primary.host],
    ['master_port', primary.port],
    ['master_link_status', isUp ? 'up' : 'down'],
    ['master_last_io_seconds_ago', isUp ? secondsSince(heardMs, nowMs) : -1],
    ['master_sync_in_progress', state === 'sync' ? 1 : 0],
    ['slave_read_repl_offset', offset],
    ['slave_repl_offset', offset],
    ...(loss === undefined ? [] : [['lost_repl_bytes', loss.byteCount] as const]),
    ...(loss?.commandCount === undefined ? [] : [['lost_repl_commands', loss.commandCount] as const]),
    ...(payload === undefined ? [] : syncFields(payload, secondsSince(heardMs, nowMs))),
    ['master_current_sync_attempts', attempts.current],
    ['master_total_sync_attempts', attempts.total],
    isUp ? ['master_link_up_since_seconds', secondsSince(upSinceMs, nowMs)] : ['master_link_down_since_seconds', secondsSince(downSinceMs, nowMs)],
    ['total_disconnect_time_sec', Math.floor((downMs + (isUp || upSinceMs === 0 ? 0 : nowMs - downSinceMs)) / 1000)],
  ];
}

function syncFields({ totalBytes, receivedBytes }: NonNullable<FollowingFigures['payload']>, heardSeconds: number): readonly Field[] {
  const total = totalBytes ?? 0;
  return [
    ['master_sync_total_bytes', total],
    ['master_sync_read_bytes', receivedBytes],
    ['master_sync_left_bytes', total - receivedBytes],
    ['master_sync_perc', hundredths(total === 0 ? 0 : (receivedBytes / total) * 100)],
    ['master_sync_last_io_seconds_ago', heardSeconds],
  ];
}

function secondsSince(thenMs: number, nowMs: number): number {
  return Math.max(0, Math.floor((nowMs - thenMs) / 1000));
}
