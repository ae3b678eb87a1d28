/**
 * How a replica takes its failed primary's place. It waits a little, so that all voters know of the failure, then for
 * its primary's turn (turns.ts), and then for the replicas with newer data. It takes a new epoch and asks everybody
 * for a vote. With the votes of a majority of the voters in one epoch, it takes the place and the slots under that.
 *
 *   failed ──200 to 500 ms──▶ its turn ──1 s for each better replica──▶ asks ──votes──▶ leads
 *                                ▲──────── 0.4 s, 0.8 s, 1.6 s, ... without ──┘
 *
 * The requests of one series take about a node timeout. Then the replica rests for two, after which every Redis that
 * has voted for it does so again. If it went on asking, their pauses might never end at the same time.
 *
 * With synchronous replication only a replica that is in sync stands, and it asks the keepers of its roster instead (sync/leadership.ts).
 */
import { MessageFlag } from '../bus/message.ts';
import type { MessageHeader } from '../bus/message.ts';
import { epochAfter } from '../epoch-operations.ts';
import { asPrimary } from '../member-operations.ts';
import { slotsOfRanges } from '../migration/ranges.ts';
import type { Range } from '../migration/ranges.ts';
import { NodeFlag, hasFailed, isReplica } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import type { ReplicationProgress } from '../replication-port.ts';
import type { ClusterSettings } from '../settings.ts';
import { replicasOf, withNode } from '../state.ts';
import { bid, isCalledToLead } from '../sync/bid.ts';
import { rosterOf } from '../sync/register.ts';
import { copiesToLeadWith } from '../sync/restart.ts';
import { broadcastPong, composeHeader, sendPing } from './compose.ts';
import type { CoreContext } from './context.ts';
import { type Candidacy, isPauseDoubtful, mayStandByHand } from './election-state.ts';
import { majority } from './failure.ts';
import { inheritMarks } from './open-slots.ts';
import { electionDelayMs, firstRetryMs, isMyTurn, isWithin, newQueue, turnMs } from './turns.ts';
import { voteForMyself } from './vote.ts';

const delayPerRankMs = 1000;
/** Of replicas with the same data, the one with the smaller id asks so much earlier. */
const delayPerTieMs = 2 * turnMs;
const requestsMin = 3;
const votingMinMs = 2000;
/** How long votes are waited for, in node timeouts. */
const votingTime = 2;
/** How long after a bid under synchronous replication a new one may begin, as a multiple of the time for voting. */
const retryTime = 2;
/** The same reason is logged again only after this time. */
const reasonPauseMs = 10_000;

/** Takes the next step of a candidacy, or begins one if it is due. Called at each tick, and at news of members. */
export function stand(core: CoreContext): void {
  const primary = core.state.nodes.get(core.me.primaryId);
  if (primary !== undefined && hasCopied(core.progress())) core.copyOf = shardOf(primary);
  const isManual = mayStandByHand(core);
  if (!isReplica(core.me) || primary === undefined || !isToBeReplaced(core, primary, isManual)) {
    core.candidacy = undefined;
    return;
  }
  const isOutOfSync = core.sync !== undefined && copiesToLeadWith(core, core.sync) === undefined;
  const hindrance = isOutOfSync ? 'this replica is not in sync, so it may lack acknowledged writes' : isManual ? undefined : hindranceOf(core, primary);
  if (hindrance !== undefined) {
    explain(core, hindrance);
    return;
  }
  const { candidacy } = core;
  const isBidOver = core.sync !== undefined && candidacy?.epoch !== 0n && core.nowMs > (candidacy?.readyMs ?? 0);
  if (candidacy?.primaryId !== primary.id || isBidOver) plan(core, primary, isManual);
  if (isDue(core, core.candidacy!, isManual)) ask(core, core.candidacy!, isManual);
}

/** Returns how long after a request its votes count. */
export function votingMs({ settings }: CoreContext): number {
  return Math.max(settings.nodeTimeoutMs * votingTime, votingMinMs);
}

/**
 * Returns the members that could be elected in a primary's place, if their settings are like this node's. A replica
 * that has failed is among them until its data is too old, since it may only be cut off. So is one that still follows
 * the primary's predecessor. The nodes in `linkedIds` are connected to the primary, whatever the bus has told.
 */
export function electableReplicas(core: CoreContext, primaryId: string, linkedIds: readonly string[]): NodeInfo[] {
  const { nodes } = core.state;
  const shardId = nodes.get(primaryId)?.shardId;
  const isFollowed = (id: string): boolean =>
    id === primaryId || (Boolean(shardId) && nodes.get(id)?.shardId === shardId && !core.ownsSlots(id));
  const isTooOld = (node: NodeInfo): boolean => hasFailed(node) &&
    core.nowMs - Math.max(core.peer(node.id).failedSinceMs, core.startedMs) > validityMs(core.settings);
  return core.members().filter((node) => (node.flags & NodeFlag.noFailover) === 0 &&
    (linkedIds.includes(node.id) || (isFollowed(node.primaryId) && !isTooOld(node))));
}

function isToBeReplaced(core: CoreContext, primary: NodeInfo, isManual: boolean): boolean {
  if (core.sync !== undefined && isCalledToLead(core, core.sync)) return true;
  return (hasFailed(primary) || isManual) && (core.ownsSlots(primary.id) || Boolean(rosterOf(core.state, primary.id)?.holding));
}

/** Returns why this replica cannot take its primary's place, or undefined if it can. */
function hindranceOf({ me, settings, nowMs, progress, copyOf, sync }: CoreContext, primary: NodeInfo): string | undefined {
  if ((me.flags & NodeFlag.noFailover) !== 0) return 'cluster-replica-no-failover keeps this replica from it';
  if (sync !== undefined) return undefined;
  const { offset, heardMs, lacksData } = progress();
  if (lacksData === true) return 'this replica has given up its data for a full sync that is not complete';
  // Data from before this node's start may be old, or another primary's. It is good enough only for an operator who accepts data
  // of any age.
  const isHeard = copyOf === shardOf(primary);
  if (!isHeard && (offset === 0 || settings.replicaValidityFactor > 0)) return 'this replica has not been connected to its primary since it started';
  const isTooOld = nowMs - heardMs > validityMs(settings);
  return isTooOld ? 'disconnected from its primary for longer than cluster-replica-validity-factor allows' : undefined;
}

/** Returns for how long a replica may be elected after it has last heard its primary. */
function validityMs({ replicaPingMs, nodeTimeoutMs, replicaValidityFactor }: ClusterSettings): number {
  return replicaValidityFactor === 0 ? Infinity : replicaPingMs + nodeTimeoutMs * (replicaValidityFactor + 1);
}

/** Returns what identifies a shard. All replicas of a shard share one history of data, whoever of them leads. */
function hasCopied({ isConnected, wasConnected }: ReplicationProgress): boolean {
  return isConnected || wasConnected === true;
}

function shardOf({ id, shardId }: NodeInfo): string {
  return shardId || id;
}

function explain(core: CoreContext, reason: string): void {
  if (core.hindrance.reason === reason && core.nowMs - core.hindrance.atMs < reasonPauseMs) return;
  core.hindrance = { reason, atMs: core.nowMs };
  core.log('warning', `Currently unable to failover: ${reason}`);
}

/** Begins a candidacy. The replicas tell each other at once how far their data is. */
function plan(core: CoreContext, primary: NodeInfo, isManual: boolean): void {
  // Two bids for one roster can stop each other, and must not do so again.
  const spreadMs = core.sync === undefined ? 0 : core.random.below(turnMs);
  const delayMs = isManual ? 0 : Math.round(electionDelayMs(core)) + spreadMs;
  core.candidacy = {
    primaryId: primary.id, readyMs: core.nowMs + delayMs, queue: newQueue(), turnMs: undefined,
    epoch: 0n, requestCount: 0, ballots: [],
  };
  const rank = isManual ? 0 : rankOf(core);
  const standing = `rank #${rank}, offset ${core.progress().offset}`;
  core.log('notice', `Start of election delayed for ${delayMs + rank * delayPerRankMs} milliseconds (${standing}).`);
  for (const { id } of rivalsOf(core)) {
    const { outLink, pingSentMs } = core.peer(id);
    sendPing(core, outLink, pingSentMs === 0 ? 'ping' : 'pong');
  }
}

function isDue(core: CoreContext, candidacy: Candidacy, isManual: boolean): boolean {
  // Each shard has a register of its own, so their bids do not compete.
  const isTurn = core.sync !== undefined || isMyTurn(core, candidacy.queue);
  if (!isTurn || core.nowMs < candidacy.readyMs || (isManual && isPauseDoubtful(core))) {
    candidacy.turnMs = undefined;
    return false;
  }
  candidacy.turnMs ??= core.nowMs;
  // Two replicas that ask together share the votes, and each voter then stays with its choice (vote.ts).
  const asking = rivalsOf(core).filter(({ id }) => isWithin(core, core.peer(id).askedMs, delayPerRankMs));
  if (isManual) return asking.every(({ id }) => id > core.me.id);
  if (asking.length > 0) return false;
  return core.nowMs >= candidacy.turnMs + rankOf(core) * delayPerRankMs + tiesOf(core) * delayPerTieMs;
}

/** Returns the other replicas of the same primary that may stand. */
function rivalsOf(core: CoreContext): NodeInfo[] {
  return replicasOf(core.state, core.me.primaryId).filter(({ id, flags }) =>
    id !== core.me.id && (flags & (NodeFlag.noFailover | NodeFlag.failed)) === 0);
}

/** Returns how many of them have more of its data. */
function rankOf(core: CoreContext): number {
  const mine = BigInt(core.progress().offset);
  return rivalsOf(core).filter(({ id }) => core.peer(id).replicationOffset > mine).length;
}

/** Returns how many have the same data, a smaller id, and answer. */
function tiesOf(core: CoreContext): number {
  const mine = BigInt(core.progress().offset);
  return rivalsOf(core).map(({ id }) => core.peer(id)).filter(({ id, replicationOffset, pingSentMs }) =>
    id < core.me.id && replicationOffset === mine && (pingSentMs === 0 || isWithin(core, pingSentMs, turnMs))).length;
}

function ask(core: CoreContext, candidacy: Candidacy, isManual: boolean): void {
  const currentEpoch = epochAfter(core.state.currentEpoch);
  if (currentEpoch === core.state.currentEpoch) return;
  const ballot = { epoch: currentEpoch, untilMs: core.nowMs + votingMs(core), votes: new Set<string>() };
  candidacy.epoch = currentEpoch;
  candidacy.ballots = [ballot, ...candidacy.ballots.filter(({ untilMs }) => untilMs >= core.nowMs)];
  candidacy.readyMs = core.nowMs + nextPauseMs(core, candidacy);
  candidacy.turnMs = undefined;
  core.log('notice', `Starting a failover election for epoch ${currentEpoch}.`);
  if (core.sync !== undefined) return bid(core, core.sync);
  core.state = { ...core.state, currentEpoch };
  const header = composeHeader(core, isManual ? MessageFlag.forceAck : 0);
  for (const { id } of core.members()) core.send(core.peer(id).outLink, { kind: 'auth-req', header });
  if (voteForMyself(core, header)) ballot.votes.add(core.me.id);
}

/** Counts a request, and returns the time until the next. */
function nextPauseMs(core: CoreContext, candidacy: Candidacy): number {
  if (core.sync !== undefined) return votingMs(core) * retryTime;
  const pauseMs = firstRetryMs * 2 ** candidacy.requestCount++;
  if (candidacy.requestCount < requestsMin || pauseMs < core.settings.nodeTimeoutMs / 2) return pauseMs;
  candidacy.requestCount = 0;
  return votingMs(core) + firstRetryMs;
}

export function takeVote(core: CoreContext, voter: NodeInfo, { currentEpoch }: MessageHeader): void {
  const { candidacy } = core;
  const ballot = candidacy?.ballots.find(({ epoch }) => epoch <= currentEpoch);
  if (ballot === undefined || core.nowMs > ballot.untilMs || !core.isVoter(voter)) return;
  ballot.votes.add(voter.id);
  if (ballot.votes.size < majority(core)) return;
  // Since the votes were asked for, a full sync may have taken the data, or the primary's pause may have ended.
  const primary = core.state.nodes.get(core.me.primaryId);
  if (primary === undefined || primary.id !== candidacy!.primaryId) return;
  if (!mayStandByHand(core) && (core.progress().lacksData === true || !hasFailed(primary))) return;
  core.log('notice', "Failover election won: I'm the new master.");
  replacePrimary(core, ballot.epoch);
}

/** Takes the place and the slots of this node's primary under `epoch`, and tells all members. */
export function replacePrimary(core: CoreContext, epoch: bigint, taken: readonly Range[] = core.state.owners.rangesOf(core.me.primaryId)): void {
  const { me, state } = core;
  const owners = state.owners.withRanges(taken, me.id);
  // The primary may have claimed less lately, while it handed slots over. An old claim of its own must not get them back.
  for (const slot of slotsOfRanges(taken)) core.unclaimed.delete(slot);
  core.state = withNode(asPrimary({ ...state, owners }, me.id), me.id, { configEpoch: epoch });
  inheritMarks(core);
  core.log('notice', `configEpoch set to ${epoch} after successful failover`);
  core.candidacy = undefined;
  core.manual = undefined;
  broadcastPong(core);
}
