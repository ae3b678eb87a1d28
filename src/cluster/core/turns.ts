/**
 * Has the replicas of different primaries ask for votes one after the other. A voter has one vote in an epoch, so two
 * requests at the same moment can both fail, and a Redis that has voted then refuses both for two node timeouts.
 *
 * Each candidate makes the same queue from what all members hear: the primaries that have failed, or whose replica
 * has been chosen by an operator or has asked, in the order of their ids. The winner's pong takes its primary out
 * of the queue, so an election follows the last within a round trip. A primary whose replicas do not use their turn is
 * passed over. Redis and Valkey take no turns, so their replicas go first.
 */
import { MessageFlag } from '../bus/message.ts';
import { NodeFlag, hasFailed } from '../node-info.ts';
import type { NodeInfo } from '../node-info.ts';
import type { CoreContext } from './context.ts';
import type { Queue } from './election-state.ts';

/** How long a turn lasts in which nobody asks. It is longer than a tick. */
export const turnMs = 150;
/** The time before a candidate's second request. A turn in which somebody has asked lasts twice as long. */
export const firstRetryMs = 400;
/** A request keeps a primary in the queue for this long. */
const queuedMs = 2000;
const listeningMs = 50;
/** By this time after a failure, the best replica of a Redis has asked. */
const strangersMs = 1200;
/** A failure keeps a primary in the queue for so many node timeouts. */
const failureTime = 2;
const unfit = NodeFlag.failed | NodeFlag.maybeFailed | NodeFlag.noFailover;

export function newQueue(): Queue {
  return { passed: new Set(), firstId: '', firstSinceMs: 0 };
}

/** Returns how long after a failure the first request may come. The primary's lease has ended by then (lease.ts). */
export function electionDelayMs({ settings }: CoreContext): number {
  return Math.min(500, Math.max(200, settings.nodeTimeoutMs / 10));
}

/** Moves the queue on, and returns whether the replicas of this node's primary may ask now. */
export function isMyTurn(core: CoreContext, queue: Queue): boolean {
  const { primaryId } = core.me;
  const others = core
    .members()
    .filter(
      (node) =>
        node.primaryId !== '' &&
        node.primaryId !== primaryId &&
        (node.flags & unfit) === 0 &&
        core.ownsSlots(node.primaryId),
    );
  const ahead = Map.groupBy(
    others.filter((node) => node.primaryId < primaryId),
    (node) => node.primaryId,
  );
  for (const id of [...ahead.keys()].toSorted()) {
    if (queue.passed.has(id) || !isQueued(core, id, ahead.get(id)!)) continue;
    if (queue.firstId !== id) [queue.firstId, queue.firstSinceMs] = [id, core.nowMs];
    if (isTurnRunning(core, queue, ahead.get(id)!)) return false;
    queue.passed.add(id);
  }
  if (isListening(core) || others.some((node) => isStrangerDue(core, node))) return false;
  return !core.members().some((node) => hasJustAsked(core, node));
}

/** Whether a replica of another primary has just won, so that this one may only have waited for its turn. */
export function isQueueMoving(core: CoreContext): boolean {
  return core
    .members()
    .some(({ id, primaryId }) => primaryId === '' && isWithin(core, core.peer(id).askedMs, queuedMs));
}

/** Whether less than `spanMs` have passed since a time, which a clock that was put back does not prolong. */
export function isWithin({ nowMs }: CoreContext, sinceMs: number, spanMs: number): boolean {
  return Math.abs(nowMs - sinceMs) < spanMs;
}

function isQueued(core: CoreContext, primaryId: string, replicas: readonly NodeInfo[]): boolean {
  return (
    hasFailedWithin(core, primaryId, core.settings.nodeTimeoutMs * failureTime) ||
    replicas.some((node) => isAsking(core, node) || isChosen(core, node))
  );
}

function isTurnRunning(core: CoreContext, { firstId, firstSinceMs }: Queue, replicas: readonly NodeInfo[]): boolean {
  const lengthMs = replicas.some((node) => isAsking(core, node)) ? 2 * firstRetryMs : turnMs;
  return (
    isWithin(core, firstSinceMs, lengthMs) ||
    hasFailedWithin(core, firstId, electionDelayMs(core) + lengthMs) ||
    replicas.some((node) => !isAsking(core, node) && isWithin(core, core.peer(node.id).chosenMs, 2 * turnMs))
  );
}

function isChosen(core: CoreContext, { id }: NodeInfo): boolean {
  return isWithin(core, core.peer(id).chosenMs, core.settings.manualFailoverMs);
}

function isAsking(core: CoreContext, { id, primaryId }: NodeInfo): boolean {
  const { askedMs, askedAboutId } = core.peer(id);
  return askedAboutId === primaryId && isWithin(core, askedMs, queuedMs);
}

function isStrangerDue(core: CoreContext, { id, primaryId }: NodeInfo): boolean {
  return isStranger(core, id) && hasFailedWithin(core, primaryId, strangersMs);
}

/** Whether a node has answered as Redis and Valkey do. */
function isStranger({ peers }: CoreContext, id: string): boolean {
  return ((peers.get(id)?.pongFlags ?? MessageFlag.takesTurns) & MessageFlag.takesTurns) === 0;
}

/** Whether this replica first listens for others that were chosen with it. That pays where voters do not vote again. */
function isListening(core: CoreContext): boolean {
  return (
    isWithin(core, core.manual?.beganMs ?? 0, listeningMs) && [...core.voters()].some((id) => isStranger(core, id))
  );
}

/** A winner from further back in the queue counts too, since the one behind it asks at this very moment. */
function hasJustAsked(core: CoreContext, { id, primaryId }: NodeInfo): boolean {
  const { askedMs, askedAboutId } = core.peer(id);
  return isWithin(core, askedMs, turnMs) && (primaryId !== '' || askedAboutId > core.me.primaryId);
}

function hasFailedWithin(core: CoreContext, id: string, spanMs: number): boolean {
  const peer = core.peers.get(id);
  return peer !== undefined && hasFailed(core.state.nodes.get(id)!) && isWithin(core, peer.failedSinceMs, spanMs);
}
