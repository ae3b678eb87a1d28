/** LPOS: where in a list a value stands. */
import { ValueType } from '../../keyspace/entry.ts';
import * as errors from '../../protocol/errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { Extent } from '../call/extent-kinds.ts';
import { CommandOptions } from '../call/options.ts';
import { shardRow } from './family.ts';

const rankMax = 2n ** 63n - 1n;
const sought = new ListpackValue();

/** What the options say; 0 stands for all matches and for all elements. */
interface Search {
  rank: number;
  count: number | undefined;
  lengthMax: number;
}

const inHand: Search = { rank: 1, count: undefined, lengthMax: 0 };
/** The indexes of the matches. */
const found = new AddressList();

const options = new CommandOptions<Search>()
  .on('rank', 1, (search, call, i) => {
    search.rank = call.int(i);
    const error = rankError(call, i, search.rank);
    if (error !== undefined) call.fail(error);
  })
  .on('count', 1, (search, call, i) => {
    search.count = call.int(i);
    if (!(search.count >= 0)) call.fail(errors.matchCountNegative);
  })
  .on('maxlen', 1, (search, call, i) => {
    search.lengthMax = call.int(i);
    if (!(search.lengthMax >= 0)) call.fail(errors.lengthMaxNegative);
  });

export const lpos = shardRow('lpos', {
  arity: -3, flags: ['readonly'], keys: 'RO access', extent: Extent.bytes,
  since: '6.0.6', summary: 'Tells the indexes of elements that equal a value.',
  syntax: 'LPOS key element [RANK rank] [COUNT num-matches] [MAXLEN len]', complexity: 'O(N) with N elements compared',
  execute(call) {
    inHand.rank = 1;
    inHand.count = undefined;
    inHand.lengthMax = 0;
    if (!options.read(call, 3, inHand)) return;
    const entry = findCollection(call, 1, ValueType.list);
    if (entry === wrongTypeEntry) return;
    found.release();
    if (entry !== 0) find(call, entry, inHand);
    if (inHand.count === undefined) {
      if (found.length === 0) call.reply.nil();
      else call.reply.integer(found.at(0));
      return;
    }
    call.reply.array(found.length);
    for (let i = 0; i < found.length; i++) call.reply.integer(found.at(i));
  },
});

/** Finds the matches that are wanted. */
function find(call: Call, entry: number, { rank, count = 1, lengthMax }: Search): void {
  const { lists } = call.keyspaceOf(1);
  const { cursor } = lists;
  const length = lists.length(entry);
  const isForward = rank > 0;
  const compared = lengthMax === 0 ? length : Math.min(lengthMax, length);
  const wanted = count === 0 ? Number.POSITIVE_INFINITY : count;
  let skipped = Math.abs(rank) - 1;
  sought.setBytes(call.bytes, call.offset(2), call.length(2));
  lists.seek(entry, isForward ? 0 : length - 1, cursor);
  for (let step = 0; step < compared && found.length < wanted; step++) {
    if (cursor.equals(sought) && skipped-- <= 0) found.push(isForward ? step : length - 1 - step);
    if (isForward) cursor.next();
    else cursor.prev();
  }
  sought.clear();
}

function rankError(call: Call, i: number, rank: number): string | undefined {
  if (Number.isNaN(rank)) return errors.notInteger;
  if (rank === 0) return errors.rankZero;
  if (rank === Number.NEGATIVE_INFINITY && call.int64(i)! < -rankMax) return errors.outOfRangeBetween(-rankMax, rankMax);
  return undefined;
}
