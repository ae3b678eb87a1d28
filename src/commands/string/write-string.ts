/**
 * Storing a string value with the expiry it is to have, and the effect that says so:
 * `SET key value`, `SET key value KEEPTTL` or `SET key value PXAT ms`.
 */
import type { Int64 } from '../../base/int64.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { disposableBytesMin, disposableRequest } from '../../keyspace/disposable-request.ts';
import type { NextExpiry } from '../../keyspace/entry.ts';
import { NewString } from '../../keyspace/new-string.ts';
import type { Call } from '../call/call.ts';
import { beginEffect, noteChange } from '../log-change.ts';
import { encodingOfBytes } from '../../keyspace/string-encoding.ts';

const keepTtl = Buffer.from('KEEPTTL');
const pxat = Buffer.from('PXAT');
const fresh = new NewString();

/** The string that is stored next, under key argument `i`, whose present entry is `entry` or 0. Its value is to follow. */
export function stringUnder(call: Call, i: number, entry: number, db: number = call.db): NewString {
  return fresh.into(db, call.slotOf(i), entry).under(call.bytes, call.offset(i), call.length(i));
}

/** Stores argument `value` under key argument `i`, whose present entry is `entry` or 0. */
export function writeArgument(call: Call, i: number, entry: number, value: number, expiry: NextExpiry): void {
  writeString(call, i, argumentUnder(call, i, entry, value, expiry));
}

/** Prepares what `writeArgument` stores. Once it is stored, the argument must not be read again. */
export function argumentUnder(call: Call, i: number, entry: number, value: number, expiry: NextExpiry): NewString {
  const { bytes } = call;
  const offset = call.offset(value);
  const length = call.length(value);
  const string = stringUnder(call, i, entry).of(bytes, offset, length, encodingOfBytes(bytes, offset, length), expiry);
  // A script may use its argument again.
  if (length >= disposableBytesMin) string.isDisposable = disposableRequest.isIn(bytes) && !call.isMade;
  return string;
}

/** Stores a string under key argument `i`. */
export function writeString(call: Call, i: number, string: NewString, event: KeyEvent = KeyEvent.set): void {
  const keyspace = call.keyspaceOf(i);
  call.touch(keyspace, keyspace.strings.put(string));
  logSet(call, i, string, event);
}

/** The effect of storing a string. */
export function logSet(call: Call, i: number, string: NewString, event: KeyEvent = KeyEvent.set): void {
  const { effects } = call;
  if (!effects.enabled) return;
  const { expiry } = string;
  noteChange(call, i, event);
  beginEffect(call, i, 'SET', expiry === 'none' ? 2 : expiry === 'keep' ? 3 : 4);
  effects.bytes(string.value, string.valueAt, string.valueBytes);
  if (expiry === 'none') return;
  if (expiry === 'keep') return effects.bytes(keepTtl, 0, keepTtl.length);
  logTime(call, expiry);
  noteChange(call, i, KeyEvent.expire);
}

function logTime({ effects }: Call, atMs: Int64): void {
  effects.bytes(pxat, 0, pxat.length);
  if (typeof atMs === 'number') effects.integer(atMs);
  else effects.text(atMs.toString());
}
