/**
 * Has the failure of a primary known soon after one node timeout, without more pings among all while all is well.
 *
 * A node is suspected a node timeout after a ping, and members ping each other only every half timeout. So a replica
 * pings its primary more often, and whoever misses a primary's pong tells the others, which then ping it at once.
 * Redis and Valkey report a suspect only in their next packet, so a node that has one asks the voters meanwhile.
 */
import { MessageFlag } from '../bus/message.ts';
import type { PingMessage } from '../bus/message.ts';
import { NodeFlag } from '../node-info.ts';
import { broadcastPong, sendPing } from './compose.ts';
import type { CoreContext } from './context.ts';
import type { Peer } from './peer.ts';

/** These are in node timeouts: for how long a replica's primary may be unheard before it is pinged, */
export const primaryPingTime = 0.1;
/** after which time a pong is missed, which is also the time between two inquiries, */
const overdueTime = 0.05;
/** and until when after the unanswered ping the voters are asked. By then each has had its own timeout. */
const inquiryEndTime = 1.7;

/** Called at each tick. */
export function watchPrimaries(core: CoreContext): void {
  const { nodeTimeoutMs } = core.settings;
  let isNews = false;
  for (const id of core.voters()) {
    const peer = core.peers.get(id);
    if (peer === undefined || peer.pingSentMs === 0) continue;
    const silentMs = core.nowMs - Math.max(peer.pingSentMs, peer.dataReceivedMs);
    // Where connections are refused, all members have noticed.
    if (
      !peer.isMissed &&
      silentMs > nodeTimeoutMs * overdueTime &&
      core.links.get(peer.outLink)?.isConnected === true
    ) {
      isNews = peer.isMissed = true;
    }
    const isSuspect = (core.state.nodes.get(id)!.flags & NodeFlag.maybeFailed) !== 0;
    const isDue = silentMs > nodeTimeoutMs * (1 + overdueTime) && silentMs < nodeTimeoutMs * inquiryEndTime;
    if (isSuspect && isDue) inquire(core, peer);
  }
  if (isNews) broadcastPong(core, MessageFlag.alarm);
}

/** Pings the nodes whose pongs the sender of a message misses. */
export function takeAlarm(core: CoreContext, { header, gossip }: PingMessage): void {
  if ((header.messageFlags & MessageFlag.alarm) === 0) return;
  for (const { nodeId, pingSentSeconds } of gossip) {
    const peer = core.peers.get(nodeId);
    if (peer === undefined || pingSentSeconds === 0 || !core.voters().has(nodeId)) continue;
    if (peer.pingSentMs === 0) sendPing(core, peer.outLink, 'ping');
    peer.isMissed = true;
  }
}

/** Pings the voters that have not reported a suspect. Their pongs name all that they suspect. */
function inquire(core: CoreContext, { reports }: Peer): void {
  for (const id of core.voters()) {
    const voter = core.peers.get(id);
    if (voter === undefined || voter.pingSentMs !== 0 || reports.has(id)) continue;
    if (core.nowMs - voter.answeredPingMs > core.settings.nodeTimeoutMs * overdueTime)
      sendPing(core, voter.outLink, 'ping');
  }
}
