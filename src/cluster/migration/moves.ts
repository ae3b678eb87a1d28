/**
 * What nodes.conf keeps of atomic slot migrations, so that a crash at any moment leaves one owner that has all keys:
 *
 *   at the destination   receiving   keys of these slots here are a copy that is being made: of no worth after a crash
 *                        taken       the slots are this node's, and the source may not know yet
 *   at the source        granted     the destination may have the slots: they are not served until it says whether
 *                        trimming    the slots are the destination's, keys of theirs here are to be deleted
 *
 * A move is a pair of words in the line `vars`: `receiving-<task> <peer>:0-100,200`. Redis skips variables that it does not know.
 * All functions are pure.
 */
import { assert } from '../../base/assert.ts';
import { epochAfter } from '../epoch-operations.ts';
import { isNodeId } from '../node-info.ts';
import { maxEpoch, withNode } from '../state.ts';
import type { ClusterState } from '../state.ts';
import { parseRanges, printRanges } from './ranges.ts';
import type { Range } from './ranges.ts';

export const moveRoles = ['receiving', 'taken', 'granted', 'trimming'] as const;
export type MoveRole = (typeof moveRoles)[number];

export interface SlotMove {
  /** The id of the task, which has 40 hex digits. */
  readonly id: string;
  readonly role: MoveRole;
  /** The id of the node at the other end. */
  readonly peerId: string;
  readonly ranges: readonly Range[];
  /** The shard of the destination, in a grant under synchronous replication. Whoever leads it knows what has become of the slots. */
  readonly peerShardId?: string | undefined;
}

export type MoveChange =
  | { readonly kind: 'receive' | 'grant'; readonly id: string; readonly peerId: string; readonly ranges: readonly Range[] }
  /** The slots become this node's under `epoch`. */
  | { readonly kind: 'take'; readonly id: string; readonly epoch: bigint }
  /** The slots become the peer's, which took them under `epoch`. */
  | { readonly kind: 'give'; readonly id: string; readonly epoch: bigint }
  /** Takes a grant back under a new epoch, since the peer may have taken the slots and cannot be asked any more. */
  | { readonly kind: 'reclaim'; readonly id: string }
  | { readonly kind: 'forget'; readonly id: string };

export function changeMoves(state: ClusterState, change: MoveChange): ClusterState {
  switch (change.kind) {
    case 'receive':
      return withMove(state, { ...change, role: 'receiving' });
    case 'grant':
      return withMove(state, { ...change, role: 'granted', peerShardId: state.registers && state.nodes.get(change.peerId)?.shardId });
    case 'take':
      return handOver(withRole(state, change.id, 'taken'), change.id, state.myId, change.epoch);
    case 'give':
      return give(withRole(state, change.id, 'trimming'), change.id, change.epoch);
    case 'reclaim':
      return withNewEpoch(withoutMove(state, change.id));
    case 'forget':
      return withoutMove(state, change.id);
  }
}

/** Returns the slots of all moves that have one of these roles. */
export function rangesInMoves({ moves }: ClusterState, ...roles: readonly MoveRole[]): Range[] {
  return [...moves.values()].flatMap(({ role, ranges }) => (roles.includes(role) ? ranges : []));
}

/** Returns the words of `vars` for all moves. */
export function printMoves(moves: ReadonlyMap<string, SlotMove>): string[] {
  return [...moves.values()].map(({ id, role, peerId, ranges, peerShardId }) => `${role}-${id} ${peerId}:${printRanges(ranges, ',')}${peerShardId ? `:${peerShardId}` : ''}`);
}

/** Reads the move in a variable. Returns undefined if the variable is no move, and null if the move is malformed. */
export function parseMove(name: string, value: string): SlotMove | undefined | null {
  const role = moveRoles.find((each) => name.startsWith(`${each}-`));
  if (role === undefined) return undefined;
  const id = name.slice(role.length + 1);
  const [peerId = '', list = '', peerShardId] = value.split(':');
  const ranges = parseRanges(list, ',');
  return isNodeId(id) && isNodeId(peerId) && ranges !== undefined ? { id, role, peerId, ranges, peerShardId } : null;
}

/** Gives the slots to the peer, unless somebody has claimed them already. */
function give(state: ClusterState, id: string, epoch: bigint): ClusterState {
  const { peerId, ranges } = moveOf(state, id);
  return state.owners.at(ranges[0]!.start) === state.myId ? handOver(state, id, peerId, epoch) : state;
}

function withNewEpoch(state: ClusterState): ClusterState {
  const currentEpoch = epochAfter(maxEpoch(state));
  return { ...withNode(state, state.myId, { configEpoch: currentEpoch }), currentEpoch };
}

function handOver(state: ClusterState, id: string, ownerId: string, epoch: bigint): ClusterState {
  const owners = state.owners.withRanges(moveOf(state, id).ranges, ownerId);
  const known = state.nodes.get(ownerId)!.configEpoch;
  const next = withNode(state, ownerId, { configEpoch: epoch > known ? epoch : known });
  return { ...next, owners, currentEpoch: epoch > state.currentEpoch ? epoch : state.currentEpoch };
}

function withRole(state: ClusterState, id: string, role: MoveRole): ClusterState {
  return withMove(state, { ...moveOf(state, id), role });
}

function withMove(state: ClusterState, { id, role, peerId, ranges, peerShardId }: SlotMove): ClusterState {
  return { ...state, moves: new Map(state.moves).set(id, { id, role, peerId, ranges, peerShardId }) };
}

function withoutMove(state: ClusterState, id: string): ClusterState {
  if (!state.moves.has(id)) return state;
  const moves = new Map(state.moves);
  moves.delete(id);
  return { ...state, moves };
}

function moveOf(state: ClusterState, id: string): SlotMove {
  const move = state.moves.get(id);
  assert(move !== undefined, 'a move that goes on is known');
  return move;
}
