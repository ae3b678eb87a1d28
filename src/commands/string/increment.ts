/**
 * INCR, DECR, INCRBY, DECRBY on int64 values, INCRBYFLOAT on long doubles. A new number that fits is written
 * over the old one.
 */
import { FloatSum } from '../../base/float-sum.ts';
import { INT64_MIN, type Int64, subtractInt64 } from '../../base/int64.ts';
import { Int64Words } from '../../base/int64-words.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { StringEncoding, ValueType, valueLength, valueOffset } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { parseInteger, writeInteger } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { replyInt64Words } from '../call/int64-reply.ts';
import { logVerbatim } from '../log-change.ts';
import { encodingOfLength } from '../../keyspace/string-encoding.ts';
import { stringUnder, writeString } from './write-string.ts';
import { shardRow } from './family.ts';

const digits = new Uint8Array(24);
const [large, largeAmount] = [new Int64Words(), new Int64Words()];
const floatSum = new FloatSum();

export const incr = shardRow('incr', {
  arity: 2, flags: ['write', 'denyoom', 'fast'], keys: 'RW access update',
  since: '1.0.0', summary: 'Adds one to the integer value of a key; an absent key counts as 0.', syntax: 'INCR key',
  execute: (call) => add(call, 1, 'INCR'),
});

export const decr = shardRow('decr', {
  arity: 2, flags: ['write', 'denyoom', 'fast'], keys: 'RW access update',
  since: '1.0.0', summary: 'Takes one from the integer value of a key; an absent key counts as 0.', syntax: 'DECR key',
  execute: (call) => add(call, -1, 'DECR'),
});

export const incrby = shardRow('incrby', {
  arity: 3, flags: ['write', 'denyoom', 'fast'], keys: 'RW access update',
  since: '1.0.0', summary: 'Adds a number to the integer value of a key; an absent key counts as 0.', syntax: 'INCRBY key increment',
  execute(call) {
    const amount = integerArgument(call, 2);
    if (amount === undefined) call.fail(errors.notInteger);
    else add(call, amount, 'INCRBY');
  },
});

export const decrby = shardRow('decrby', {
  arity: 3, flags: ['write', 'denyoom', 'fast'], keys: 'RW access update',
  since: '1.0.0', summary: 'Takes a number from the integer value of a key; an absent key counts as 0.', syntax: 'DECRBY key decrement',
  execute(call) {
    const amount = integerArgument(call, 2);
    if (amount === undefined) call.fail(errors.notInteger);
    else if (amount === INT64_MIN) call.fail(errors.decrementOverflow);
    else add(call, subtractInt64(0, amount)!, 'DECRBY');
  },
});

export const incrbyfloat = shardRow('incrbyfloat', {
  arity: 3, flags: ['write', 'denyoom', 'fast'], keys: 'RW access update',
  since: '2.6.0', summary: 'Adds a floating point number to the value of a key; an absent key counts as 0.',
  syntax: 'INCRBYFLOAT key increment', argumentTypes: { increment: 'double' },
  execute: addFloat,
});

/** Returns argument `i`, or undefined if it is no int64. */
function integerArgument(call: Call, i: number): Int64 | undefined {
  const amount = call.int(i);
  if (Number.isNaN(amount)) return undefined;
  return Number.isFinite(amount) ? amount : call.int64(i);
}

/** Adds to the integer under the key. `name` is that of the command, which is its own effect. */
function add(call: Call, amount: Int64, name: string): void {
  const keyspace = call.keyspaceOf(1);
  const entry = call.findForWrite(1);
  if (entry !== 0 && !call.hasType(keyspace, entry, ValueType.string)) return;
  const { arena } = keyspace;
  const value = entry === 0 ? 0 : parseInteger(arena.u8, valueOffset(arena, entry), valueLength(arena, entry));
  if (Number.isNaN(value)) return call.fail(errors.notInteger);
  const sum = typeof amount === 'number' ? value + amount : Number.NaN;
  if (!Number.isSafeInteger(sum)) return addLarge(call, keyspace, entry, amount, name);
  store(call, keyspace, entry, writeInteger(digits, 0, sum));
  logVerbatim(call, name, KeyEvent.incrby);
  call.reply.integer(sum);
}

/** Adds in 64 bits what a number may not hold exactly. */
function addLarge(call: Call, keyspace: Keyspace, entry: number, amount: Int64, name: string): void {
  const { arena } = keyspace;
  if (entry === 0) large.setInteger(0);
  else large.setText(arena.u8, valueOffset(arena, entry), valueLength(arena, entry));
  largeAmount.setInt64(amount);
  if (!large.add(largeAmount)) return call.fail(errors.overflow);
  store(call, keyspace, entry, large.writeText(digits, 0));
  logVerbatim(call, name, KeyEvent.incrby);
  replyInt64Words(call.reply, large);
}

/** Stores the first `length` of `digits` under the key. */
function store(call: Call, keyspace: Keyspace, entry: number, length: number): void {
  const stored = keyspace.strings.put(stringUnder(call, 1, entry).of(digits, 0, length, StringEncoding.int, 'keep'));
  if (entry === 0) call.touch(keyspace, stored);
}

function addFloat(call: Call): void {
  const keyspace = call.keyspaceOf(1);
  const entry = call.findForWrite(1);
  if (entry !== 0 && !call.hasType(keyspace, entry, ValueType.string)) return;
  const { arena } = keyspace;
  if (!floatSum.begin(call.bytes, call.offset(2), call.length(2))) return call.fail(errors.notFloat);
  if (entry !== 0 && !floatSum.addText(arena.u8, valueOffset(arena, entry), valueLength(arena, entry))) {
    return call.fail(errors.notFloat);
  }
  if (!floatSum.isFinite) return call.fail(errors.nanOrInfinity);
  const length = floatSum.print();
  const { text } = floatSum;
  const string = stringUnder(call, 1, entry).of(text, 0, length, encodingOfLength(length), 'keep');
  writeString(call, 1, string, KeyEvent.incrbyfloat);
  call.reply.bulk(text, 0, length);
}
