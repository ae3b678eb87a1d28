/**
 * Intersections, unions and differences of the sets of several keys, which may lie on several shards.
 * A key that is not there is an empty set. What is found is visited member by member; a visitor that
 * answers false has seen enough.
 */
import { ValueType } from '../../keyspace/entry.ts';
import { SetCursor } from '../../keyspace/sets/set-cursor.ts';
import type { Sets } from '../../keyspace/sets/sets.ts';
import type { ListpackRows } from '../../structures/listpack-rows.ts';
import type { ListpackValue } from '../../structures/listpack-value.ts';
import { bySize } from '../call/by-size.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { operandRows } from '../call/operand-rows.ts';
import { liveLength } from '../call/overdue-fields.ts';

export interface Operand {
  readonly sets: Sets;
  /** The set's entry, or 0 for a key that is not there. */
  readonly entry: number;
  readonly size: number;
  /** Finds the members of a listpack. */
  readonly rows: ListpackRows | undefined;
  /** Members whose time is over by then do not count. */
  readonly nowMs: number;
}

/** Looks at a member, which is good until the next one is visited. Returns false when it has seen enough. */
type Visit = (member: ListpackValue) => boolean;

const cursor = new SetCursor();

/** Finds the sets of the key arguments from `first` to before `end`. Returns undefined after WRONGTYPE. */
export function readOperands(call: Call, first: number, end: number): Operand[] | undefined {
  const operands: Operand[] = [];
  for (let i = first; i < end; i++) {
    const entry = findCollection(call, i, ValueType.set);
    if (entry === wrongTypeEntry) return undefined;
    const keyspace = call.keyspaceOf(i);
    const { arena, sets } = keyspace;
    const rows = entry !== 0 && sets.isListpack(entry) ? operandRows(i - first, arena, entry, 1) : undefined;
    operands.push({ sets, entry, size: liveLength(call, keyspace, entry), rows, nowMs: call.nowMs });
  }
  return operands;
}

/** Visits what all sets have, in the order of the smallest. */
export function eachCommon(operands: readonly Operand[], visit: Visit): void {
  const smallestFirst = bySize(operands, 1);
  each(smallestFirst[0]!, (member) => !isInOthers(smallestFirst, member) || visit(member));
}

/** Visits what any of the sets has, each member once. The larger sets come first: they are most likely to have a member, too. */
export function eachOfAny(operands: readonly Operand[], visit: Visit): void {
  eachInTurn(bySize(operands, -1), visit);
}

/** The same, with the sets in their order. */
export function eachInTurn(operands: readonly Operand[], visit: Visit): void {
  for (let i = 0; i < operands.length; i++) {
    if (!each(operands[i]!, i === 0 ? visit : (member) => isInAny(operands, i, member) || visit(member))) return;
  }
}

/** Visits what the first set has and no other. */
export function eachOnlyInFirst(operands: readonly Operand[], visit: Visit): void {
  const others = bySize(operands.slice(1), -1);
  each(operands[0]!, (member) => isInAny(others, others.length, member) || visit(member));
}

/** Visits the members of one set; false if the visitor has seen enough. */
export function each({ sets, entry, nowMs }: Operand, visit: Visit): boolean {
  if (entry === 0) return true;
  for (cursor.start(sets, entry, nowMs); cursor.next();) if (!visit(cursor.member)) return false;
  return true;
}

/** Whether it takes fewer steps to look up the first set's members in the others than to go through all of them, as Redis reckons. */
export function isFirstSmall(operands: readonly Operand[]): boolean {
  let lookUps = 0;
  let steps = 0;
  for (const { entry, size } of operands) {
    if (entry !== 0) lookUps += operands[0]!.size;
    steps += size;
  }
  return Math.floor(lookUps / 2) <= steps;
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

/** Whether any of the first `count` sets has a member. */
function isInAny(operands: readonly Operand[], count: number, member: ListpackValue): boolean {
  for (let i = 0; i < count; i++) if (has(operands[i]!, member)) return true;
  return false;
}
