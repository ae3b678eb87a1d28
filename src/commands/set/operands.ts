/**
 * Intersections, unions and differences of the sets of several keys, which may lie on several shards.
 * A key that is not there is an empty set. What is found is walked through member by member.
 */
import { ValueType } from '../../keyspace/entry.ts';
import { SetCursor } from '../../keyspace/sets/set-cursor.ts';
import type { Sets } from '../../keyspace/sets/sets.ts';
import type { ListpackRows } from '../../structures/listpack-rows.ts';
import type { ListpackValue } from '../../structures/listpack-value.ts';
import { holdAllValues } from '../../keyspace/lending.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { KeptInputs, sortBySize, totalSize } from '../call/inputs.ts';
import { operandRows } from '../call/operand-rows.ts';
import { liveLength } from '../call/overdue-fields.ts';

export class Operand {
  sets!: Sets;
  /** The set's entry, or 0 for a key that is not there. */
  entry = 0;
  size = 0;
  /** Finds the members of a listpack. */
  rows: ListpackRows | undefined = undefined;
  /** Members whose time is over by then do not count. */
  nowMs = 0;
}

/** Goes through the members of a result. One walk is under way at a time. */
export interface Walk {
  /** May put the operands in another order. */
  begin(operands: Operand[]): void;
  /** Returns the next member, which is good until the next call, or undefined at the end. */
  next(operands: readonly Operand[]): ListpackValue | undefined;
}

const kept = new KeptInputs(() => new Operand());
const cursor = new SetCursor();
/** The index of the operand that a union has come to. */
const union = { at: 0 };
/** The operands of a difference from this index on are empty. */
const difference = { end: 0 };

/** Finds the sets of the key arguments from `first` to before `end`. Returns undefined after WRONGTYPE. */
export function readOperands(call: Call, first: number, end: number): Operand[] | undefined {
  const operands = kept.take(end - first);
  holdAllValues();
  for (let i = first; i < end; i++) {
    const entry = findCollection(call, i, ValueType.set);
    if (entry === wrongTypeEntry) return undefined;
    const keyspace = call.keyspaceOf(i);
    const { arena, sets } = keyspace;
    const operand = operands[i - first]!;
    operand.sets = sets;
    operand.entry = entry;
    operand.size = liveLength(call, keyspace, entry);
    operand.rows = entry !== 0 && sets.isListpack(entry) ? operandRows(i - first, arena, entry, 1) : undefined;
    operand.nowMs = call.nowMs;
  }
  return operands;
}

/** What all sets have, in the order of the smallest. */
export const common: Walk = {
  begin(operands) {
    sortBySize(operands, 0, 1);
    beginMembers(operands[0]!);
  },
  next(operands) {
    let member = nextMember(operands[0]!);
    while (member !== undefined && !isInOthers(operands, member)) member = nextMember(operands[0]!);
    return member;
  },
};

/** What any of the sets has, each member once, with the sets in their order. */
export const inTurn: Walk = {
  begin(operands) {
    union.at = 0;
    beginMembers(operands[0]!);
  },
  next(operands) {
    for (;;) {
      const member = nextMember(operands[union.at]!);
      if (member !== undefined && !isInAny(operands, 0, union.at, member)) return member;
      if (member !== undefined) continue;
      if (union.at === operands.length - 1) return undefined;
      beginMembers(operands[++union.at]!);
    }
  },
};

/** The same with the larger sets first: they are most likely to have a member, too. */
export const ofAny: Walk = {
  begin(operands) {
    sortBySize(operands, 0, -1);
    inTurn.begin(operands);
  },
  next: inTurn.next,
};

/** What the first set has and no other. */
export const onlyInFirst: Walk = {
  begin(operands) {
    sortBySize(operands, 1, -1);
    difference.end = operands.length;
    while (difference.end > 1 && operands[difference.end - 1]!.size === 0) difference.end--;
    beginMembers(operands[0]!);
  },
  next(operands) {
    let member = nextMember(operands[0]!);
    while (member !== undefined && isInAny(operands, 1, difference.end, member)) member = nextMember(operands[0]!);
    return member;
  },
};

/** Begins a walk through the members of one set. */
export function beginMembers({ sets, entry, nowMs }: Operand): void {
  if (entry !== 0) cursor.start(sets, entry, nowMs);
}

export function nextMember({ entry }: Operand): ListpackValue | undefined {
  return entry !== 0 && cursor.next() ? cursor.member : undefined;
}

/** Whether it takes fewer steps to look up the first set's members in the others than to go through all of them, as Redis reckons. */
export function isFirstSmall(operands: readonly Operand[]): boolean {
  let lookUps = 0;
  for (const { entry } of operands) if (entry !== 0) lookUps += operands[0]!.size;
  return Math.floor(lookUps / 2) <= totalSize(operands);
}

function has({ sets, entry, rows, nowMs }: Operand, member: ListpackValue): boolean {
  if (rows !== undefined) return rows.find(member) >= 0;
  return entry !== 0 && sets.hasLive(entry, member, nowMs);
}

/** Whether all sets but the first have a member. */
function isInOthers(operands: readonly Operand[], member: ListpackValue): boolean {
  for (let i = 1; i < operands.length; i++) if (!has(operands[i]!, member)) return false;
  return true;
}

/** Whether any of the sets from `first` to before `end` has a member. */
function isInAny(operands: readonly Operand[], first: number, end: number, member: ListpackValue): boolean {
  for (let i = first; i < end; i++) if (has(operands[i]!, member)) return true;
  return false;
}
