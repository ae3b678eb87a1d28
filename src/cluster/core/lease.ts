/**
 * Decides how long a primary may take writes without hearing from others. A replica can only be elected by a majority that has
 * not heard the primary for the node timeout, and not before half a second after that. So a primary stops earlier: when it has
 * not heard most primaries with slots for the node timeout. What it has answered is then not lost to a failover that it knows
 * nothing of.
 */
import { isPrimary } from '../node-info.ts';
import { nodeOf } from '../state.ts';
import type { CoreContext } from './context.ts';
import type { Peer } from './peer.ts';

export function hearsMajority({ state, settings, peers, uptimeMs }: CoreContext): boolean {
  const sinceMs = uptimeMs() - settings.nodeTimeoutMs;
  let [voterCount, heardCount] = [0, 0];
  for (const id of state.owners.ids()) {
    if (!isPrimary(nodeOf(state, id))) continue;
    voterCount++;
    if (id === state.myId || peers.get(id)!.heardAtUptimeMs >= sinceMs) heardCount++;
  }
  return heardCount > voterCount / 2;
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
}
