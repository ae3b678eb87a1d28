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
  storeDraft(call, KeyEvent.zrangestore, makeDraft(call, 1, (sortedSets, draft) => {
    // Only a range of ranks has a length before it is read, as in Redis. What begins in the small form has lost its -0.
    sortedSets.create(draft, 0, bounds.areRanks ? count : 1);
    const { cursor } = from;
    // Members are put in the order asked for: it decides which of them come before the small form has become a large one, which keeps -0.
    for (let on = count > 0 && cursor.moveTo(entry, isReverse ? first + count - 1 : first), left = count; on && left > 0; left--) {
      sortedSets.put(draft, copied.of(cursor.score, cursor.bytes, cursor.offset, cursor.length));
      on = isReverse ? cursor.prev() : cursor.next();
    }
  }));
}
