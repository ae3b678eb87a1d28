/**
 * SCAN and KEYS.
 *
 * A cursor is `hash position * 16384 + slot`: the walk goes through the shards one after the other,
 * through each shard's slots, and through each slot in hash order, so it returns every key that is
 * there throughout, whatever is added, removed or resized in between. 0 is the beginning and the end.
 */
import { slotCount } from '../../keyspace/keyspace.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { scanOneSlot, scanWholeSlots, scanWithType } from '../../protocol/private-options.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Call } from '../call/call.ts';
import { acceptsPattern, isStar, readCursor, ScanOptions } from '../call/scan-arguments.ts';
import { countAsked, elementsOfNames, elementsOfSlots, weighKeys } from '../call/weights.ts';
import { foundKeys, isAlive, matches } from './found-keys.ts';
import { shardRow } from './family.ts';
import { scanSlots } from './slot-scan.ts';

/** KEYS takes so many at a time, which stay in the processor's cache until they are in the reply. */
const keysAtOnce = 256;
const options = new ScanOptions();
const type = options.valued('type');
const withType = options.flag(scanWithType);
const wholeSlots = options.flag(scanWholeSlots);
const oneSlot = options.flag(scanOneSlot);
const [wholeSlotsWord, oneSlotWord] = [wordBytes(scanWholeSlots), wordBytes(scanOneSlot)];

export const scan = shardRow('scan', {
  arity: -2, flags: ['readonly'],
  weigh: weighScan,
  since: '2.8.0', summary: 'Walks through the keys of the database.', syntax: 'SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]',
  complexity: 'O(N) with N keys to look at in this call',
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'], place: 'every-shard',
  execute(call) {
    const cursor = readCursor(call, 1);
    if (cursor === undefined || !options.read(call, 2)) return;
    const choosesSlots = wholeSlots.at !== 0 || oneSlot.at !== 0;
    foundKeys.begin(choosesSlots);
    call.reply.array(2);
    if (choosesSlots) call.reply.bulkString(scanSlots(call, foundKeys, cursor, options.count, oneSlot.at !== 0));
    else call.reply.bulkInteger(walkKeys(call, cursor, options.count));
    foundKeys.reply(call, options.match, type.at, withType.at !== 0);
  },
});

export const keys = shardRow('keys', {
  arity: 2, flags: ['readonly'], acl: ['keyspace', 'dangerous'],
  weigh: weighKeys,
  since: '1.0.0', summary: 'Lists all keys that match a pattern.', syntax: 'KEYS pattern', complexity: 'O(N) with N keys of the database',
  tips: ['request_policy:all_shards', 'nondeterministic_output_order'], place: 'every-shard',
  execute(call) {
    if (!acceptsPattern(call, 1)) return;
    const deferred = call.reply.arrayDeferred();
    let count = 0;
    let cursor = 0;
    do {
      foundKeys.begin();
      cursor = walkKeys(call, cursor, keysAtOnce);
      if (!isStar(call, 1)) foundKeys.keep(call, matches, 1);
      foundKeys.keep(call, isAlive, 0);
      count += foundKeys.length;
      foundKeys.replyEach(call);
    } while (cursor !== 0);
    call.reply.closeArray(deferred, count);
  },
});

/** Our own options may ask for whole slots, whatever the count. */
function weighScan(call: Call): number {
  for (let i = 2; i < call.argc; i++) if (call.is(i, wholeSlotsWord) || call.is(i, oneSlotWord)) return Infinity;
  return elementsOfSlots + elementsOfNames(call, countAsked(call));
}

/** Adds to `foundKeys` from a cursor on, until they are at least `count` or all are seen. Returns the next cursor. */
export function walkKeys(call: Call, cursor: number, count: number): number {
  const first = cursor % slotCount;
  let slot = usedSlotFrom(call, first % call.shardCount, first);
  let position = slot === first ? Math.floor(cursor / slotCount) : 0;
  while (slot >= 0 && foundKeys.length < count) {
    position = foundKeys.collect(call, slot, position);
    if (position < scanEnd) continue;
    position = 0;
    slot = usedSlotFrom(call, slot % call.shardCount, slot + 1);
  }
  return slot < 0 ? 0 : position * slotCount + slot;
}

/** Returns the first slot with keys from `slot` of a shard on, in the order of the walk; -1 if there is none. */
function usedSlotFrom(call: Call, first: number, slot: number): number {
  for (let shard = first; shard < call.shardCount; shard++) {
    const used = call.keyspaceOfSlot(shard).nextUsedSlot(call.db, shard === first ? slot : 0);
    if (used >= 0) return used;
  }
  return -1;
}
