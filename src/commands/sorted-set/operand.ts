/** The inputs of ZUNION and its likes: sorted sets, sets, whose members all have the score 1, and keys that are not there. */
import { typeOf, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { SetCursor } from '../../keyspace/sets/set-cursor.ts';
import type { Sets } from '../../keyspace/sets/sets.ts';
import { scoreOfElement } from '../../keyspace/sorted-sets/compact-form.ts';
import type { SortedSets } from '../../keyspace/sorted-sets/sorted-sets.ts';
import type { ListpackRows } from '../../structures/listpack-rows.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Call } from '../call/call.ts';
import { operandRows } from '../call/operand-rows.ts';
import { liveLength } from '../call/overdue-fields.ts';

/** A member and its score, which are good until the next one is visited. */
export interface ScoredMember {
  readonly bytes: Uint8Array;
  readonly offset: number;
  readonly length: number;
  readonly score: number;
}

/** Looks at a member. The walk goes on while it returns true. */
type Visit = (member: ScoredMember) => boolean;

export abstract class Operand {
  /** What scores are multiplied by. */
  weight = 1;
  abstract readonly size: number;
  abstract each(visit: Visit): void;
  /** Returns the score of a member, or NaN if the operand does not have it. */
  abstract scoreOf(member: ScoredMember): number;
}

const SET_SCORE = 1;
const LONGEST_INTEGER = 20;
const element = new ListpackValue();
const setCursor = new SetCursor();
const digits: Uint8Array = new Uint8Array(LONGEST_INTEGER);

class AbsentOperand extends Operand {
  override readonly size = 0;

  override each(): void {}

  override scoreOf(): number {
    return Number.NaN;
  }
}

class SortedSetOperand extends Operand {
  override readonly size: number;
  readonly #sortedSets: SortedSets;
  readonly #entry: number;
  readonly #rows: ListpackRows | undefined;

  constructor(sortedSets: SortedSets, entry: number, rows: ListpackRows | undefined) {
    super();
    this.#rows = rows;
    this.#sortedSets = sortedSets;
    this.#entry = entry;
    this.size = sortedSets.length(entry);
  }

  override each(visit: Visit): void {
    const { cursor } = this.#sortedSets;
    for (let on = cursor.moveTo(this.#entry, 0); on; on = cursor.next()) if (!visit(cursor)) return;
  }

  override scoreOf({ bytes, offset, length }: ScoredMember): number {
    if (this.#rows === undefined) return this.#sortedSets.scoreOf(this.#entry, bytes, offset, length);
    element.setBytes(bytes, offset, length);
    const row = this.#rows.find(element);
    if (row < 0) return Number.NaN;
    this.#rows.read(row, 1, element);
    return scoreOfElement(element);
  }
}

class SetOperand extends Operand {
  override readonly size: number;
  readonly #sets: Sets;
  readonly #entry: number;
  readonly #nowMs: number;
  readonly #rows: ListpackRows | undefined;

  constructor(call: Call, keyspace: Keyspace, entry: number, rows: ListpackRows | undefined) {
    super();
    this.#rows = rows;
    this.#sets = keyspace.sets;
    this.#entry = entry;
    this.#nowMs = call.nowMs;
    this.size = liveLength(call, keyspace, entry);
  }

  override each(visit: Visit): void {
    const cursor = setCursor.start(this.#sets, this.#entry, this.#nowMs);
    const shown = { bytes: digits, offset: 0, length: 0, score: SET_SCORE };
    while (cursor.next()) {
      const { member } = cursor;
      shown.bytes = member.isInteger ? digits : member.bytes;
      shown.offset = member.isInteger ? 0 : member.offset;
      shown.length = member.isInteger ? member.writeText(digits, 0) : member.length;
      if (!visit(shown)) return;
    }
  }

  override scoreOf({ bytes, offset, length }: ScoredMember): number {
    element.setBytes(bytes, offset, length);
    const isThere = this.#rows === undefined ? this.#sets.hasLive(this.#entry, element, this.#nowMs) : this.#rows.find(element) >= 0;
    return isThere ? SET_SCORE : Number.NaN;
  }
}

/** Finds the operands that the `count` key arguments from `first` on are. Returns undefined after an error reply. */
export function findOperands(call: Call, first: number, count: number): Operand[] | undefined {
  const operands: Operand[] = [];
  for (let i = first; i < first + count; i++) {
    const operand = findOperand(call, i, i - first);
    if (operand === undefined) {
      call.failType();
      return undefined;
    }
    operands.push(operand);
  }
  return operands;
}

/** Finds the operand that key argument `i` is, the `index`-th. Returns undefined when the key holds another type. */
function findOperand(call: Call, i: number, index: number): Operand | undefined {
  const entry = call.findForRead(i);
  if (entry === 0) return new AbsentOperand();
  const keyspace = call.keyspaceOf(i);
  const { arena, sets, sortedSets } = keyspace;
  const type = typeOf(arena, entry);
  if (type === ValueType.zset) {
    return new SortedSetOperand(sortedSets, entry, sortedSets.isCompact(entry) ? operandRows(index, arena, entry, 2) : undefined);
  }
  if (type !== ValueType.set) return undefined;
  return new SetOperand(call, keyspace, entry, sets.isListpack(entry) ? operandRows(index, arena, entry, 1) : undefined);
}
