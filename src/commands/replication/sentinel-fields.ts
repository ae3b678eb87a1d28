/**
 * Describes the members of a group in Sentinel's fields and their order. The exchange of statuses between members stands for Sentinel's pings,
 * INFOs and hellos alike. A status is never queued behind another, so no commands are pending.
 */
import type { GroupObserver, GroupView, LastHeard, MemberView } from '../call/group.ts';

export type Fields = Record<string, string | number>;

export interface SentinelView extends GroupView {
  /** The value of group-timeout. */
  readonly timeoutMs: number;
  readonly lastHeard: (name: string) => LastHeard;
}

/**
 * As a Sentinel does, a member names the last primary until there is another, and calls it down. Without a majority it
 * names none that may be cut off with it, since clients would stay with that one.
 */
export function sentinelViewOf(group: GroupObserver, timeoutMs: number): SentinelView {
  const view = { ...group.view(), timeoutMs, lastHeard: (name: string) => group.lastHeard(name) };
  if (view.primary !== undefined) return { ...view, primary: { ...view.primary, isReachable: true } };
  const { lastPrimary, storedPrimary } = group;
  if (view.state === 'no-majority' && (lastPrimary !== undefined || storedPrimary === view.me)) return view;
  const last = view.members.find(({ name }) => name === (lastPrimary ?? storedPrimary));
  return { ...view, primary: last && { ...last, isReachable: false } };
}

export function quorumOf({ members }: GroupView): number {
  return (members.length >> 1) + 1;
}

export function replicasOf({ members, primary }: GroupView): MemberView[] {
  return members.filter(({ name, role }) => role === 'replica' && name !== primary?.name);
}

export function primaryFields(view: SentinelView, primary: MemberView): Fields {
  const replicaCount = replicasOf(view).length;
  return {
    ...serverFields(view, primary, 'master'),
    name: view.name,
    'config-epoch': view.epoch,
    'num-slaves': replicaCount,
    'num-other-sentinels': view.members.length - 1,
    quorum: quorumOf(view),
    'failover-timeout': view.timeoutMs,
    'parallel-syncs': replicaCount,
  };
}

export function replicaFields(view: SentinelView, member: MemberView): Fields {
  const { silentMs, offset } = view.lastHeard(member.name);
  const isLinked = member.isInSync || member.lagBytes !== undefined;
  return {
    ...serverFields(view, member, 'slave'),
    'master-link-down-time': isLinked ? 0 : silentMs,
    'master-link-status': isLinked ? 'ok' : 'err',
    'master-host': view.primary?.host ?? '?',
    'master-port': view.primary?.port ?? 0,
    // For Sentinel, 0 means that the replica is never promoted.
    'slave-priority': member.isEligible === false ? 0 : 100,
    'slave-repl-offset': offset,
    'replica-announced': 1,
  };
}

export function sentinelFields(view: SentinelView, member: MemberView): Fields {
  const { silentMs, votedFor, epoch } = view.lastHeard(member.name);
  return {
    ...commonFields(view, member, 'sentinel'),
    'last-hello-message': silentMs,
    'voted-leader': view.lastHeard(votedFor).runId || '?',
    'voted-leader-epoch': epoch,
  };
}

function serverFields(view: SentinelView, member: MemberView, role: string): Fields {
  const { silentMs, roleMs } = view.lastHeard(member.name);
  return { ...commonFields(view, member, role), 'info-refresh': silentMs, 'role-reported': role, 'role-reported-time': roleMs };
}

function commonFields({ lastHeard, timeoutMs }: SentinelView, { name, host, port, isReachable }: MemberView, role: string): Fields {
  const { runId, silentMs } = lastHeard(name);
  return {
    name,
    ip: host,
    port,
    runid: runId,
    flags: isReachable ? role : `s_down,${role},disconnected`,
    'link-pending-commands': 0,
    'link-refcount': 1,
    'last-ping-sent': isReachable ? 0 : silentMs,
    'last-ok-ping-reply': silentMs,
    'last-ping-reply': silentMs,
    ...(isReachable ? {} : { 's-down-time': Math.max(0, silentMs - timeoutMs) }),
    'down-after-milliseconds': timeoutMs,
  };
}
