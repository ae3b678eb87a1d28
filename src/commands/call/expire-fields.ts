/**
 * Removing keys, the fields of a hash and the members of a set whose time is over: as a command meets the key, so that no command ever sees
 * one of them, and by the expiry cycle. They leave as DEL, HDEL and SREM. What is said of fields here holds for members too.
 * Where a read must leave them, it hides them (overdue-fields.ts).
 */
import { Setting } from '../../channel/control.ts';
import { Counter } from '../../channel/shard-stats.ts';
import { ChangedKey } from '../../effects/changed-key.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { chargeTo } from '../../keyspace/accounts.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import {
  coldFlag, expiryFlag, expiryMs, fieldExpiryFlag, isCompressed, keyLength, keyOffset, ownExpiryFlag,
  typeOf, ValueType,
} from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { comeBack } from '../../persistence/cold-values.ts';
import type { ListpackValue } from '../../structures/listpack-value.ts';
import { leavesValues } from '../table/command.ts';
import type { Call } from './call.ts';
import { countsAsRead, isRepeatedRead } from './clock-after-use.ts';
import { elementText, logElement } from './element.ts';

/**
 * The most fields of one event: an effect is read as a request, which has a limit of arguments, and subscribers read an event's
 * fields in one message.
 */
export const fieldsPerEvent = 1000;
const changed = new ChangedKey();

/** Whether a look-up has to expire something, or bring a cold value back. `flags` are the command's. */
export function needsUpkeep(keyspace: Keyspace, entry: number, call: Call, flags: number): boolean {
  const head = keyspace.arena.i32[entry * 2]!;
  if ((head & expiryFlag) !== 0 && expiryMs(keyspace.arena, entry) <= call.nowMs) return true;
  if ((head & coldFlag) !== 0 && (flags & leavesValues) === 0) return true;
  return (head & fieldExpiryFlag) !== 0 && keyspace.expiringKindOf(entry).earliestExpiry(entry) <= call.nowMs;
}

/** Does that. Returns the entry's new address, or 0 if its key has expired. */
export function afterUpkeep(call: Call, db: number, slot: number, entry: number, flags: number): number {
  const keyspace = call.keyspaceOfSlot(slot);
  if (call.isExpired(keyspace, entry)) {
    call.expire(keyspace, slot, entry, db);
    return 0;
  }
  // Bug switch replica-read-deletes-field: false.
  const keepsFields = call.isExpiryHeldBack;
  if (!keepsFields && (keyspace.arena.i32[entry * 2]! & fieldExpiryFlag) !== 0) {
    expireFields(call, db, slot, entry, Infinity);
  }
  if ((flags & leavesValues) !== 0) return entry;
  if (isCompressed(keyspace.arena, entry) && countsAsRead(call)) {
    keyspace.compressed.noteRead(entry, isRepeatedRead(call, db, keyspace, entry));
  }
  return comeBack(keyspace, db, slot, entry);
}

export function isKeyOver(call: Call, { arena }: Keyspace, entry: number): boolean {
  return (arena.i32[entry * 2]! & expiryFlag) !== 0 && expiryMs(arena, entry) <= call.nowMs;
}

export function areAllFieldsOver(call: Call, keyspace: Keyspace, entry: number): boolean {
  if ((keyspace.arena.i32[entry * 2]! & fieldExpiryFlag) === 0) return false;
  return keyspace.expiringKindOf(entry).isOver(entry, call.nowMs);
}

/** Whether a key's time is over, and this node follows a primary that knows nothing of that expiry. */
export function isOwnExpiryOver(call: Call, { arena }: Keyspace, entry: number): boolean {
  if ((arena.i32[entry * 2]! & ownExpiryFlag) === 0 || call.control.settings[Setting.followsPrimary] !== 1) return false;
  return expiryMs(arena, entry) <= call.nowMs;
}

/**
 * Removes up to `countMax` fields whose time is over from a hash that has others, or expires later, as a whole.
 * Returns how many.
 */
export function expireFields(call: Call, db: number, slot: number, entry: number, countMax: number): number {
  const keyspace = call.keyspaceOfSlot(slot);
  const { arena } = keyspace;
  const kind = keyspace.expiringKindOf(entry);
  if (kind.earliestExpiry(entry) > call.nowMs) return 0;
  const hasChanged = changeMark.isSet;
  changeMark.isSet = true;
  const count = Math.min(countMax, kind.dueCount(entry, call.nowMs));
  changed.at(db, slot, arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
  const former = chargeTo(db);
  const open = arena.open(entry);
  for (let left = count; left > 0; left -= fieldsPerEvent) removeFirst(call, keyspace, entry, Math.min(left, fieldsPerEvent));
  arena.open(open);
  chargeTo(former);
  call.stats.f64[Counter.expiredFields]! += count;
  if (!kind.hasExpiries(entry)) keyspace.setFieldExpiry(db, slot, entry, false);
  // The removal is whole, whatever becomes of the command, and so is no change of its own.
  changeMark.isSet = hasChanged;
  return count;
}

/** Removes a whole key: its own time is over, or that of all its fields. */
export function expireKey(call: Call, db: number, slot: number, entry: number): void {
  const keyspace = call.keyspaceOfSlot(slot);
  const hasChanged = changeMark.isSet;
  changeMark.isSet = true;
  const { arena } = keyspace;
  const [offset, length] = [keyOffset(arena, entry), keyLength(arena, entry)];
  const isWhole = isKeyOver(call, keyspace, entry);
  changed.at(db, slot, arena.u8, offset, length);
  if (isWhole) call.effects.change(KeyEvent.expired, changed);
  else noteAllExpired(call, keyspace, entry);
  call.effects.command(db, 'DEL', 1);
  call.effects.bytes(arena.u8, offset, length);
  if (!isWhole) call.effects.change(KeyEvent.del, changed);
  if (isWhole) call.stats.f64[Counter.expiredKeys]! += 1;
  else call.stats.f64[Counter.expiredFields]! += keyspace.expiringKindOf(entry).length(entry);
  keyspace.remove(db, slot, entry);
  // The removal is whole, whatever becomes of the command, and so is no change of its own.
  changeMark.isSet = hasChanged;
}

/** Removes the `count` fields that expire first from the hash that is the changed key. */
function removeFirst(call: Call, keyspace: Keyspace, entry: number, count: number): void {
  const { effects } = call;
  const kind = keyspace.expiringKindOf(entry);
  effects.change(expiredEvent(keyspace, entry), changed);
  effects.command(changed.db, kind === keyspace.sets ? 'SREM' : 'HDEL', count + 1);
  effects.bytes(changed.bytes, changed.offset, changed.length);
  kind.startExpiring(entry);
  for (let i = 0; i < count; i++) {
    kind.nextExpiring();
    logElement(call, kind.element);
    tellField(call, kind.element);
  }
  kind.removeFirst(entry, count);
}

function expiredEvent({ arena }: Keyspace, entry: number): KeyEvent {
  return typeOf(arena, entry) === ValueType.set ? KeyEvent.sexpired : KeyEvent.hexpired;
}

/** Tells that the time of all fields of a hash, which is the changed key, is over. */
function noteAllExpired(call: Call, keyspace: Keyspace, entry: number): void {
  const kind = keyspace.expiringKindOf(entry);
  kind.startExpiring(entry);
  for (let left = kind.length(entry); left > 0; left -= fieldsPerEvent) {
    call.effects.change(expiredEvent(keyspace, entry), changed);
    if (call.news?.takesFields !== true) return;
    for (let i = Math.min(left, fieldsPerEvent); i > 0; i--) {
      kind.nextExpiring();
      tellField(call, kind.element);
    }
  }
}

/** Names a field that the last event is about to subscribers who want to know it. */
function tellField({ news }: Call, field: ListpackValue): void {
  if (news?.takesFields !== true) return;
  const { bytes, offset, length } = elementText(field);
  news.field(bytes, offset, length);
}
