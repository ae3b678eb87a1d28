/**
 * How a witness gets its vote, and loses it. It decides that itself, by the answers to its pings, and says so in every header; the
 * others count it accordingly (voters.ts). It begins to vote when the members have answered that they know no other witness, so
 * two never begin at once. It stops when a member answers that does not know what a witness is: a Redis, a Valkey, or an older Tessera.
 */
import { MessageFlag } from '../bus/message.ts';
import type { MessageHeader } from '../bus/message.ts';
import { NodeFlag, WITNESS_FLAGS, isWitness } from '../node-info.ts';
import { nodeOf } from '../state.ts';
import { countsWitness, votingWitness, witnessesOf } from '../voters.ts';
import { broadcastPong } from './compose.ts';
import type { CoreContext } from './context.ts';

/** Notes what a header tells of its sender. */
export function noteWitnessFlags(core: CoreContext, id: string, { messageFlags }: MessageHeader): void {
  core.setFlags(nodeOf(core.state, id), messageFlags & WITNESS_FLAGS, WITNESS_FLAGS);
}

/** Returns the message flags of the pong with which this node answers a ping. */
export function answerToWitness({ state }: CoreContext, { sender, messageFlags }: MessageHeader): number {
  if ((messageFlags & NodeFlag.witness) === 0) return 0;
  const isOnlyOne = witnessesOf(state).map(({ id }) => id).join() === sender;
  return MessageFlag.knowsWitnesses | (isOnlyOne ? MessageFlag.acceptsWitness : 0);
}

/** Decides whether this node counts a witness, which may be itself. Called at each tick. */
export function countWitness(core: CoreContext): void {
  const { me } = core;
  const obstacle = isWitness(me) ? obstacleToVoting(core) : undefined;
  if (obstacle !== undefined && obstacle !== core.hindrance.reason) core.log('notice', `This witness does not vote: ${obstacle}`);
  if (isWitness(me)) core.hindrance = { reason: obstacle ?? '', atMs: core.nowMs };
  const counts = isWitness(me) ? obstacle === undefined : votingWitness(core.state) !== undefined;
  if (counts === countsWitness(me)) return;
  core.setFlags(me, counts ? NodeFlag.countsWitness : 0, NodeFlag.countsWitness);
  core.log('notice', counts ? `The witness ${votingWitness(core.state)!.id} votes from now on` : 'No witness votes any more');
  broadcastPong(core);
}

function obstacleToVoting(core: CoreContext): string | undefined {
  const members = core.members();
  const lacks = (id: string, flag: number): boolean => ((core.peer(id).pongFlags ?? 0) & flag) === 0;
  const stranger = members.find(({ id }) => core.peer(id).pongFlags !== undefined && lacks(id, MessageFlag.knowsWitnesses));
  if (stranger !== undefined) return `node ${stranger.id} is a Redis, a Valkey or an older Tessera, which would not count it`;
  const other = members.find((node) => isWitness(node) && (countsWitness(node) || !countsWitness(core.me)));
  if (other !== undefined) return `node ${other.id} is a witness too, and a cluster has only one`;
  if (countsWitness(core.me)) return undefined;
  const asked = members.filter(({ id, flags }) => core.ownsSlots(id) || (flags & (NodeFlag.failed | NodeFlag.maybeFailed)) === 0);
  const isAccepted = asked.some(({ id }) => core.ownsSlots(id)) && !asked.some(({ id }) => lacks(id, MessageFlag.acceptsWitness));
  return isAccepted ? undefined : 'it waits until the members of a cluster have accepted it';
}
