/**
 * Describes the members of a group in Sentinel's fields and their order. The exchange of statuses between members stands for Sentinel's pings,
 * INFOs and hellos alike. A status is never queued behind another, so no commands are pending.
 */
import type { GroupView, LastHeard, MemberView } from '../call/group.ts';

export type Fields = Record<string, string | number>;

export interface SentinelView extends GroupView {
  /** The value of group-timeout. */
  readonly timeoutMs: number;
  readonly lastHeard: (name: string) => LastHeard;
}

export function quorumOf({ members }: GroupView): number {
  return (members.length >> 1) + 1;
}

export function replicasOf({ members }: GroupView): MemberView[] {
  return members.filter(({ role }) => role === 'replica');
}

export function primaryFields(view: SentinelView, primary: MemberView): Fields {
  const replicaCount = replicasOf(view).length;
  return {
    ...serverFields(view, { ...primary, isReachable: true }, 'master'),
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
