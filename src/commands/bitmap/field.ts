/**
 * BITFIELD and BITFIELD_RO: integers of any width at any bit of a string. All arguments are read before
 * anything is done, into steps that are used again by the next command.
 */
import { Int64Words } from '../../base/int64-words.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType, valueLength, valueOffset } from '../../keyspace/entry.ts';
import { parseInteger } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import { addToField, convertToField, readField, saturate, writeField } from '../../structures/bit-field.ts';
import { logVerbatim } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { WordChoice } from '../call/word-choice.ts';
import { replyInt64Words } from '../call/int64-reply.ts';
import { growString } from '../string/grow-string.ts';
import { elementsOfGrowth } from '../call/weights.ts';
import { fieldsEnd, readBitPosition } from './bit-position.ts';
import { shardRow } from './family.ts';

type Overflow = 'wrap' | 'sat' | 'fail';

class FieldStep {
  action: 'get' | 'set' | 'incrby' = 'get';
  isSigned = false;
  bits = 0;
  position = 0;
  overflow: Overflow = 'wrap';
  /** The number to set or to add. */
  readonly operand = new Int64Words();
}

const overflows = new WordChoice('wrap', 'sat', 'fail');
const [signedSign, unsignedSign] = [0x69, 0x75];

/** The steps of a call. They are used again by the next one. */
class FieldSteps {
  count = 0;
  /** How the steps that are still to be read deal with results out of range. */
  overflow: Overflow = 'wrap';
  readonly #steps: FieldStep[] = [];

  at(i: number): FieldStep {
    return this.#steps[i]!;
  }

  next(): FieldStep {
    if (this.count === this.#steps.length) this.#steps.push(new FieldStep());
    return this.at(this.count++);
  }

  /** Reads all arguments behind the key; false after an error reply. */
  read(call: Call): boolean {
    this.count = 0;
    this.overflow = 'wrap';
    return options.read(call, 2, this);
  }

  /** Returns how long the string must be for the steps to write into it; 0 if they only read. */
  bytesWritten(): number {
    let bytes = 0;
    for (let i = 0; i < this.count; i++) {
      const { action, position, bits } = this.at(i);
      if (action !== 'get') bytes = Math.max(bytes, Math.floor((position + bits - 1) / 8) + 1);
    }
    return bytes;
  }
}

const options = new CommandOptions<FieldSteps>()
  .on('get', 2, (steps, call, i) => takeStep(steps.next(), call, i, 'get', steps.overflow))
  .on('set', 3, (steps, call, i) => takeStep(steps.next(), call, i, 'set', steps.overflow))
  .on('incrby', 3, (steps, call, i) => takeStep(steps.next(), call, i, 'incrby', steps.overflow))
  .on('overflow', 1, (steps, call, i) => {
    const overflow = overflows.at(call, i);
    if (overflow === undefined) call.fail(errors.bitfieldOverflow);
    else steps.overflow = overflow;
  });
const inHand = new FieldSteps();
const old = new Int64Words();
const result = new Int64Words();

export const bitfield = shardRow('bitfield', {
  arity: -2, flags: ['write', 'denyoom'], keys: 'RW access update variable_flags',
  weigh: (call) => elementsOfGrowth(call, fieldsEnd(call)),
  keyUses: [{ options: ['set', 'incrby'], flags: ['RW', 'access', 'update'] }, { flags: ['RO', 'access'] }],
  since: '3.2.0', summary: 'Reads, sets and counts with integers of any width within a string value.',
  syntax: 'BITFIELD key [GET encoding offset | [OVERFLOW WRAP | SAT | FAIL] <SET encoding offset value | INCRBY encoding offset increment> ' +
    '[GET encoding offset [OVERFLOW WRAP | SAT | FAIL] <SET encoding offset value | INCRBY encoding offset increment> ...]]',
  complexity: 'O(1) for each subcommand specified',
  movesValue: true,
  execute(call) {
    if (!inHand.read(call)) return;
    const bytes = inHand.bytesWritten();
    if (bytes === 0) readAll(call, inHand);
    else writeAll(call, inHand, bytes);
  },
});

export const bitfieldRo = shardRow('bitfield_ro', {
  arity: -2, flags: ['readonly', 'fast'], keys: 'RO access',
  since: '6.0.0', summary: 'Reads integers of any width within a string value.',
  syntax: 'BITFIELD_RO key [GET encoding offset [GET encoding offset ...]]', complexity: 'O(1) for each subcommand specified',
  execute(call) {
    if (!inHand.read(call)) return;
    if (inHand.bytesWritten() === 0) readAll(call, inHand);
    else call.fail(errors.bitfieldReadOnly);
  },
});

/** Takes a step from argument `i` on: its type, its offset, and the operand if it writes. */
function takeStep(step: FieldStep, call: Call, i: number, action: FieldStep['action'], overflow: Overflow): void {
  step.action = action;
  step.overflow = overflow;
  if (!readType(call, i, step)) return call.fail(errors.bitfieldType);
  step.position = readBitPosition(call, i + 1, step.bits);
  if (call.failed || action === 'get') return;
  if (!step.operand.setText(call.bytes, call.offset(i + 2), call.length(i + 2))) call.fail(errors.notInteger);
}

/** Reads a type from argument `i`: the letter `i` or `u`, and a number of bits. */
function readType(call: Call, i: number, step: FieldStep): boolean {
  const offset = call.offset(i);
  const length = call.length(i);
  if (length < 2) return false;
  const sign = call.bytes[offset];
  step.isSigned = sign === signedSign;
  step.bits = parseInteger(call.bytes, offset + 1, length - 1);
  return (step.isSigned || sign === unsignedSign) && step.bits >= 1 && step.bits <= (step.isSigned ? 64 : 63);
}

function readAll(call: Call, steps: FieldSteps): void {
  const entry = call.findForRead(1);
  const keyspace = call.keyspaceOf(1);
  if (entry !== 0 && !call.hasType(keyspace, entry, ValueType.string)) return;
  const { arena } = keyspace;
  const start = entry === 0 ? 0 : valueOffset(arena, entry);
  const bytes = entry === 0 ? 0 : valueLength(arena, entry);
  call.reply.array(steps.count);
  for (let i = 0; i < steps.count; i++) {
    readField(arena.u8, start, bytes, steps.at(i), result);
    replyInt64Words(call.reply, result);
  }
}

function writeAll(call: Call, steps: FieldSteps, bytesNeeded: number): void {
  const entry = call.findForWrite(1);
  const keyspace = call.keyspaceOf(1);
  if (entry !== 0 && !call.hasType(keyspace, entry, ValueType.string)) return;
  const { arena } = keyspace;
  const oldBytes = entry === 0 ? 0 : valueLength(arena, entry);
  const bytes = Math.max(oldBytes, bytesNeeded);
  const start = valueOffset(arena, growString(call, 1, entry, bytes));
  let isChanged = bytes > oldBytes;
  call.reply.array(steps.count);
  for (let i = 0; i < steps.count; i++) {
    if (perform(call, arena.u8, start, bytes, steps.at(i))) isChanged = true;
  }
  if (isChanged) {
    call.changes++;
    logVerbatim(call, 'BITFIELD', KeyEvent.setbit);
  }
}

/** Carries out one step on the string of `bytes` bytes at `start`, and answers. True if the string has changed. */
function perform(call: Call, u8: Uint8Array, start: number, bytes: number, step: FieldStep): boolean {
  readField(u8, start, bytes, step, old);
  if (step.action === 'get') {
    replyInt64Words(call.reply, old);
    return false;
  }
  const direction = compute(step);
  if (direction !== 0 && step.overflow === 'fail') {
    call.reply.nil();
    return false;
  }
  if (direction !== 0 && step.overflow === 'sat') saturate(step, direction, result);
  writeField(u8, start, step, result);
  replyInt64Words(call.reply, step.action === 'set' ? old : result);
  return result.hi !== old.hi || result.lo !== old.lo;
}

/** Makes the field's new value, wrapped around; says on which side of its range it was. */
function compute(step: FieldStep): -1 | 0 | 1 {
  if (step.action === 'incrby') return addToField(old, step.operand, step, result);
  result.setWords(step.operand.hi, step.operand.lo);
  return convertToField(result, step);
}
