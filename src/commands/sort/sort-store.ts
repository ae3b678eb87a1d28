/**
 * The result of SORT as a list, in place of whatever the destination holds. Its effects are a DEL, if there
 * was something, and RPUSHes of many elements each; for a blessed key it is the whole value.
 */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import type { Lists } from '../../keyspace/lists.ts';
import type { ByteStrings } from '../../structures/byte-strings.ts';
import type { ElementSource } from '../../structures/element-run.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Call } from '../call/call.ts';
import { beginEffect, logBlessedValue, noteChange, removeTarget } from '../log-change.ts';

/** The most elements of one effect, so that it is read again with little memory. */
const elementsPerEffect = 1024;
const element = new ListpackValue();

/** Stores the elements as a list under key argument `destination`. Without elements there is no key. */
export function storeList(call: Call, destination: number, elements: ByteStrings): void {
  if (elements.length === 0) removeTarget(call, destination);
  else replaceOld(call, destination, elements);
}

function replaceOld(call: Call, destination: number, elements: ByteStrings): void {
  const keyspace = call.keyspaceOf(destination);
  const fresh = keyspace.prepare(call.bytes, call.offset(destination), call.length(destination), ValueType.list, 'none');
  try {
    fill(keyspace.lists, fresh, elements);
  } catch (error) {
    keyspace.discard(fresh);
    throw error;
  }
  const old = call.peek(destination);
  keyspace.install(call.db, call.slotOf(destination), old, fresh);
  call.touch(keyspace, fresh);
  logStored(call, destination, elements, old !== 0);
  call.changes += elements.length;
}

function fill(lists: Lists, entry: number, elements: ByteStrings): void {
  lists.begin(entry);
  const source: ElementSource = {
    count: elements.length,
    bytes: elements.offsetOf(elements.length),
    read: (i, into) => into.setBytes(elements.bytes, elements.offsetOf(i), elements.lengthOf(i)),
  };
  for (let pushed = 0; pushed < source.count;) {
    source.read(pushed++, element);
    lists.push(entry, false, element);
    pushed += lists.pushRun(entry, false, source, pushed);
  }
  lists.settle(entry, false);
}

function logStored(call: Call, destination: number, elements: ByteStrings, hasOld: boolean): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, destination, KeyEvent.sortstore);
  if (hasOld && logBlessedValue(call, destination)) return;
  const isOne = !hasOld && elements.length <= elementsPerEffect;
  if (!isOne) effects.beginTransaction();
  if (hasOld) beginEffect(call, destination, 'DEL', 1);
  for (let from = 0; from < elements.length; from += elementsPerEffect) {
    logElements(call, destination, elements, from, Math.min(elements.length, from + elementsPerEffect));
  }
  if (!isOne) effects.endTransaction();
}

/** Leaves an effect that adds the elements from `from` to before `end`. */
function logElements(call: Call, destination: number, elements: ByteStrings, from: number, end: number): void {
  const { effects } = call;
  beginEffect(call, destination, 'RPUSH', 1 + end - from);
  for (let i = from; i < end; i++) effects.bytes(elements.bytes, elements.offsetOf(i), elements.lengthOf(i));
}
