/**
 * The immutable answer to the question whose slot this is, with one byte for each slot. A new table is made at every change of
 * the cluster state or of a setting that matters.
 *
 *   bit   7 6 5 | 4    | 3 2      | 1 0
 *         hold  | down | open     | owner
 *
 * A byte of 0 says that the slot is this node's, stable, and that the cluster is up, so the command is served without further
 * questions. Every other value is an input of the decision table (door/slot-decision.ts). A migrating mark counts only while this
 * node owns the slot, and hides an importing mark; a replica has it on the slots of which its primary may lack keys. The door applies holds itself;
 * the decision table does not know them.
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import { clusterHealth } from './health.ts';
import type { ClusterHealth } from './health.ts';
import { rangesInMoves } from './migration/moves.ts';
import type { Range } from './migration/ranges.ts';
import { perObject } from '../base/per-object.ts';
import { exceptSlots, slotsIn } from './slot-bitmap.ts';
import type { SlotOwners } from './slot-owners.ts';
import { myself } from './state.ts';
import type { ClusterState } from './state.ts';

export const SlotOwner = {
  me: 0,
  other: 1,
  nobody: 2,
  /** The primary that this node replicates. */
  myPrimary: 3,
} as const;

export const SlotOpen = {
  no: 0,
  migrating: 1 << 2,
  importing: 2 << 2,
} as const;

export const CLUSTER_DOWN = 1 << 4;

/** What clients have to wait for while a slot is handed over to another node. */
export const SlotHold = {
  /** Writes wait. */
  writes: 1 << 5,
  /** All commands wait, since the other node may own the slot already. */
  all: 1 << 6,
  /** All commands are refused: the state is that of `all`, but has lasted too long to wait. */
  refuse: 1 << 7,
} as const;

export const HOLDS = SlotHold.writes | SlotHold.all | SlotHold.refuse;

/** Whether another shard of the cluster owns a slot, and this node does not import it. */
export function isElsewhere(situation: number): boolean {
  return (situation & ~(HOLDS | CLUSTER_DOWN)) === SlotOwner.other;
}

/** Whether this node owns a slot, or imports it key by key. */
export function isServed(situation: number): boolean {
  return (situation & 3) === SlotOwner.me || (situation & SlotOpen.importing) !== 0;
}

/** The slots that are being handed over, and what clients do meanwhile. */
export interface Handover {
  /** The slots whose writes wait. */
  readonly paused: readonly Range[];
  /** Whether clients still wait for slots that were granted to another node. */
  readonly isPatient: boolean;
}

export const noHandover: Handover = { paused: [], isPatient: false };

export interface SlotTable {
  /** The byte of each slot, as described above. It never changes. */
  readonly situations: Uint8Array;
  readonly state: ClusterState;
  readonly health: ClusterHealth;
}

/** Makes the table. With `isHeld` the cluster is down for clients although it is well (core/serving.ts). Commands for `waiting` slots wait. */
export function buildSlotTable(state: ClusterState, requireFullCoverage: boolean, isHeld = false, handover = noHandover, waiting: readonly number[] = []): SlotTable {
  const found = clusterHealth(state, requireFullCoverage);
  const health = { ...found, up: found.up && !isHeld };
  const down = health.up ? 0 : CLUSTER_DOWN;
  const situations = ownerSituations(state, down).slice();
  for (const slot of openSlots(state)) situations[slot]! |= openness(state, slot);
  mark(situations, handover.paused, SlotHold.writes);
  mark(situations, rangesInMoves(state, 'granted'), handover.isPatient ? SlotHold.all : SlotHold.refuse);
  if (health.up) for (const slot of waiting) situations[slot]! |= SlotHold.all;
  return { situations, state, health };
}

/** Returns the slots that this node serves differently in two states, leaving the cluster's health aside. */
export function changedSlots(former: ClusterState, state: ClusterState): number[] {
  const [before, after] = [buildSlotTable(former, false, true), buildSlotTable(state, false, true)];
  const slots: number[] = [];
  if (Buffer.compare(before.situations, after.situations) === 0) return slots;
  for (let slot = 0; slot < SLOT_COUNT; slot++) {
    if (before.situations[slot] !== after.situations[slot]) slots.push(slot);
  }
  return slots;
}

/** The slots of which a primary has said in its stream that it has all keys. */
export interface WholeSlotsOf {
  readonly primaryId: string;
  readonly slots: Uint8Array;
}

/** Marks the other slots of that primary as migrating, in a table that nobody has seen yet. */
export function markIncomplete({ situations, state }: SlotTable, whole: WholeSlotsOf): void {
  const incomplete = exceptSlots(state.owners.slotsOf(whole.primaryId), whole.slots);
  for (const slot of slotsIn(incomplete)) situations[slot]! |= SlotOpen.migrating;
}

/** Returns what the owners alone say. Most changes of the state leave that as it is, and there may be 16,384 ranges. */
function ownerSituations(state: ClusterState, down: number): Uint8Array {
  const known = situationsOf(state.owners);
  const key = `${down} ${state.myId} ${myself(state).primaryId}`;
  if (!known.has(key)) {
    const situations = new Uint8Array(SLOT_COUNT).fill(down | SlotOwner.nobody);
    for (const { start, end, ownerId } of state.owners.ranges) {
      situations.fill(down | relation(state, ownerId), start, end + 1);
    }
    known.set(key, situations);
  }
  return known.get(key)!;
}

const situationsOf = perObject<SlotOwners, Map<string, Uint8Array>>(() => new Map());

function mark(situations: Uint8Array, ranges: readonly Range[], bits: number): void {
  for (const { start, end } of ranges) for (let slot = start; slot <= end; slot++) situations[slot]! |= bits;
}

function relation(state: ClusterState, ownerId: string): number {
  if (ownerId === state.myId) return SlotOwner.me;
  return ownerId === myself(state).primaryId ? SlotOwner.myPrimary : SlotOwner.other;
}

function openSlots({ migratingTo, importingFrom }: ClusterState): Set<number> {
  return new Set([...migratingTo.keys(), ...importingFrom.keys()]);
}

function openness(state: ClusterState, slot: number): number {
  if (state.migratingTo.has(slot) && state.owners.at(slot) === state.myId) return SlotOpen.migrating;
  return state.importingFrom.has(slot) ? SlotOpen.importing : SlotOpen.no;
}
