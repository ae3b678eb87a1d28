/**
 * The result of SORT as a list, in place of whatever the destination holds. Its effects are a DEL, if there
 * was something, and RPUSHes of many elements each; for a blessed key it is the whole value.
 */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import type { Lists } from '../../keyspace/lists.ts';
import { ByteStrings } from '../../structures/byte-strings.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Call } from '../call/call.ts';
import { beginEffect, logBlessedValue, noteChange, removeTarget } from '../log-change.ts';

/** The most elements of one effect, so that it is read again with little memory. */
const elementsPerEffect = 1024;
const element = new ListpackValue();
const nothing = new Uint8Array(0);
/** The elements that are to be stored. */
export const stored = new ByteStrings();
const source = {
  count: 0,
  bytes: 0,
  read: (i: number, into: ListpackValue): void => into.setBytes(stored.bytes, stored.offsetOf(i), stored.lengthOf(i)),
};

/** Stores `stored` as a list under key argument `destination`. Without elements there is no key. */
export function storeList(call: Call, destination: number): void {
  if (stored.length === 0) removeTarget(call, destination);
  else replaceOld(call, destination);
}

function replaceOld(call: Call, destination: number): void {
  const keyspace = call.keyspaceOf(destination);
  const fresh = keyspace.prepare(call.bytes, call.offset(destination), call.length(destination), ValueType.list, 'none');
  try {
    fill(keyspace.lists, fresh);
  } catch (error) {
    keyspace.discard(fresh);
    throw error;
  } finally {
    // The element would keep the buffer of `stored` from being collected.
    element.setString(nothing, 0, 0);
  }
  const old = call.peek(destination);
  keyspace.install(call.db, call.slotOf(destination), old, fresh);
  call.touch(keyspace, fresh);
  logStored(call, destination, old !== 0);
  call.changes += stored.length;
}

function fill(lists: Lists, entry: number): void {
  lists.begin(entry);
  source.count = stored.length;
  source.bytes = stored.offsetOf(stored.length);
  for (let pushed = 0; pushed < source.count;) {
    source.read(pushed++, element);
    lists.push(entry, false, element);
    pushed += lists.pushRun(entry, false, source, pushed);
  }
  lists.settle(entry, false);
}

function logStored(call: Call, destination: number, hasOld: boolean): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, destination, KeyEvent.sortstore);
  if (hasOld && logBlessedValue(call, destination)) return;
  const isOne = !hasOld && stored.length <= elementsPerEffect;
  if (!isOne) effects.beginTransaction();
  if (hasOld) beginEffect(call, destination, 'DEL', 1);
  for (let from = 0; from < stored.length; from += elementsPerEffect) {
    logElements(call, destination, from, Math.min(stored.length, from + elementsPerEffect));
  }
  if (!isOne) effects.endTransaction();
}

/** Leaves an effect that adds the elements from `from` to before `end`. */
function logElements(call: Call, destination: number, from: number, end: number): void {
  const { effects } = call;
  beginEffect(call, destination, 'RPUSH', 1 + end - from);
  for (let i = from; i < end; i++) effects.bytes(stored.bytes, stored.offsetOf(i), stored.lengthOf(i));
}
