/** All fields or values of a hash, or both, into a reply: past the general walk, for most elements are short and every step counts. */
import { isOverdue, recordValueLength, recordValueOffset } from '../../keyspace/hashes/field-record.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Arena } from '../../memory/arena.ts';
import { AddressList } from '../../structures/address-list.ts';
import { keyLengthOf, keyOffsetOf } from '../../structures/keyed-record.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Call } from '../call/call.ts';
import { replyElement, replyListpack } from '../call/element.ts';
import { overdueCount } from '../call/overdue-fields.ts';

/** Which elements of each field; bits. */
export const Part = { field: 1, value: 2, both: 3 } as const;
export type Part = (typeof Part)[keyof typeof Part];

const found = new AddressList();

/** Answers with a map if both are wanted, else with an array; `entry` may be 0. */
export function replyAll(call: Call, entry: number, part: Part): void {
  const keyspace = call.keyspaceOf(1);
  const { hashes } = keyspace;
  const overdue = entry === 0 ? 0 : overdueCount(call, keyspace, entry);
  const size = entry === 0 ? 0 : hashes.length(entry) - overdue;
  if (part === Part.both) call.reply.map(size);
  else call.reply.array(size);
  if (entry === 0) return;
  if (overdue > 0) replyLive(call, keyspace, entry, part);
  else if (hashes.isTable(entry)) replyTable(call, keyspace, entry, part);
  else replyListpack(call, keyspace.arena, hashes.listpackOffset(entry), hashes.isWide(entry) ? 3 : 2, part);
}

function replyLive(call: Call, { hashes }: Keyspace, entry: number, part: Part): void {
  for (hashes.startWalk(entry); hashes.nextField();) {
    if (isOverdue(hashes.expiryMs, call.nowMs)) continue;
    if ((part & Part.field) !== 0) replyElement(call, hashes.field);
    if ((part & Part.value) !== 0) replyElement(call, hashes.value);
  }
}

function replyTable(call: Call, { arena, hashes }: Keyspace, entry: number, part: Part): void {
  for (let position = 0; position < scanEnd;) {
    found.clear();
    position = hashes.walk(entry, position, found);
    replyRecords(call, arena, found, part);
  }
}

/** Answers with fields of a table, without a header. */
export function replyRecords({ reply }: Call, arena: Arena, records: AddressList, part: Part): void {
  const { i32 } = arena;
  for (let i = 0; i < records.length; i++) {
    const record = records.at(i);
    if ((part & Part.field) !== 0) reply.bulkIn(arena, keyOffsetOf(i32, record), keyLengthOf(i32, record));
    if ((part & Part.value) !== 0) reply.bulkIn(arena, recordValueOffset(i32, record), recordValueLength(i32, record));
  }
}
