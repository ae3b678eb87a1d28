/**
 * INCREX: a counter with bounds and an expiry in one step. A result out of bounds leaves everything
 * as it is, or with SATURATE becomes the bound. The reply is the value and the increment that was
 * applied. The effect is the SET of the result, or the DEL of a key whose new time has passed.
 */
import type { Int64 } from '../../base/int64.ts';
import { QuickFloat } from '../../base/quick-float.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import {
  type NextExpiry, expiryFlag, isCold, StringEncoding, typeOf, ValueType, valueLength, valueOffset,
} from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { encodingOfLength } from '../../keyspace/string-encoding.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { logDelete } from '../log-change.ts';
import { type CommandOption, CommandOptions } from '../call/options.ts';
import { int64Kind, longDoubleKind, type NumberKind, replyDecimal, textBytesMax } from './bounded-number.ts';
import { ExpiryOptions } from './expiry-options.ts';
import { stringUnder, writeString } from './write-string.ts';
import { shardRow } from './family.ts';

const options = new CommandOptions({ repeatable: false });
const amount = options.group();
const byInt = options.valued('byint', amount);
const byFloat = options.valued('byfloat', amount);
const saturate = options.flag('saturate');
const lowerBound = options.valued('lbound');
const upperBound = options.valued('ubound');
const lifetime = options.group();
const expiry = new ExpiryOptions(options, lifetime);
const persist = options.flag('persist', lifetime);
const onlyWithoutExpiry = options.flag('enx');
const text = new Uint8Array(textBytesMax);
const zeroText = Uint8Array.of(0x30);
const [total, other] = [new QuickFloat(), new QuickFloat()];

/** What is asked for, once its arguments make sense. */
interface Request<T> {
  readonly kind: NumberKind<T>;
  increment: T;
  lower: T;
  upper: T;
  atMs: Int64 | undefined;
}

const [intRequest, floatRequest] = [requestOf(int64Kind), requestOf(longDoubleKind)];

export const increx = shardRow('increx', {
  arity: -2, flags: ['write', 'denyoom', 'fast'], keys: 'RW access update',
  since: '8.8.0', summary: 'Adds to the number at a key within bounds and sets its expiry; an absent key counts as 0.',
  syntax: 'INCREX key [BYFLOAT float | BYINT integer] [SATURATE] [LBOUND lowerbound] [UBOUND upperbound] ' +
    '[EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | PERSIST] [ENX]',
  execute(call) {
    if (!options.read(call, 2)) return;
    if (onlyWithoutExpiry.at !== 0 && persist.at !== 0) call.fail(errors.syntax);
    else if (onlyWithoutExpiry.at !== 0 && !expiry.isGiven) call.fail(errors.enxNeedsExpiry);
    else if (byFloat.at === 0) count(call, intRequest, byInt);
    else if (!countsQuickly(call)) count(call, floatRequest, byFloat);
  },
});

function requestOf<T>(kind: NumberKind<T>): Request<T> {
  return { kind, increment: kind.one, lower: kind.least, upper: kind.greatest, atMs: undefined };
}

function count<T>(call: Call, request: Request<T>, by: CommandOption): void {
  if (readRequest(call, request, by) === undefined) return;
  const { kind } = request;
  const keyspace = call.keyspaceOf(1);
  const entry = call.findForWrite(1);
  if (entry !== 0 && !call.hasType(keyspace, entry, ValueType.string)) return;
  const { arena } = keyspace;
  const value = entry === 0 ? kind.zero : kind.parse(arena.u8, valueOffset(arena, entry), valueLength(arena, entry));
  if (value === undefined) return call.fail(kind.errors.value);
  if (!kind.isInRange(value)) return call.fail(kind.errors.valueRange);
  const result = resultOf(request, value);
  if (result === undefined) return replyPair(call, kind, value, kind.zero);
  const applied = kind.subtract(result, value);
  if (!kind.isInRange(applied)) return call.fail(kind.errors.appliedRange);
  const length = kind.write(text, result);
  apply(call, keyspace, entry, request.atMs, length);
  replyPair(call, kind, result, applied);
}

/**
 * Does the same for plain decimals and a result within the bounds, without bigints. Returns false, with no reply and no
 * change, for all others.
 */
function countsQuickly(call: Call): boolean {
  const keyspace = call.keyspaceOf(1);
  if (!readsQuickly(call, byFloat, total) || !readsValue(call, keyspace, other) || !total.add(other)) return false;
  other.negate();
  if (!other.add(total)) return false;
  const length = total.write(text, 0);
  const end = length < 0 ? -1 : other.write(text, length);
  if (end < 0) return false;
  if (lowerBound.at !== 0 && (!readsQuickly(call, lowerBound, other) || total.isBelow(other))) return false;
  if (upperBound.at !== 0 && (!readsQuickly(call, upperBound, other) || other.isBelow(total))) return false;
  const atMs = expiry.isGiven ? expiry.read(call, 'increx') : undefined;
  if (call.failed) return true;
  apply(call, keyspace, call.findForWrite(1), atMs, length);
  call.reply.array(2);
  replyDecimal(call.reply, text, 0, length);
  replyDecimal(call.reply, text, length, end - length);
  return true;
}

function readsValue(call: Call, keyspace: Keyspace, into: QuickFloat): boolean {
  const { arena } = keyspace;
  const entry = call.findToWeigh(1);
  if (entry === 0) return into.read(zeroText, 0, zeroText.length);
  if (isCold(arena, entry) || typeOf(arena, entry) !== ValueType.string) return false;
  if (call.isExpired(keyspace, entry)) return false;
  return into.read(arena.u8, valueOffset(arena, entry), valueLength(arena, entry));
}

function readsQuickly(call: Call, { at }: CommandOption, into: QuickFloat): boolean {
  return into.read(call.bytes, call.offset(at), call.length(at));
}

/** Reads the increment, the bounds and the expiry; undefined after an error reply. */
function readRequest<T>(call: Call, request: Request<T>, by: CommandOption): Request<T> | undefined {
  const { kind } = request;
  const increment = numberOr(call, kind, by, 'Increment', kind.one);
  if (increment === undefined) return undefined;
  if (!kind.isInRange(increment)) return refuse(call, kind.errors.amountRange);
  const lower = numberOr(call, kind, lowerBound, 'LBOUND', kind.least);
  if (lower === undefined) return undefined;
  const upper = numberOr(call, kind, upperBound, 'UBOUND', kind.greatest);
  if (upper === undefined) return undefined;
  if (kind.compare(lower, upper) > 0) return refuse(call, errors.boundsCrossed);
  request.increment = increment;
  request.lower = lower;
  request.upper = upper;
  request.atMs = expiry.isGiven ? expiry.read(call, 'increx') : undefined;
  return expiry.isGiven && request.atMs === undefined ? undefined : request;
}

function numberOr<T>(call: Call, kind: NumberKind<T>, { at }: CommandOption, name: string, absent: T): T | undefined {
  if (at === 0) return absent;
  return kind.parse(call.bytes, call.offset(at), call.length(at)) ?? refuse(call, kind.errors.argument(name));
}

function refuse(call: Call, error: string): undefined {
  call.fail(error);
  return undefined;
}

/** The new value, or undefined if it is out of bounds. */
function resultOf<T>({ kind, increment, lower, upper }: Request<T>, value: T): T | undefined {
  const sum = kind.add(value, increment);
  const isWithin = kind.compare(sum, lower) >= 0 && kind.compare(sum, upper) <= 0 && kind.isInRange(sum);
  if (isWithin) return sum;
  if (saturate.at === 0) return undefined;
  return kind.compare(sum, upper) >= 0 ? upper : lower;
}

/** Stores the first `length` bytes of `text`, or removes the key if its new time has passed. */
function apply(call: Call, keyspace: Keyspace, entry: number, atMs: Int64 | undefined, length: number): void {
  const next = nextExpiry(keyspace, entry, atMs);
  if (typeof next !== 'string' && next <= call.nowMs) {
    if (entry === 0) return;
    keyspace.remove(call.db, call.slotOf(1), entry);
    logDelete(call, 1);
    return;
  }
  const encoding = byFloat.at === 0 ? StringEncoding.int : encodingOfLength(length);
  const string = stringUnder(call, 1, entry).of(text, 0, length, encoding, next);
  writeString(call, 1, string, byFloat.at === 0 ? KeyEvent.incrby : KeyEvent.incrbyfloat);
}

function nextExpiry({ arena }: Keyspace, entry: number, atMs: Int64 | undefined): NextExpiry {
  if (atMs === undefined) return persist.at !== 0 ? 'none' : 'keep';
  const hasExpiry = entry !== 0 && (arena.i32[entry * 2]! & expiryFlag) !== 0;
  return hasExpiry && onlyWithoutExpiry.at !== 0 ? 'keep' : atMs;
}

function replyPair<T>({ reply }: Call, kind: NumberKind<T>, value: T, applied: T): void {
  reply.array(2);
  kind.reply(reply, value);
  kind.reply(reply, applied);
}
