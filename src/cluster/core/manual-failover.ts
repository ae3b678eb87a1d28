/**
 * CLUSTER FAILOVER: a replica takes the place of a primary that is well, and nothing is lost.
 *
 *   replica                                 primary
 *   mfstart ──────────────────────────────▶ has its clients' writes wait
 *           ◀────── pings, marked paused ── tells where its stream ends now
 *   has applied all of it: stands for election, which the others grant though the primary is up
 *                                           becomes a replica, and its clients are sent on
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
import { replacePrimary, stand, votingMs } from './candidacy.ts';
import { composeHeader, sendPing } from './compose.ts';
import type { CoreContext } from './context.ts';

/** `while-silent` is a FORCE that is called off when the primary's synchronous stream runs again. */
export type FailoverKind = 'agreed' | 'force' | 'while-silent' | 'takeover';

/** Writes are paused for this many times the longest duration of a failover, so that its end is known before they go on. */
const pauseTime = 2;
/** A paused primary says so at each tick. One that has not for this time may have restarted, and take writes again. */
const pauseTrustedMs = 1000;

/** A manual failover that is under way, as either side sees it. */
export interface ManualFailover {
  readonly untilMs: number;
  /** The replica that is to replace this primary; '' at the replica itself. */
  readonly replicaId: string;
  /** Whether no write is under way any more at this primary, so that its offset is final. */
  isPaused: boolean;
  /** The offset at which the primary's stream ends, as this replica knows it; undefined until the primary tells it. */
  endOffset: bigint | undefined;
  /** When the primary last said that it is paused. */
  heardMs: number;
  mayStart: boolean;
  readonly needsSilence?: boolean;
}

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
    core.send(link, { kind: 'mfstart', header: composeHeader(core) });
  }
  return undefined;
}

/** Takes the request of a replica of this primary that wants its place. */
export function takeFailoverRequest(core: CoreContext, replica: NodeInfo): void {
  if (replica.primaryId !== core.me.id) return;
  endFailover(core);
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
  if (manual === undefined || sender.id !== core.me.primaryId || (header.messageFlags & MessageFlag.paused) === 0) return;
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
  if (isStranded || core.nowMs > manual.untilMs) {
    if (!isStranded) core.log('warning', 'Manual failover timed out.');
    endFailover(core);
  } else if (manual.isPaused) sendPing(core, core.peer(manual.replicaId).outLink, 'ping');
  else if (isPauseDoubtful(core, manual)) [manual.endOffset, manual.mayStart] = [undefined, false];
  else if (!manual.mayStart && hasWholeStream(core, manual)) {
    core.log('notice', 'All master replication stream processed, manual failover can start.');
    manual.mayStart = true;
  }
}

/** A primary that has restarted counts its stream anew, so a higher offset, or one from a former link, says nothing. */
function hasWholeStream(core: CoreContext, { endOffset }: ManualFailover): boolean {
  const { offset, isConnected } = core.progress();
  return isConnected && BigInt(offset) === endOffset;
}

/** Whether the primary has to tell its offset anew before another election. One that is under way goes on, since its voters would not vote again. */
function isPauseDoubtful(core: CoreContext, { endOffset, heardMs }: ManualFailover): boolean {
  const isVoting = core.candidacy !== undefined && core.nowMs <= core.candidacy.askAtMs + votingMs(core);
  return endOffset !== undefined && !isVoting && core.nowMs > heardMs + pauseTrustedMs;
}

export function endFailover(core: CoreContext): void {
  if (core.manual !== undefined && core.manual.replicaId !== '') core.outputs.push({ do: 'resume-writes' });
  core.manual = undefined;
}

function newFailover({ nowMs, settings }: CoreContext, replicaId: string, mayStart: boolean): ManualFailover {
  return { untilMs: nowMs + settings.manualFailoverMs, replicaId, isPaused: false, endOffset: undefined, heardMs: 0, mayStart };
}
