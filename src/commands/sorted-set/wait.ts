/** BZPOPMIN, BZPOPMAX, BZMPOP: members from one end of the first sorted set that there is, or comes to be. */
import { ValueType } from '../../keyspace/entry.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { findCollectionForWrite } from '../call/collection.ts';
import { readTimeout } from '../call/timeout.ts';
import { readPopCount } from '../call/pop-count.ts';
import { aboutCountedKey, aboutKeyBeforeTimeout, popOrWait, type Popping } from '../call/pop-or-wait.ts';
import type { ShardCommand } from '../table/command.ts';
import { countedKeys, keysBeforeTimeout } from '../table/key-specs.ts';
import { Extent } from '../call/extent-kinds.ts';
import { pop, PopFlag, popWithKey } from './pop.ts';
import { shardRow } from './family.ts';

const minWord = wordBytes('min');
const maxWord = wordBytes('max');
const findSortedSet = (call: Call, i: number): number => findCollectionForWrite(call, i, ValueType.zset);
/** What the BZMPOP in hand asks for. */
const inHand = { isMax: false, wanted: 0 };
const severalPopping: Popping = {
  first: 3, type: ValueType.zset, find: findSortedSet, about: aboutCountedKey,
  pop(call, i, entry) {
    popWithKey(call, i, entry, Math.min(inHand.wanted, call.keyspaceOf(i).sortedSets.length(entry)), inHand.isMax);
  },
};

export const bzpopmin = popRow('bzpopmin', 'Removes and returns the member with the lowest score, waiting for one if need be.', false);
export const bzpopmax = popRow('bzpopmax', 'Removes and returns the member with the highest score, waiting for one if need be.', true);

export const bzmpop = shardRow('bzmpop', {
  arity: -5, flags: ['write', 'blocking', 'movablekeys'], keys: countedKeys('RW access delete', 2), extent: Extent.counted,
  since: '7.0.0', summary: 'Removes and returns members from one end of the first sorted set that there is, waiting for one if need be.',
  syntax: 'BZMPOP timeout numkeys key [key ...] <MIN | MAX> [COUNT count]',
  complexity: 'O(K) + O(M*log(N)) with K keys, N members of the sorted set, M of them popped',
  mayWait: () => true,
  execute(call) {
    const keyCount = call.int(2);
    if (!(keyCount >= 1)) return call.fail(errors.keyCountNotPositive);
    const sideAt = 3 + keyCount;
    if (sideAt >= call.argc) return call.fail(errors.syntax);
    const isMax = call.is(sideAt, maxWord);
    if (!isMax && !call.is(sideAt, minWord)) return call.fail(errors.syntax);
    const wanted = readPopCount(call, sideAt + 1);
    if (wanted === undefined) return;
    const timeoutMs = readTimeout(call, 1);
    if (timeoutMs === undefined) return;
    inHand.isMax = isMax;
    inHand.wanted = wanted;
    popOrWait(call, timeoutMs, sideAt, severalPopping);
  },
});

function popRow(name: string, summary: string, isMax: boolean): ShardCommand {
  const popping: Popping = {
    first: 1, type: ValueType.zset, find: findSortedSet, about: aboutKeyBeforeTimeout,
    pop(call, i, entry) {
      call.reply.array(3);
      call.reply.bulk(call.bytes, call.offset(i), call.length(i));
      pop(call, i, entry, 1, isMax ? PopFlag.highest : 0);
    },
  };
  return shardRow(name, {
    arity: -3, flags: ['write', 'blocking', 'fast'], keys: keysBeforeTimeout('RW access delete'),
    since: '5.0.0', summary, syntax: `${name.toUpperCase()} key [key ...] timeout`,
    complexity: 'O(log(N)) with N members of the sorted set',
    mayWait: () => true,
    execute(call) {
      const timeoutAt = call.argc - 1;
      const timeoutMs = readTimeout(call, timeoutAt);
      if (timeoutMs !== undefined) popOrWait(call, timeoutMs, timeoutAt, popping);
    },
  });
}
