/**
 * CLUSTER FAILOVER: a replica takes the place of a primary that is well, and nothing is lost.
 *
 *   replica                                 primary
 *   mfstart ──────────────────────────────▶ has its clients' writes wait
 *           ◀────── pings, marked paused ── tells where its stream ends now
 *   has applied all of it: stands for election, which the others grant though the primary is up
 *                                           becomes a replica, and its clients are sent on
 *
 * The replica asks again while it hears of no pause, and asks the new primary if another replica has been faster.
 * It begins anew if its time runs out in a long queue of elections.
 *
 * With FORCE it begins with the election, for a primary that cannot be asked. With TAKEOVER nobody is asked: the replica gives
 * itself an epoch. That is for an operator who knows that most primaries are gone for good.
 */
import { MessageFlag } from '../bus/message.ts';
import type { MessageHeader } from '../bus/message.ts';
import * as clusterErrors from '../../protocol/cluster-errors.ts';
import { epochAfter } from '../epoch-operations.ts';
import { hasFailed, isReplica } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import { maxEpoch } from '../state.ts';
import { isInSync, takeOver } from '../sync/bid.ts';
import { rosterOf } from '../sync/register.ts';
import { replacePrimary, stand } from './candidacy.ts';
import { broadcastPong, composeHeader, sendPing } from './compose.ts';
import type { CoreContext } from './context.ts';
import { type ManualFailover, isPauseDoubtful } from './election-state.ts';
import { isQueueMoving, isWithin } from './turns.ts';

/** `while-silent` is a FORCE that is called off when the primary's synchronous stream runs again. */
export type FailoverKind = 'agreed' | 'force' | 'while-silent' | 'takeover';

/** Writes are paused for this many times the longest duration of a failover, so that its end is known before they go on. */
const pauseTime = 2;
/** A replica repeats its request after this time. */
const requestMs = 1000;

/** Begins a failover to this replica, as an operator wants. Returns the text of an error reply, or undefined. */
export function beginFailover(core: CoreContext, kind: FailoverKind): string | undefined {
  if (!isReplica(core.me)) return clusterErrors.failoverOnPrimary;
  const primary = core.state.nodes.get(core.me.primaryId);
  if (primary === undefined) return clusterErrors.failoverWithoutPrimary;
  const link = core.peer(primary.id).outLink;
  if (kind === 'agreed' && (hasFailed(primary) || core.links.get(link)?.isConnected !== true)) return clusterErrors.failoverPrimaryDown;
  const isForced = kind === 'force' || kind === 'while-silent';
  const isOutOfSync =
    core.sync === undefined ? rosterOf(core.state, primary.id) !== undefined : isForced && !isInSync(core, core.sync);
  if (isOutOfSync && kind !== 'takeover') return clusterErrors.failoverOutOfSync;
  core.candidacy = undefined;
  core.manual = { ...newFailover(core, '', isForced), needsSilence: kind === 'while-silent' };
  if (isForced) announce(core);
  if (kind === 'takeover' && core.sync !== undefined) takeOver(core, core.sync);
  else if (kind === 'takeover') {
    core.log('notice', 'Taking over the master (user request).');
    const epoch = epochAfter(maxEpoch(core.state));
    core.state = { ...core.state, currentEpoch: epoch };
    replacePrimary(core, epoch);
  } else if (isForced) {
    if (kind === 'force') core.log('notice', 'Forced failover user request accepted.');
    stand(core);
  } else {
    core.log('notice', 'Manual failover user request accepted.');
    requestPause(core, core.manual);
  }
  return undefined;
}

/** Has replicas of other primaries that are told at the same time take turns with this one (turns.ts). */
function announce(core: CoreContext): void {
  if (core.sync === undefined) broadcastPong(core, MessageFlag.forceAck);
}

function requestPause(core: CoreContext, manual: ManualFailover): void {
  const link = core.peers.get(core.me.primaryId)?.outLink ?? 0;
  if (core.links.get(link)?.isConnected !== true) return;
  if (!manual.hasRequested) {
    // The primary counts from a later moment, so its pause outlasts the election.
    manual.untilMs = core.nowMs + core.settings.manualFailoverMs;
    announce(core);
  }
  manual.hasRequested = true;
  manual.requestedMs = core.nowMs;
  core.send(link, { kind: 'mfstart', header: composeHeader(core) });
}

/** Ends a failover because this node follows another primary now. An operator's wish passes to a successor. */
export function followWithFailover(core: CoreContext, primaryId: string): void {
  const { manual, me, state } = core;
  const isWanted = manual?.replicaId === '' && manual.needsSilence !== true && isReplica(me);
  endFailover(core);
  if (isWanted && state.nodes.get(primaryId)?.shardId === me.shardId) core.manual = newFailover(core, '', false);
}

/** Takes the request of a replica of this primary that wants its place. */
export function takeFailoverRequest(core: CoreContext, replica: NodeInfo): void {
  if (replica.primaryId !== core.me.id || !core.isPrimary) return;
  // A pause goes on without a gap, since a replica may be standing with the offset that it was told.
  core.manual = newFailover(core, replica.id, false);
  core.log('warning', `Manual failover requested by replica ${replica.id}.`);
  core.outputs.push({ do: 'pause-writes', untilMs: core.nowMs + core.settings.manualFailoverMs * pauseTime });
}

/** Notes that every write that was accepted is in the stream, and that there will be no more. */
export function notePaused(core: CoreContext): void {
  if (core.manual?.replicaId === undefined || core.manual.replicaId === '') return;
  core.manual.isPaused = true;
  sendPing(core, core.peer(core.manual.replicaId).outLink, 'ping');
}

/** Notes where the primary's stream ends, if the header tells it. */
export function noteEndOffset(core: CoreContext, sender: NodeInfo, header: MessageHeader): void {
  const { manual } = core;
  if (manual?.hasRequested !== true || sender.id !== core.me.primaryId || (header.messageFlags & MessageFlag.paused) === 0) return;
  manual.heardMs = core.nowMs;
  if (manual.mayStart) return;
  if (manual.endOffset === undefined) core.log('notice', `Received replication offset for paused master manual failover: ${header.replicationOffset}`);
  manual.endOffset = header.replicationOffset;
}

/** Takes the next step of a manual failover. Called at each tick, before `stand`. */
export function advanceFailover(core: CoreContext): void {
  const { manual } = core;
  if (manual === undefined) return;
  const isStranded = manual.replicaId !== '' && (isReplica(core.me) || !core.peers.has(manual.replicaId));
  if (core.nowMs > manual.untilMs && manual.mayStart && core.sync === undefined && isQueueMoving(core)) {
    beginAnew(core, manual);
  } else if (isStranded || core.nowMs > manual.untilMs) {
    if (!isStranded) core.log('warning', 'Manual failover timed out.');
    endFailover(core);
  } else if (manual.isPaused) sendPing(core, core.peer(manual.replicaId).outLink, 'ping');
  else if (isPauseDoubtful(core) && !isVoting(core)) [manual.endOffset, manual.mayStart] = [undefined, false];
  else if (!manual.mayStart && hasWholeStream(core, manual)) {
    core.log('notice', 'All master replication stream processed, manual failover can start.');
    manual.mayStart = true;
  } else if (isUnanswered(core, manual)) requestPause(core, manual);
}

/** The primary's pause ends now, so what it has said about that has to arrive before it is asked for another. */
function beginAnew(core: CoreContext, { endOffset, needsSilence = false }: ManualFailover): void {
  core.log('notice', 'Manual failover goes on waiting for its turn.');
  const isForced = endOffset === undefined;
  core.manual = { ...newFailover(core, '', isForced), needsSilence, requestedMs: core.nowMs };
  if (isForced) announce(core);
  else core.manual.untilMs += requestMs;
}

/** A primary that has restarted counts its stream anew, so a higher offset, or one from a former link, says nothing. */
function hasWholeStream(core: CoreContext, { endOffset }: ManualFailover): boolean {
  const { offset, isConnected } = core.progress();
  return isConnected && BigInt(offset) === endOffset;
}

/** An election that is under way goes on, since a Redis would not vote again. */
function isVoting({ candidacy, nowMs }: CoreContext): boolean {
  return nowMs <= (candidacy?.ballots[0]?.untilMs ?? 0);
}

function isUnanswered(core: CoreContext, { replicaId, mayStart, endOffset, requestedMs }: ManualFailover): boolean {
  const isWaiting = replicaId === '' && !mayStart && endOffset === undefined && isReplica(core.me);
  return isWaiting && !isWithin(core, requestedMs, requestMs);
}

export function endFailover(core: CoreContext): void {
  if (core.manual !== undefined && core.manual.replicaId !== '') core.outputs.push({ do: 'resume-writes' });
  core.manual = undefined;
}

function newFailover({ nowMs, settings }: CoreContext, replicaId: string, mayStart: boolean): ManualFailover {
  const untilMs = nowMs + settings.manualFailoverMs;
  return {
    beganMs: nowMs, untilMs, hasRequested: false, requestedMs: 0, replicaId, isPaused: false,
    endOffset: undefined, heardMs: 0, mayStart,
  };
}
