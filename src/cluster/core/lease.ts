/**
 * Decides how long a primary may take writes without hearing from others. A replica can only be elected by a majority that has
 * not heard the primary for the node timeout, and not before 200 to 500 ms after that. So a primary stops earlier: when it has
 * not heard most voters for the node timeout. What it has answered is then not lost to a failover that it knows
 * nothing of.
 */
import type { CoreContext } from './context.ts';
import { hurry } from './pace.ts';
import { dialSoon, type Peer } from './peer.ts';

/**
 * Has to be called before the node timeout changes. Pings have gone at the pace of the former timeout, so the lease
 * keeps its length until the members have had the new timeout to answer.
 */
export function prepareTimeout(core: CoreContext, nodeTimeoutMs: number): void {
  if (nodeTimeoutMs >= core.settings.nodeTimeoutMs) return;
  core.formerLease = { lengthMs: leaseMs(core), untilUptimeMs: core.uptimeMs() + nodeTimeoutMs };
}

function leaseMs(core: CoreContext): number {
  const { formerLease, settings } = core;
  if (formerLease === undefined || core.uptimeMs() >= formerLease.untilUptimeMs) return settings.nodeTimeoutMs;
  return Math.max(formerLease.lengthMs, settings.nodeTimeoutMs);
}

export function hearsMajority(core: CoreContext): boolean {
  const sinceMs = core.uptimeMs() - leaseMs(core);
  const voters = [...core.voters()];
  return voters.filter((id) => id === core.state.myId || core.peer(id).heardAtUptimeMs >= sinceMs).length > voters.length / 2;
}

/**
 * Notes that something has come from a member, which shows that it is alive. The message may be old: it has lain unread if this
 * process did not run. So a majority that was lost since the last tick is noticed first, and the message cannot hide that.
 */
export function noteHeard(core: CoreContext, peer: Peer): void {
  const uptimeMs = core.uptimeMs();
  const silentMs = peer.heardAtUptimeMs === -Infinity ? core.nowMs - core.startedMs : uptimeMs - peer.heardAtUptimeMs;
  if (silentMs > core.settings.nodeTimeoutMs) core.hearsMajority &&= hearsMajority(core);
  peer.dataReceivedMs = core.nowMs;
  peer.heardAtUptimeMs = uptimeMs;
  dialSoon(peer);
  if (peer.outLink === 0) hurry(core);
}
