/**
 * Decides on this node's vote for a replica that wants to replace its failed primary. The node votes once in an epoch, and the
 * vote is saved before it leaves. It never votes for a replica whose claim to a slot is older than what the slot's
 * owner still claims.
 *
 * A replica that got the vote may have won, and serve until its lease ends. So another replica of the same primary
 * waits for two node timeouts, or for a second if an operator has chosen it. The same replica may ask again at once.
 */
import { assert } from '../../base/assert.ts';
import { MessageFlag } from '../bus/message.ts';
import type { MessageHeader } from '../bus/message.ts';
import { hasFailed, isPrimary } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import { slotsIn } from '../slot-bitmap.ts';
import { NO_OWNER } from '../slot-owners.ts';
import { nodeOf } from '../state.ts';
import { rosterOf } from '../sync/register.ts';
import { composeHeader, sendUpdate } from './compose.ts';
import type { CoreContext } from './context.ts';

const pause = 2;
const forcedPauseMs = 1000;

export function voteIfDue(core: CoreContext, candidate: NodeInfo, request: MessageHeader): void {
  if (!core.isVoter(core.me)) return;
  const refusal = refusalOf(core, candidate, request) ?? refusalOfClaim(core, candidate, request);
  if (refusal !== undefined) {
    core.log('warning', `Failover auth denied to ${candidate.id}: ${refusal}`);
    return;
  }
  noteVote(core, candidate);
  core.log('notice', `Failover auth granted to ${candidate.id} for epoch ${core.state.currentEpoch}`);
  const { outLink, inLink } = core.peer(candidate.id);
  // A vote does not name its candidate, and a link that has not been answered yet may lead to a rival.
  const link = core.links.get(outLink)?.saidId === candidate.id ? outLink : inLink;
  core.send(link, { kind: 'auth-ack', header: composeHeader(core) });
}

/** Gives this replica its own vote if it is a voter, as it is beside a single primary with a witness. Returns whether it has. */
export function voteForMyself(core: CoreContext, request: MessageHeader): boolean {
  if (!core.isVoter(core.me) || refusalOf(core, core.me, request) !== undefined) return false;
  noteVote(core, core.me);
  return true;
}

function noteVote(core: CoreContext, { id, primaryId }: NodeInfo): void {
  assert(core.state.lastVoteEpoch !== core.state.currentEpoch, 'a node votes once in an epoch');
  const primaryEpoch = nodeOf(core.state, primaryId).configEpoch;
  core.votes.set(primaryId, { candidateId: id, primaryEpoch, atMs: core.nowMs });
  core.state = { ...core.state, lastVoteEpoch: core.state.currentEpoch };
}

function refusalOf(core: CoreContext, candidate: NodeInfo, request: MessageHeader): string | undefined {
  const { currentEpoch, lastVoteEpoch, nodes } = core.state;
  const primary = nodes.get(candidate.primaryId);
  const isForced = (request.messageFlags & MessageFlag.forceAck) !== 0;
  if (request.currentEpoch < currentEpoch) return `reqEpoch (${request.currentEpoch}) < curEpoch(${currentEpoch})`;
  if (lastVoteEpoch === currentEpoch) return `already voted for epoch ${currentEpoch}`;
  if (isPrimary(candidate)) return 'it is a master node';
  if (primary === undefined) return "I don't know its master";
  if (rosterOf(core.state, primary.id) !== undefined) return 'its master has sync-replication yes, and it has not';
  if (!hasFailed(primary) && !isForced) return 'its master is up';
  const last = core.votes.get(primary.id);
  if (last === undefined || last.candidateId === candidate.id || last.primaryEpoch < primary.configEpoch) return undefined;
  const leftMs = last.atMs + (isForced ? forcedPauseMs : core.settings.nodeTimeoutMs * pause) - core.nowMs;
  return leftMs > 0 ? `can't vote about this master before ${Math.ceil(leftMs)} milliseconds` : undefined;
}

/**
 * Refuses a candidate if something is newer than its claim, and tells it what. Its primary may have died before it could tell the
 * candidate its last epoch. Nobody else would, since the slots are the same, and the candidate would go on asking for ever.
 */
function refusalOfClaim(core: CoreContext, candidate: NodeInfo, { configEpoch, slots }: MessageHeader): string | undefined {
  for (const slot of slotsIn(slots)) {
    const ownerId = core.state.owners.at(slot);
    if (ownerId === NO_OWNER || core.unclaimed.has(slot)) continue;
    const owner = nodeOf(core.state, ownerId);
    if (owner.configEpoch <= configEpoch) continue;
    sendUpdate(core, core.peer(candidate.id).outLink, owner);
    return `slot ${slot} epoch (${owner.configEpoch}) > reqEpoch (${configEpoch})`;
  }
  return undefined;
}
