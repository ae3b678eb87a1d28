/** BLPOP, BRPOP, BLMPOP: taking elements from an end of the first list that there is, or comes to be. */
import { ValueType } from '../../keyspace/entry.ts';
import * as errors from '../../protocol/errors.ts';
import { readTimeout } from '../call/timeout.ts';
import { readPopCount } from '../call/pop-count.ts';
import { aboutCountedKey, aboutKeyBeforeTimeout, popOrWait, type Popping } from '../call/pop-or-wait.ts';
import { type ShardCommand, usualQuickArgc } from '../table/command.ts';
import { countedKeys, keysBeforeTimeout } from '../table/key-specs.ts';
import { Extent } from '../call/extent-kinds.ts';
import { findList, readSide } from './elements.ts';
import { popOne, popWithKey } from './pop.ts';
import { shardRow } from './family.ts';

/** What the BLMPOP in hand asks for. */
const inHand = { isLeft: false, count: 0 };
const severalPopping: Popping = {
  first: 3, type: ValueType.list, find: findList, about: aboutCountedKey,
  pop: (call, i, entry) => popWithKey(call, i, entry, inHand.isLeft, inHand.count),
};

export const blpop = row('blpop', 'Takes the first element of the first list that there is, waiting for one if need be.', true);
export const brpop = row('brpop', 'Takes the last element of the first list that there is, waiting for one if need be.', false);

export const blmpop = shardRow('blmpop', {
  arity: -5, flags: ['write', 'blocking', 'movablekeys'], keys: countedKeys('RW access delete', 2), extent: Extent.counted,
  since: '7.0.0', summary: 'Takes elements from an end of the first list that there is among several keys, waiting for one if need be.',
  syntax: 'BLMPOP timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count]', complexity: 'O(N+M) with N keys and M elements returned',
  mayWait: () => true,
  execute(call) {
    const keyCount = call.int(2);
    if (!(keyCount > 0)) return call.fail(errors.keyCountNotPositive);
    const sideAt = keyCount + 3;
    if (sideAt >= call.argc) return call.fail(errors.syntax);
    const isLeft = readSide(call, sideAt);
    if (isLeft === undefined) return;
    const count = readPopCount(call, sideAt + 1);
    if (count === undefined) return;
    const timeoutMs = readTimeout(call, 1);
    if (timeoutMs === undefined) return;
    inHand.isLeft = isLeft;
    inHand.count = count;
    popOrWait(call, timeoutMs, sideAt, severalPopping);
  },
});

function row(name: string, summary: string, isLeft: boolean): ShardCommand {
  const popping: Popping = {
    first: 1, type: ValueType.list, find: findList, about: aboutKeyBeforeTimeout,
    pop(call, i, entry) {
      call.reply.array(2);
      call.reply.bulk(call.bytes, call.offset(i), call.length(i));
      popOne(call, i, entry, isLeft);
    },
  };
  return shardRow(name, {
    arity: -3, flags: ['write', 'blocking'], keys: keysBeforeTimeout('RW access delete'),
    since: '2.0.0', summary, syntax: `${name.toUpperCase()} key [key ...] timeout`, complexity: 'O(N) with N keys',
    quickArgc: usualQuickArgc,
    mayWait: () => true,
    execute(call) {
      const timeoutAt = call.argc - 1;
      const timeoutMs = readTimeout(call, timeoutAt);
      if (timeoutMs !== undefined) popOrWait(call, timeoutMs, timeoutAt, popping);
    },
  });
}
