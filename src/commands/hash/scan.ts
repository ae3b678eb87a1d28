/**
 * HSCAN. The cursor is a position in the order of the fields' hashes, so a field that is there from the
 * first call to the last is returned, whatever comes and goes; a small hash is returned at once.
 */
import { isOverdue } from '../../keyspace/hashes/field-record.ts';
import type { Hashes } from '../../keyspace/hashes/hashes.ts';
import { AddressList } from '../../structures/address-list.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { elementText, replyElement, replyListpack } from '../call/element.ts';
import { matchesPattern, readCursor, ScanOptions } from '../call/scan-arguments.ts';
import { Extent } from '../call/extent-kinds.ts';
import { findHash } from './key.ts';
import { Part, replyRecords } from './reply-all.ts';
import { shardRow } from './family.ts';

/** What of a hash's fields a scan is to return. */
export interface FieldScan {
  /** The number of fields after which a call may end. */
  readonly count: number;
  /** Argument index of the pattern for their names; 0 for none. */
  readonly match: number;
  readonly hasValues: boolean;
}

class HashScanOptions extends ScanOptions implements FieldScan {
  readonly #noValues = this.flag('novalues');

  get hasValues(): boolean {
    return this.#noValues.at === 0;
  }
}

const inHand = new HashScanOptions();
const found = new AddressList();

export const hscan = shardRow('hscan', {
  arity: -3, flags: ['readonly'], keys: 'RO access', extent: Extent.counted,
  since: '2.8.0', summary: 'Walks through the fields of a hash.', syntax: 'HSCAN key cursor [MATCH pattern] [COUNT count] [NOVALUES]',
  complexity: 'O(N) with N fields to look at in this call',
  tips: ['nondeterministic_output'],
  execute(call) {
    const cursor = readCursor(call, 2);
    if (cursor === undefined) return;
    const entry = findHash(call);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return replyNothing(call);
    if (inHand.read(call, 3)) scanFields(call, entry, cursor, inHand);
  },
});

/** Answers as a scan of what is not there. */
export function replyNothing(call: Call): void {
  call.reply.array(2);
  call.reply.bulkInteger(0);
  call.reply.array(0);
}

/** Answers with the next cursor, and with the fields of a hash from `cursor` on. */
export function scanFields(call: Call, entry: number, cursor: number, options: FieldScan): void {
  const { hashes } = call.keyspaceOf(1);
  if (hashes.isTable(entry)) scanTable(call, hashes, entry, cursor, options);
  else walkAll(call, hashes, entry, options);
}

function scanTable(call: Call, hashes: Hashes, entry: number, cursor: number, options: FieldScan): void {
  let position = Math.min(cursor, scanEnd);
  found.clear();
  while (position < scanEnd && found.length < options.count) position = hashes.scan(entry, position, found);
  call.reply.array(2);
  call.reply.bulkInteger(position < scanEnd ? position : 0);
  if (returnsAll(call, hashes, entry, options)) {
    call.reply.array(found.length * (options.hasValues ? 2 : 1));
    return replyRecords(call, call.keyspaceOf(1).arena, found, options.hasValues ? Part.both : Part.field);
  }
  const deferred = call.reply.arrayDeferred();
  let count = 0;
  for (let i = 0; i < found.length; i++) {
    hashes.readRecord(found.at(i));
    count += replyIfMatched(call, hashes, options);
  }
  call.reply.closeArray(deferred, count);
}

function walkAll(call: Call, hashes: Hashes, entry: number, options: FieldScan): void {
  call.reply.array(2);
  call.reply.bulkInteger(0);
  if (returnsAll(call, hashes, entry, options)) {
    call.reply.array(hashes.length(entry) * (options.hasValues ? 2 : 1));
    const part = options.hasValues ? Part.both : Part.field;
    return replyListpack(call, call.keyspaceOf(1).arena, hashes.listpackOffset(entry), hashes.isWide(entry) ? 3 : 2, part);
  }
  const deferred = call.reply.arrayDeferred();
  let count = 0;
  hashes.startWalk(entry);
  while (hashes.nextField()) count += replyIfMatched(call, hashes, options);
  call.reply.closeArray(deferred, count);
}

function returnsAll(call: Call, hashes: Hashes, entry: number, { match }: FieldScan): boolean {
  return match === 0 && hashes.earliestExpiry(entry) > call.nowMs;
}

/** The number of elements that went into the reply for the field that was read last. */
function replyIfMatched(call: Call, hashes: Hashes, { match, hasValues }: FieldScan): number {
  if (isOverdue(hashes.expiryMs, call.nowMs)) return 0;
  if (match !== 0) {
    const { bytes, offset, length } = elementText(hashes.field);
    if (!matchesPattern(call, match, bytes, offset, length)) return 0;
  }
  replyElement(call, hashes.field);
  if (!hasValues) return 1;
  replyElement(call, hashes.value);
  return 2;
}
