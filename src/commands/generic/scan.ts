/**
 * SCAN and KEYS.
 *
 * A cursor is `hash position * 16384 + slot`: the walk goes through the shards one after the other,
 * through each shard's slots, and through each slot in hash order, so it returns every key that is
 * there throughout, whatever is added, removed or resized in between. 0 is the beginning and the end.
 */
import { slotCount, type Keyspace } from '../../keyspace/keyspace.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { scanOneSlot, scanWholeSlots, scanWithType } from '../../protocol/private-options.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Call } from '../call/call.ts';
import { acceptsPattern, isStar, readCursor, ScanOptions } from '../call/scan-arguments.ts';
import { countAsked, elementsOfNames, elementsOfPass, weighKeys } from '../call/weights.ts';
import { FoundKeys, matches, replyKey } from './found-keys.ts';
import { shardRow } from './family.ts';
import { scanSlots } from './slot-scan.ts';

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
    if (wholeSlots.at !== 0 || oneSlot.at !== 0) {
      const found = new FoundKeys(call, true);
      call.reply.array(2);
      call.reply.bulkString(scanSlots(call, found, cursor, options.count, oneSlot.at !== 0));
      found.reply(options.match, type.at, withType.at !== 0);
      return;
    }
    const walk = new KeyWalk(call, cursor);
    walk.collect(options.count);
    call.reply.array(2);
    call.reply.bulkInteger(walk.cursor);
    walk.found.reply(options.match, type.at, withType.at !== 0);
  },
});

export const keys = shardRow('keys', {
  arity: 2, flags: ['readonly'], acl: ['keyspace', 'dangerous'],
  weigh: weighKeys,
  since: '1.0.0', summary: 'Lists all keys that match a pattern.', syntax: 'KEYS pattern', complexity: 'O(N) with N keys of the database',
  tips: ['request_policy:all_shards', 'nondeterministic_output_order'], place: 'every-shard',
  execute(call) {
    if (!acceptsPattern(call, 1)) return;
    const walk = new KeyWalk(call, 0);
    const deferred = call.reply.arrayDeferred();
    let count = 0;
    const isAll = isStar(call, 1);
    do {
      walk.collect(1024);
      count += walk.found.each((keyspace, entry) => {
        if (call.isExpired(keyspace, entry) || !(isAll || matches(call, 1, keyspace, entry))) return false;
        replyKey(call, keyspace, entry);
        return true;
      });
    } while (walk.cursor !== 0);
    call.reply.closeArray(deferred, count);
  },
});

/** Our own options may ask for whole slots, whatever the count. */
function weighScan(call: Call): number {
  for (let i = 2; i < call.argc; i++) if (call.is(i, wholeSlotsWord) || call.is(i, oneSlotWord)) return Infinity;
  return elementsOfPass + elementsOfNames(call, countAsked(call));
}

/** Collects keys from a cursor on. */
export class KeyWalk {
  cursor: number;
  readonly #call: Call;
  readonly #keyspaces: readonly Keyspace[];
  readonly found: FoundKeys;

  constructor(call: Call, cursor: number) {
    this.#call = call;
    this.cursor = cursor;
    this.found = new FoundKeys(call);
    this.#keyspaces = [...call.heldKeyspaces()].toSorted((a, b) => a.shard - b.shard);
  }

  /** Walks on until at least `count` entries are found or all is seen. */
  collect(count: number): void {
    this.found.clear();
    let slot = this.cursor % slotCount;
    let position = Math.floor(this.cursor / slotCount);
    while (this.found.length < count) {
      const keyspace = this.#keyspaces[slot % this.#keyspaces.length]!;
      const used = keyspace.nextUsedSlot(this.#call.db, slot);
      if (used !== slot) position = 0;
      if (used < 0) {
        if (keyspace.shard + 1 === this.#keyspaces.length) {
          this.cursor = 0;
          return;
        }
        slot = keyspace.shard + 1;
        continue;
      }
      slot = used;
      position = this.found.collect(slot, position);
      if (position < scanEnd) continue;
      position = 0;
      slot += this.#keyspaces.length;
      if (slot < slotCount) continue;
      if (keyspace.shard + 1 === this.#keyspaces.length) {
        this.cursor = 0;
        return;
      }
      slot = keyspace.shard + 1;
    }
    this.cursor = this.#isAtEnd(slot, position) ? 0 : position * slotCount + slot;
  }

  /** Whether nothing is left behind a cursor, so that a walk of few keys ends with its first call. */
  #isAtEnd(slot: number, position: number): boolean {
    if (position > 0) return false;
    const shard = slot % this.#keyspaces.length;
    if (this.#keyspaces[shard]!.nextUsedSlot(this.#call.db, slot) >= 0) return false;
    return this.#keyspaces.slice(shard + 1).every((keyspace) => keyspace.keyCount(this.#call.db) === 0);
  }
}
