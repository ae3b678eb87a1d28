/**
 * What a primary knows about its own slots: which it owns, which it moves key by key, and how far its atomic migrations are. It is part of the
 * roster, so that a replica which is elected goes on as the primary would after a restart. All functions are pure.
 *
 *   0-5460,6000-6000 7>ID 9<ID granted-TASK=ID:0-100
 */
import { parseMove, printMoves } from '../migration/moves.ts';
import type { SlotMove } from '../migration/moves.ts';
import { parseRanges } from '../migration/ranges.ts';
import type { Range } from '../migration/ranges.ts';
import { isPrimary } from '../node-info.ts';
import { perObject } from '../../base/per-object.ts';
import { bitmapOfRanges, slotsIn, withoutSlots } from '../slot-bitmap.ts';
import { parseSlot } from '../slot-operations.ts';
import type { ClusterState } from '../state.ts';

export interface Holding {
  readonly ranges: Range[];
  readonly migratingTo: Map<number, string>;
  readonly importingFrom: Map<number, string>;
  readonly moves: Map<string, SlotMove>;
}

/** Returns this node's holding; '' if it has nothing to do with slots. */
export const printHolding = perObject(({ myId, owners, migratingTo, importingFrom, moves }: ClusterState): string => {
  return [
    owners.textOf(myId),
    ...[...migratingTo].map(([slot, id]) => `${slot}>${id}`),
    ...[...importingFrom].map(([slot, id]) => `${slot}<${id}`),
    ...printMoves(moves).map((words) => words.replace(' ', '=')),
  ].join(' ').trim();
});

/** Returns undefined if the text is malformed. */
export function parseHolding(text: string): Holding | undefined {
  const holding: Holding = { ranges: [], migratingTo: new Map(), importingFrom: new Map(), moves: new Map() };
  for (const word of text === '' ? [] : text.split(' ')) {
    const [name = '', sign, value = ''] = word.split(/([<>=])/);
    const [ranges, slot, move] = [parseRanges(word, ','), parseSlot(name), parseMove(name, value)];
    if (ranges !== undefined) holding.ranges.push(...ranges);
    else if (sign === '=' && move) holding.moves.set(move.id, move);
    else if (slot !== undefined && value !== '') (sign === '>' ? holding.migratingTo : holding.importingFrom).set(slot, value);
    else return undefined;
  }
  return holding;
}

/** Returns the slots of a holding: those that are owned, and those that come or go. */
export function slotsOfHolding(text: string): number[] {
  const { ranges, importingFrom, moves } = parseHolding(text)!;
  return [...slotsIn(bitmapOfRanges([...ranges, ...[...moves.values()].flatMap((move) => move.ranges)])), ...importingFrom.keys()];
}

/** Returns `state` with the marks and migrations of a holding. */
export function withMarksAndMoves(state: ClusterState, { migratingTo, importingFrom, moves }: Holding): ClusterState {
  const known = (marks: Holding['migratingTo']): Holding['migratingTo'] => new Map([...marks].filter(([, id]) => state.nodes.has(id)));
  return { ...state, migratingTo: known(migratingTo), importingFrom: known(importingFrom), moves: new Map([...state.moves, ...moves]) };
}

/** Returns the slots that this node has got, or begun to move key by key, since it had the holding `text`. */
export function slotsNewSince(state: ClusterState, text: string): number[] {
  if (text === printHolding(state)) return [];
  const former = parseHolding(text)!;
  const marked = (['migratingTo', 'importingFrom'] as const).flatMap((marks) => [...state[marks].keys()].filter((slot) => !former[marks].has(slot)));
  return [...slotsIn(withoutSlots(state.owners.slotsOf(state.myId), former.ranges)), ...marked];
}

/** Returns the id of the node that the source of a migration has to talk to: once it has granted the slots, whoever leads the destination's shard. */
export function destinationOf(state: ClusterState, taskId: string, peerId: string): string {
  const shardId = state.moves.get(taskId)?.peerShardId;
  if (!shardId) return peerId;
  // The destination may have left a shard that had no slots.
  const isDissolved = [...state.nodes.values()].every((node) => node.shardId !== shardId && node.shardId !== '');
  return leaderOfShard(state, shardId) ?? (isDissolved ? leaderOf(state, peerId) : peerId);
}

/** Returns the node that has taken the place of a primary, as far as this one knows; else the primary itself. */
function leaderOf(state: ClusterState, id: string): string {
  const { primaryId = '', shardId = '' } = state.nodes.get(id) ?? {};
  const leaderId = leaderOfShard(state, shardId) ?? primaryId;
  return leaderId === '' || leaderId === state.myId ? id : leaderId;
}

function leaderOfShard({ nodes }: ClusterState, shardId: string): string | undefined {
  const primaries = [...nodes.values()].filter((node) => shardId !== '' && node.shardId === shardId && isPrimary(node));
  return primaries.toSorted((one, other) => Number(other.configEpoch - one.configEpoch))[0]?.id;
}

/** Returns `state` with marks that name the present primaries. It is the same object if they do. */
export function withMarksAtLeaders(state: ClusterState): ClusterState {
  const { migratingTo, importingFrom } = state;
  if ([...new Set([...migratingTo.values(), ...importingFrom.values()])].every((id) => leaderOf(state, id) === id)) return state;
  const follow = (marks: typeof migratingTo): typeof migratingTo => new Map([...marks].map(([slot, id]) => [slot, leaderOf(state, id)]));
  return { ...state, migratingTo: follow(migratingTo), importingFrom: follow(importingFrom) };
}
