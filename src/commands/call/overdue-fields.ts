/**
 * Hides the fields of a hash, and the members of a set, whose time is over and which a read must not remove: on a
 * replica, and while clients are paused. Everywhere else the look-up has removed them (expire-fields.ts).
 */
import { fieldExpiryFlag, typeOf, ValueType } from '../../keyspace/entry.ts';
import { isOverdue, recordExpiry } from '../../keyspace/hashes/field-record.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { AddressList } from '../../structures/address-list.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Call } from './call.ts';

const drawnMember = new ListpackValue();
const found = new AddressList();

export function overdueCount(call: Call, keyspace: Keyspace, entry: number): number {
  if ((keyspace.arena.i32[entry * 2]! & fieldExpiryFlag) === 0) return 0;
  return keyspace.expiringKindOf(entry).dueCount(entry, call.nowMs);
}

/** Returns how many elements of a collection a client sees; 0 for entry 0. */
export function liveLength(call: Call, keyspace: Keyspace, entry: number): number {
  return entry === 0 ? 0 : keyspace.kindOf(entry).length(entry) - overdueCount(call, keyspace, entry);
}

/**
 * Returns a function that draws one of the live records of a table with expiries, each as likely as any other. It is
 * to be called about `count` times, which takes O(count + size) however few records are live.
 */
export function liveRecordDrawer(call: Call, keyspace: Keyspace, entry: number, count: number): () => number {
  const { arena, hashes, sets } = keyspace;
  const isSet = typeOf(arena, entry) === ValueType.set;
  const isLive = (record: number): boolean => !isOverdue(recordExpiry(arena.i32, record), call.nowMs);
  if (count <= liveLength(call, keyspace, entry)) {
    return () => {
      for (;;) {
        const record = isSet ? sets.draw(entry, call.random, drawnMember) : hashes.randomRecord(entry, call.random);
        if (isLive(record)) return record;
      }
    };
  }
  const live: number[] = [];
  for (let position = 0; position < scanEnd;) {
    found.clear();
    position = isSet ? sets.walkTable(entry, position, found) : hashes.walk(entry, position, found);
    for (let i = 0; i < found.length; i++) if (isLive(found.at(i))) live.push(found.at(i));
  }
  return () => live[call.random.below(live.length)]!;
}
