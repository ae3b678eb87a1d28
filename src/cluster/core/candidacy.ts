/**
 * How a replica takes its failed primary's place. It waits a little, so that all voters know of the failure, and it waits longer
 * the more other replicas have newer data. Then it takes a new epoch and asks everybody for a vote. With the votes of a majority
 * of the voters, it takes the place and the slots under that epoch.
 *
 *   failed ──500 to 1000 ms + 1 s for each better replica──▶ asks ──votes──▶ leads
 *                                                              └──two node timeouts without──▶ waits for two more, and begins again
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
import { majority } from './failure.ts';
import { inheritMarks } from './open-slots.ts';
import { voteForMyself } from './vote.ts';

const delayMinMs = 500;
const delaySpreadMs = 500;
const delayPerRankMs = 1000;
const votingMinMs = 2000;
/** How long votes are waited for, in node timeouts. */
const votingTime = 2;
/** How long after asking a new attempt may begin, as a multiple of the time for voting. */
const retryTime = 2;
/** The same reason is logged again only after this time. */
const reasonPauseMs = 10_000;

export interface Candidacy {
  readonly primaryId: string;
  askAtMs: number;
  rank: number;
  /** The epoch for which the replica asks for votes; 0 until it has asked. */
  epoch: bigint;
  readonly votes: Set<string>;
}

/** Takes the next step of a candidacy, or begins one if it is due. Called at each tick. */
export function stand(core: CoreContext): void {
  const primary = core.state.nodes.get(core.me.primaryId);
  if (primary !== undefined && hasCopied(core.progress())) core.copyOf = shardOf(primary);
  const isManual = core.manual?.mayStart === true;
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
  if (candidacy === undefined || candidacy.primaryId !== primary.id || core.nowMs > candidacy.askAtMs + votingMs(core) * retryTime) plan(core, primary, isManual);
  else if (candidacy.epoch === 0n) wait(core, candidacy, isManual);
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

/** Begins a candidacy. The other replicas are told at once how far this one's data is. */
function plan(core: CoreContext, primary: NodeInfo, isManual: boolean): void {
  const rank = isManual ? 0 : rankOf(core);
  const delayMs = isManual ? 0 : delayMinMs + core.random.below(delaySpreadMs) + rank * delayPerRankMs;
  core.candidacy = { primaryId: primary.id, askAtMs: core.nowMs + delayMs, rank, epoch: 0n, votes: new Set() };
  core.log('notice', `Start of election delayed for ${delayMs} milliseconds (rank #${rank}, offset ${core.progress().offset}).`);
  for (const { id } of replicasOf(core.state, primary.id)) if (id !== core.me.id) sendPing(core, core.peer(id).outLink, 'pong');
  if (isManual) ask(core, core.candidacy, true);
}

function wait(core: CoreContext, candidacy: Candidacy, isManual: boolean): void {
  const rank = isManual ? candidacy.rank : rankOf(core);
  if (rank > candidacy.rank) {
    const addedMs = (rank - candidacy.rank) * delayPerRankMs;
    candidacy.askAtMs += addedMs;
    candidacy.rank = rank;
    core.log('notice', `Replica rank updated to #${rank}, added ${addedMs} milliseconds of delay.`);
  }
  if (core.nowMs >= candidacy.askAtMs) ask(core, candidacy, isManual);
}

/** Returns how many replicas of the same primary have more of its data. */
function rankOf(core: CoreContext): number {
  const mine = BigInt(core.progress().offset);
  return replicasOf(core.state, core.me.primaryId).filter(({ id, flags }) =>
    id !== core.me.id && (flags & (NodeFlag.noFailover | NodeFlag.failed)) === 0 && core.peer(id).replicationOffset > mine).length;
}

function ask(core: CoreContext, candidacy: Candidacy, isManual: boolean): void {
  const currentEpoch = epochAfter(core.state.currentEpoch);
  if (currentEpoch === core.state.currentEpoch) return;
  candidacy.epoch = currentEpoch;
  core.log('notice', `Starting a failover election for epoch ${currentEpoch}.`);
  if (core.sync !== undefined) return bid(core, core.sync);
  core.state = { ...core.state, currentEpoch };
  const header = composeHeader(core, isManual ? MessageFlag.forceAck : 0);
  for (const { id } of core.members()) core.send(core.peer(id).outLink, { kind: 'auth-req', header });
  if (voteForMyself(core, header)) candidacy.votes.add(core.me.id);
}

export function takeVote(core: CoreContext, voter: NodeInfo, { currentEpoch }: MessageHeader): void {
  const { candidacy } = core;
  if (candidacy === undefined || candidacy.epoch === 0n || currentEpoch < candidacy.epoch || !core.isVoter(voter)) return;
  if (core.nowMs > candidacy.askAtMs + votingMs(core)) return;
  candidacy.votes.add(voter.id);
  if (candidacy.votes.size < majority(core)) return;
  // A full sync may have taken the data since the votes were asked for.
  if (core.progress().lacksData === true && core.manual?.mayStart !== true) return;
  core.log('notice', "Failover election won: I'm the new master.");
  replacePrimary(core, candidacy.epoch);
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
