/** HINCRBY on int64 values, HINCRBYFLOAT on long doubles. A field that is counted keeps its expiry. */
import { FloatSum } from '../../base/float-sum.ts';
import { addInt64, type Int64 } from '../../base/int64.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { NewField } from '../../keyspace/hashes/new-field.ts';
import { parseInteger, parseInteger64, writeInteger } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { elementText } from '../call/element.ts';
import { beginEffect, noteChange } from '../log-change.ts';
import { hasField } from './field.ts';
import { beginChange, findHashForWrite, finishChange, takeBack } from './key.ts';
import { logFieldExpiry, logIncrement, tellPairs } from './log-fields.ts';
import { shardRow } from './family.ts';

const digits = Buffer.alloc(24);
const counted = new NewField();
const floatSum = new FloatSum();

export const hincrby = shardRow('hincrby', {
  arity: 4, flags: ['write', 'denyoom', 'fast'], keys: 'RW access update',
  since: '2.0.0', summary: 'Adds a number to the integer value of a field; an absent field counts as 0.',
  syntax: 'HINCRBY key field increment',
  execute(call) {
    const amount = integerArgument(call, 3);
    if (amount === undefined) return call.fail(errors.notInteger);
    const entry = findHashForWrite(call);
    if (entry !== wrongTypeEntry) add(call, entry, amount);
  },
});

export const hincrbyfloat = shardRow('hincrbyfloat', {
  arity: 4, flags: ['write', 'denyoom', 'fast'], keys: 'RW access update',
  since: '2.6.0', summary: 'Adds a floating point number to the value of a field; an absent field counts as 0.',
  syntax: 'HINCRBYFLOAT key field increment', argumentTypes: { increment: 'double' },
  execute(call) {
    if (!floatSum.begin(call.bytes, call.offset(3), call.length(3))) return call.fail(errors.notFloat);
    if (!floatSum.isFinite) return call.fail(errors.infiniteIncrement);
    const entry = findHashForWrite(call);
    if (entry === wrongTypeEntry) return;
    if (hasField(call, entry, 2) && !addStoredFloat(call)) return call.fail(errors.hashValueNotFloat);
    if (!floatSum.isFinite) return call.fail(errors.nanOrInfinity);
    storeFloat(call, entry);
  },
});

/** Argument `i`, or undefined if it is no int64. */
function integerArgument(call: Call, i: number): Int64 | undefined {
  const amount = call.int(i);
  if (Number.isNaN(amount)) return undefined;
  return Number.isFinite(amount) ? amount : call.int64(i);
}

function add(call: Call, entry: number, amount: Int64): void {
  const value = hasField(call, entry, 2) ? readInteger(call) : 0;
  if (value === undefined) return call.fail(errors.hashValueNotInteger);
  const sum = typeof value === 'number' && typeof amount === 'number' ? value + amount : Number.NaN;
  if (!Number.isSafeInteger(sum)) return addLarge(call, entry, value, amount);
  store(call, entry, digits, writeInteger(digits, 0, sum));
  logIncrement(call);
  call.reply.integer(sum);
}

/** Adds in 64 bits what a number may not hold exactly. */
function addLarge(call: Call, entry: number, value: Int64, amount: Int64): void {
  const sum = addInt64(value, amount);
  if (sum === undefined) return call.fail(errors.overflow);
  store(call, entry, digits, digits.write(sum.toString(), 'latin1'));
  logIncrement(call);
  call.reply.integer64(BigInt(sum));
}

/** The value that was read last, or undefined if it is no int64. */
function readInteger(call: Call): Int64 | undefined {
  const { value } = call.keyspaceOf(1).hashes;
  if (value.isInteger) return value.toInt64();
  const { bytes, offset, length } = value;
  const integer = parseInteger(bytes, offset, length);
  if (Number.isNaN(integer)) return undefined;
  return Number.isFinite(integer) ? integer : parseInteger64(bytes, offset, length);
}

function addStoredFloat(call: Call): boolean {
  const { bytes, offset, length } = elementText(call.keyspaceOf(1).hashes.value);
  return floatSum.addText(bytes, offset, length);
}

/** Sets the field of the hash `found`, or of a new one for 0, to the first `length` of `text`. Returns the hash. */
function store(call: Call, found: number, text: Uint8Array, length: number): number {
  const entry = beginChange(call, found);
  try {
    call.keyspaceOf(1).hashes.set(entry, counted.named(call.bytes, call.offset(2), call.length(2)).of(text, 0, length, true));
  } catch (error) {
    takeBack(call, found, entry);
    throw error;
  }
  finishChange(call, found, entry);
  call.changes++;
  return entry;
}

/** Stores a sum and leaves it as the effect: other versions may add otherwise. */
function storeFloat(call: Call, found: number): void {
  const length = floatSum.print();
  const { text } = floatSum;
  const entry = store(call, found, text, length);
  const { effects } = call;
  if (effects.enabled) {
    effects.beginTransaction();
    noteChange(call, 1, KeyEvent.hincrbyfloat);
    tellPairs(call, 2, 3);
    beginEffect(call, 1, 'HSET', 3);
    effects.bytes(call.bytes, call.offset(2), call.length(2));
    effects.bytes(text, 0, length);
    logFieldExpiry(call, entry, 2);
    effects.endTransaction();
  }
  call.reply.bulk(text, 0, length);
}
