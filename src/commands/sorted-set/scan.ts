/** ZSCAN: a sorted set bit by bit. The cursor is a position in hash order; a small one comes whole. */
import { valueAddress, ValueType } from '../../keyspace/entry.ts';
import type { SortedSetCursor } from '../../keyspace/sorted-sets/cursor.ts';
import { formatDouble } from '../../base/format-double.ts';
import { formatGeneral17 } from '../../base/format-general.ts';
import { AddressList } from '../../structures/address-list.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { replyListpack } from '../call/element.ts';
import { matchesPattern, readCursor, ScanOptions } from '../call/scan-arguments.ts';
import { Extent } from '../call/extent-kinds.ts';
import { shardRow } from './family.ts';

const options = new ScanOptions();
const records = new AddressList();

export const zscan = shardRow('zscan', {
  arity: -3, flags: ['readonly'], keys: 'RO access', extent: Extent.counted,
  since: '2.8.0', summary: 'Walks through the members of a sorted set and their scores.',
  syntax: 'ZSCAN key cursor [MATCH pattern] [COUNT count]', complexity: 'O(N) with N members to look at in this call',
  tips: ['nondeterministic_output'],
  execute(call) {
    const position = readCursor(call, 2);
    if (position === undefined) return;
    const entry = findCollection(call, 1, ValueType.zset);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) {
      begin(call, 0);
      call.reply.array(0);
      return;
    }
    if (options.read(call, 3)) replyScan(call, entry, position, options);
  },
});

function replyScan(call: Call, entry: number, from: number, { count, match }: ScanOptions): void {
  const { arena, sortedSets } = call.keyspaceOf(1);
  const { cursor } = sortedSets;
  records.clear();
  if (sortedSets.isCompact(entry)) {
    begin(call, 0);
    if (match === 0) {
      call.reply.array(sortedSets.length(entry) * 2);
      return replyListpack(call, arena, valueAddress(arena, entry) * 8, 1, 1);
    }
    const members = call.reply.arrayDeferred();
    let shown = 0;
    for (let on = cursor.moveTo(entry, 0); on; on = cursor.next()) shown += show(call, cursor, match, formatDouble);
    call.reply.closeArray(members, shown * 2);
    return;
  }
  let position = from % scanEnd;
  while (records.length < count && position < scanEnd) position = sortedSets.scan(entry, position, records);
  begin(call, position % scanEnd);
  const members = match === 0 ? void call.reply.array(records.length * 2) : call.reply.arrayDeferred();
  let shown = 0;
  for (let i = 0; i < records.length; i++) {
    cursor.showRecord(records.at(i));
    shown += show(call, cursor, match, formatGeneral17);
  }
  if (members !== undefined) call.reply.closeArray(members, shown * 2);
}

/** Begins the reply with the cursor to go on with, which is 0 at the end. */
function begin(call: Call, position: number): void {
  call.reply.array(2);
  call.reply.bulkInteger(position);
}

/** Answers with the cursor's member if it matches the pattern in argument `match`, where 0 is any. Returns 1 if it does, else 0. */
function show(call: Call, cursor: SortedSetCursor, match: number, format: (score: number) => string): number {
  if (match !== 0 && !matchesPattern(call, match, cursor.bytes, cursor.offset, cursor.length)) return 0;
  call.reply.bulk(cursor.bytes, cursor.offset, cursor.length);
  const { score } = cursor;
  if (Number.isSafeInteger(score) && !Object.is(score, -0)) call.reply.bulkInteger(score);
  else call.reply.bulkLatin1(format(score));
  return 1;
}
