/** ZRANGESTORE: a range of one sorted set becomes another. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { NewMember } from '../../keyspace/sorted-sets/new-member.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { keyRange, oneKey } from '../table/key-specs.ts';
import { Extent } from '../call/extent-kinds.ts';
import { RangeRequest, storedRange } from './range-request.ts';
import { makeDraft, storeDraft } from './store.ts';
import { shardRow } from './family.ts';

const inHand = new RangeRequest();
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
    if (entry !== wrongTypeEntry) storeRange(call, entry, inHand);
  },
});

function storeRange(call: Call, entry: number, request: RangeRequest): void {
  const from = call.keyspaceOf(source).sortedSets;
  const count = entry === 0 ? 0 : request.find(call, from, entry);
  const { bounds, isReverse, offset } = request;
  const first = isReverse ? bounds.to - offset - count : bounds.from + offset;
  const { zsetMaxListpackEntries, zsetMaxListpackValue } = call.keyspaceOf(1).limits;
  storeDraft(call, KeyEvent.zrangestore, makeDraft(call, 1, (sortedSets, draft) => {
    sortedSets.create(draft, 0, count);
    // Redis knows the length of a range of ranks only. It begins any other in the small form, where -0 becomes 0.
    let smallCount = bounds.areRanks ? 0 : zsetMaxListpackEntries;
    const { cursor } = from;
    sortedSets.beginBatch(draft, count);
    try {
      for (let i = 0, on = count > 0 && cursor.moveTo(entry, isReverse ? first + count - 1 : first); on && i < count; i++) {
        if (cursor.length > zsetMaxListpackValue) smallCount = 0;
        sortedSets.put(draft, copied.of(i < smallCount ? cursor.score + 0 : cursor.score, cursor.bytes, cursor.offset, cursor.length));
        on = isReverse ? cursor.prev() : cursor.next();
      }
    } finally {
      sortedSets.endBatch();
    }
  }));
}
