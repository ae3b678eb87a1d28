/**
 * Failure detection. If a node leaves a ping unanswered for the node timeout, this node alone suspects it (fail?). If a majority
 * of the voters (voters.ts) suspects it, it has failed, and everybody is told. Reports expire. A failed node that answers again
 * is taken back: at once if nobody needs it replaced, and after twice the timeout otherwise.
 */
import { NodeFlag, hasFailed, isPrimary, isReplica } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import { nodeOf } from '../state.ts';
import { broadcastFail } from './compose.ts';
import type { CoreContext } from './context.ts';
import type { Peer } from './peer.ts';

/** How long a report counts, in node timeouts. */
const reportValidity = 2;
const undoTime = 2;

export function report(core: CoreContext, node: NodeInfo, reporter: NodeInfo): void {
  const { reports } = core.peer(node.id);
  if (!reports.has(reporter.id)) core.log('notice', `Node ${reporter.id} reported node ${node.id} as not reachable.`);
  reports.set(reporter.id, core.nowMs);
}

export function withdrawReport(core: CoreContext, node: NodeInfo, reporter: NodeInfo): void {
  if (!core.peer(node.id).reports.delete(reporter.id)) return;
  core.log('notice', `Node ${reporter.id} reported node ${node.id} is back online.`);
}

/** Returns the number of reports that are recent enough to count. */
export function countReports(core: CoreContext, { reports }: Peer): number {
  const oldestMs = core.nowMs - core.settings.nodeTimeoutMs * reportValidity;
  for (const [reporter, atMs] of reports) if (atMs < oldestMs) reports.delete(reporter);
  return reports.size;
}

/** Marks a node that this one cannot reach as failed, if enough other primaries say the same. */
export function failIfAgreed(core: CoreContext, id: string): void {
  const node = nodeOf(core.state, id);
  if ((node.flags & NodeFlag.maybeFailed) === 0 || hasFailed(node)) return;
  const hasVoice = core.isPrimary || core.isVoter(core.me);
  if (countReports(core, core.peer(id)) + Number(hasVoice) < majority(core)) return;
  core.log('notice', `Marking node ${id} as failing (quorum reached).`);
  markFailed(core, node);
  // The only node that has asked the voters may be a replica (alarm.ts).
  if (hasVoice || id === core.me.primaryId) broadcastFail(core, id);
}

/**
 * Marks a suspect as failed whose address another node has taken, and of which nobody has told a new one. Redis
 * never suspects a node without an address, so where it votes no majority would report it.
 */
export function failReplaced(core: CoreContext, id: string): void {
  const node = nodeOf(core.state, id);
  if ((node.flags & NodeFlag.maybeFailed) === 0 || hasFailed(node)) return;
  core.log('notice', `Marking node ${id} as failing (another node has its address).`);
  markFailed(core, node);
  broadcastFail(core, id);
}

export function markFailed(core: CoreContext, node: NodeInfo): void {
  core.setFlags(node, NodeFlag.failed, NodeFlag.maybeFailed);
  core.peer(node.id).failedSinceMs = core.nowMs;
}

/** Takes back the failure of a node that has answered, if it is time for that. */
export function forgiveIfDue(core: CoreContext, id: string): void {
  const node = nodeOf(core.state, id);
  if (!hasFailed(node)) return;
  const isMissed = isPrimary(node) && core.ownsSlots(id);
  const isLongAgo = core.nowMs - core.peer(id).failedSinceMs > core.settings.nodeTimeoutMs * undoTime;
  if (isMissed && !isLongAgo) return;
  const reason = isReplica(node) ? 'replica is reachable again.'
    : isMissed ? 'is reachable again and nobody is serving its slots after some time.' : 'master without slots is reachable again.';
  core.log('notice', `Clear FAIL state for node ${id}: ${reason}`);
  core.setFlags(node, 0, NodeFlag.failed);
}

/** Returns how many voters are more than half. */
export function majority(core: CoreContext): number {
  return Math.floor(core.voters().size / 2) + 1;
}
