/** ZRANGESTORE: a range of one sorted set becomes another. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { NewMember } from '../../keyspace/sorted-sets/new-member.ts';
import type { SortedSets } from '../../keyspace/sorted-sets/sorted-sets.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { keyRange, oneKey } from '../table/key-specs.ts';
import { Extent } from '../call/extent-kinds.ts';
import { RangeRequest, storedRange } from './range-request.ts';
import { makeDraft, storeDraft } from './store.ts';
import { shardRow } from './family.ts';

const inHand = new RangeRequest();
/** The source's entry, and the number of its members that are stored. */
const found = { entry: 0, count: 0 };
const copied = new NewMember();
const source = 2;

export const zrangestore = shardRow('zrangestore', {
  arity: -5, flags: ['write', 'denyoom'], keys: [...oneKey('OW update'), ...keyRange('RO access', source, source)], extent: Extent.all,
  since: '6.2.0', summary: 'Stores the members of a range of ranks, scores or names.',
  syntax: 'ZRANGESTORE dst src min max [BYSCORE | BYLEX] [REV] [LIMIT offset count]',
  complexity: 'O(log(N)+M) with N members of the sorted set, M of them stored',
  execute(call) {
    if (!inHand.read(call, source + 1, storedRange)) return;
    const entry = findCollection(call, source, ValueType.zset);
    if (entry === wrongTypeEntry) return;
    found.entry = entry;
    found.count = entry === 0 ? 0 : inHand.find(call, call.keyspaceOf(source).sortedSets, entry);
    storeDraft(call, KeyEvent.zrangestore, makeDraft(call, 1, copyRange));
  },
});

function copyRange(call: Call, sortedSets: SortedSets, draft: number): void {
  const { entry, count } = found;
  const { bounds, isReverse, offset } = inHand;
  const start = isReverse ? bounds.to - offset - 1 : bounds.from + offset;
  const { zsetMaxListpackEntries, zsetMaxListpackValue } = call.keyspaceOf(1).limits;
  sortedSets.create(draft, 0, count);
  // Redis knows the length of a range of ranks only. It begins any other in the small form, where -0 becomes 0.
  let smallCount = bounds.areRanks ? 0 : zsetMaxListpackEntries;
  const { cursor } = call.keyspaceOf(source).sortedSets;
  sortedSets.beginBatch(draft, count);
  try {
    for (let i = 0, on = count > 0 && cursor.moveTo(entry, start); on && i < count; i++) {
      if (cursor.length > zsetMaxListpackValue) smallCount = 0;
      const score = i < smallCount ? cursor.score + 0 : cursor.score;
      sortedSets.put(draft, copied.of(score, cursor.bytes, cursor.offset, cursor.length));
      on = isReverse ? cursor.prev() : cursor.next();
    }
  } finally {
    sortedSets.endBatch();
  }
}
