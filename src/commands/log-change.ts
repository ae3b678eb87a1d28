/** What commands leave on their key arguments: what has happened, and the effects that make it again (effects/effects.ts). */
import { ChangedKey } from '../effects/changed-key.ts';
import { KeyEvent } from '../effects/key-events.ts';
import { changeMark } from '../keyspace/change-mark.ts';
import { isBlessed } from '../keyspace/entry.ts';
import type { Call } from './call/call.ts';
import { emitValueAtomically } from './emit-entry.ts';

const changed = new ChangedKey();

/** Notes that something has happened to key argument `i`. The effects that follow, if there are any, make it again. */
export function noteChange(call: Call, i: number, event: KeyEvent, db: number = call.db): void {
  changeMark.isSet = true;
  call.effects.change(event, changed.at(db, call.slotOf(i), call.bytes, call.offset(i), call.length(i)));
}

/** Begins an effect with `argc` arguments. Key argument `i` is the first of them, the others are to follow. */
export function beginEffect(call: Call, i: number, name: string, argc: number): void {
  call.effects.command(call.db, name, argc);
  call.effects.bytes(call.bytes, call.offset(i), call.length(i));
}

/** Leaves the command itself as the effect. It has to be deterministic and to concern key argument `keyAt` alone. */
export function logVerbatim(call: Call, name: string, event: KeyEvent, keyAt = 1): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, keyAt, event);
  effects.command(call.db, name, call.argc - 1);
  for (let i = 1; i < call.argc; i++) effects.bytes(call.bytes, call.offset(i), call.length(i));
}

/** Leaves the effect of a removal: key argument `i` is gone. */
export function logDelete(call: Call, i: number, event: KeyEvent = KeyEvent.del): void {
  if (!call.effects.enabled) return;
  noteChange(call, i, event);
  beginEffect(call, i, 'DEL', 1);
}

/**
 * Leaves the new value of key argument `i` whole if the key is blessed, and returns whether it is. The DEL that stands before other
 * new values would take the mark away.
 */
export function logBlessedValue(call: Call, i: number): boolean {
  const keyspace = call.keyspaceOf(i);
  const entry = call.findStored(keyspace, call.slotOf(i), i);
  if (!isBlessed(keyspace.arena, entry)) return false;
  emitValueAtomically(call.effects, call.db, keyspace, entry);
  return true;
}

/** Removes the key of argument `i` if its last element is gone, after that has been told. Replay removes it by itself. */
export function removeEmptied(call: Call, i: number, entry: number): void {
  const keyspace = call.keyspaceOf(i);
  if (keyspace.kindOf(entry).length(entry) > 0) {
    keyspace.settleExpiries(call.db, call.slotOf(i), entry);
    return;
  }
  keyspace.remove(call.db, call.slotOf(i), entry);
  noteChange(call, i, KeyEvent.del);
}

/** Removes what is under key argument `i` for a result that is empty. As in Redis it is a `del` even if its time is over. */
export function removeTarget(call: Call, i: number): void {
  const keyspace = call.keyspaceOf(i);
  const old = call.findStored(keyspace, call.slotOf(i), i);
  if (old === 0) return;
  keyspace.remove(call.db, call.slotOf(i), old);
  logDelete(call, i);
  call.changes++;
}
