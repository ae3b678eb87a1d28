/** The inputs of ZUNION and its likes: sorted sets, sets, whose members all have the score 1, and keys that are not there. */
import type { Float } from '../../base/float.ts';
import { typeOf, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { holdAllValues } from '../../keyspace/lending.ts';
import { SetCursor } from '../../keyspace/sets/set-cursor.ts';
import { scoreOfElement } from '../../keyspace/sorted-sets/compact-form.ts';
import type { ListpackRows } from '../../structures/listpack-rows.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Call } from '../call/call.ts';
import { KeptInputs } from '../call/inputs.ts';
import { operandRows } from '../call/operand-rows.ts';
import { liveLength } from '../call/overdue-fields.ts';

/** A member and its score, which are good until the next one is visited. */
export interface ScoredMember {
  readonly bytes: Uint8Array;
  readonly offset: number;
  readonly length: number;
  readonly score: number;
}

const SET_SCORE = 1;
const LONGEST_INTEGER = 20;
const element = new ListpackValue();
const setCursor = new SetCursor();
const digits: Uint8Array = new Uint8Array(LONGEST_INTEGER);
/** The member that `setCursor` is on. */
const shown = { bytes: digits, offset: 0, length: 0, score: SET_SCORE };

export class Operand {
  /** What scores are multiplied by. */
  weight: Float = 1;
  size = 0;
  #keyspace!: Keyspace;
  #entry = 0;
  #isSet = false;
  #nowMs = 0;
  /** Finds the members of a listpack. */
  #rows: ListpackRows | undefined = undefined;

  /** Becomes key argument `i`, the `index`-th operand. Returns false if the key holds another type. */
  open(call: Call, i: number, index: number): boolean {
    const entry = (this.#entry = call.findForRead(i));
    const keyspace = (this.#keyspace = call.keyspaceOf(i));
    const { arena, sets, sortedSets } = keyspace;
    const type = entry === 0 ? ValueType.zset : typeOf(arena, entry);
    const isSet = (this.#isSet = type === ValueType.set);
    if (!isSet && type !== ValueType.zset) return false;
    const isListpack = entry !== 0 && (isSet ? sets.isListpack(entry) : sortedSets.isCompact(entry));
    this.#rows = isListpack ? operandRows(index, arena, entry, isSet ? 1 : 2) : undefined;
    this.#nowMs = call.nowMs;
    this.weight = 1;
    this.size = liveLength(call, keyspace, entry);
    return true;
  }

  /** Begins a walk through the members, of which one is under way at a time. Returns undefined if there are none. */
  first(): ScoredMember | undefined {
    if (this.#entry === 0) return undefined;
    const { sets, sortedSets } = this.#keyspace;
    if (!this.#isSet) return sortedSets.cursor.moveTo(this.#entry, 0) ? sortedSets.cursor : undefined;
    setCursor.start(sets, this.#entry, this.#nowMs);
    return nextOfSet();
  }

  next(): ScoredMember | undefined {
    if (this.#isSet) return nextOfSet();
    const { cursor } = this.#keyspace.sortedSets;
    return cursor.next() ? cursor : undefined;
  }

  /** Returns the score of a member, or NaN if the operand does not have it. */
  scoreOf({ bytes, offset, length }: ScoredMember): number {
    if (this.#entry === 0) return Number.NaN;
    const rows = this.#rows;
    const { sets, sortedSets } = this.#keyspace;
    if (rows === undefined && !this.#isSet) return sortedSets.scoreOf(this.#entry, bytes, offset, length);
    element.setBytes(bytes, offset, length);
    if (rows === undefined) return sets.hasLive(this.#entry, element, this.#nowMs) ? SET_SCORE : Number.NaN;
    const row = rows.find(element);
    if (row < 0) return Number.NaN;
    if (this.#isSet) return SET_SCORE;
    rows.read(row, 1, element);
    return scoreOfElement(element);
  }
}

const kept = new KeptInputs(() => new Operand());

/** Finds the operands that the `count` key arguments from `first` on are. Returns undefined after an error reply. */
export function findOperands(call: Call, first: number, count: number): Operand[] | undefined {
  const operands = kept.take(count);
  holdAllValues();
  for (let i = 0; i < count; i++) {
    if (operands[i]!.open(call, first + i, i)) continue;
    call.failType();
    return undefined;
  }
  return operands;
}

function nextOfSet(): ScoredMember | undefined {
  if (!setCursor.next()) return undefined;
  const { member } = setCursor;
  shown.bytes = member.isInteger ? digits : member.bytes;
  shown.offset = member.isInteger ? 0 : member.offset;
  shown.length = member.isInteger ? member.writeText(digits, 0) : member.length;
  return shown;
}
