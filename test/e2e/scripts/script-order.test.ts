/**
 * Scripts that make up names of keys, between commands for one shard and for several: each sees what all before it have done, and a
 * client's commands are executed in its order. Every script tells its place in the one order of all, in which a model repeats them.
 */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { gatherCrowd } from '../../support/crowd.ts';
import type { Word } from '../../support/resp-client.ts';

const seed = Number(process.env['TEST_SEED'] ?? 41);
const [rounds, pipeline, accounts] = [60, 24, 8];
/** Moves as much as there is, and tells its place in the order, what it moved, and the sum of all accounts. */
const transfer = `
local place = redis.call('INCR', 'place')
local from, to = 'account:' .. ARGV[1], 'account:' .. ARGV[2]
local amount = math.min(tonumber(ARGV[3]), tonumber(redis.call('GET', from) or 0))
redis.call('DECRBY', from, amount)
redis.call('INCRBY', to, amount)
local sum = 0
for i = 0, ${accounts - 1} do sum = sum + tonumber(redis.call('GET', 'account:' .. i) or 0) end
return {place, amount, sum}`;

interface Transfer {
  readonly from: number;
  readonly to: number;
  readonly most: number;
  readonly answer: readonly number[];
}

const crowd = gatherCrowd(3);

test(`calls of several clients are one after the other (TEST_SEED=${seed})`, async () => {
  const [first] = crowd.clients;
  await first!.call('MSET', ...Array.from({ length: accounts }, (_, i) => [`account:${i}`, 100]).flat());
  const digest = String(await first!.call('SCRIPT', 'LOAD', transfer));
  const done = await Promise.all(crowd.clients.map(async (client, index) => {
    const random = new Random(seed + index);
    const own: Transfer[] = [];
    let count = 0;
    for (let round = 0; round < rounds; round++) {
      const calls = Array.from({ length: 1 + random.below(pipeline) }, () => ({ kind: random.below(4), from: random.below(accounts), to: random.below(accounts), most: random.below(150) }));
      const answers = await client.pipeline(calls.map(({ kind, from, to, most }): Word[] => {
        if (kind === 0) return ['INCR', `own:${index}`];
        if (kind === 1) return ['MGET', `own:${index}`, ...Array.from({ length: accounts }, (_, i) => `account:${(i + from) % accounts}`)];
        return ['EVALSHA', digest, 0, from, to, most];
      }));
      const seen: unknown[] = [];
      const due: unknown[] = [];
      for (const [i, { kind, from, to, most }] of calls.entries()) {
        if (kind === 0) due.push(++count);
        if (kind === 0) seen.push(answers[i]);
        if (kind === 1) due.push([count, accounts * 100]);
        if (kind === 1) seen.push(ownAndSum(answers[i] as (string | null)[]));
        if (kind > 1) own.push({ from, to, most, answer: answers[i] as number[] });
      }
      expect(seen).toEqual(due);
    }
    expect(own.map(({ answer }) => answer[0])).toEqual(own.map(({ answer }) => answer[0]!).toSorted((a, b) => a - b));
    return own;
  }));
  const balances = Array.from({ length: accounts }, () => 100);
  const inOrder = done.flat().toSorted((a, b) => a.answer[0]! - b.answer[0]!);
  for (const [i, { from, to, most, answer }] of inOrder.entries()) {
    const amount = Math.min(most, balances[from]!);
    balances[from]! -= amount;
    balances[to]! += amount;
    expect(answer).toEqual([i + 1, amount, accounts * 100]);
  }
  expect(await first!.call('MGET', ...balances.map((_, i) => `account:${i}`))).toEqual(balances.map(String));
});

function ownAndSum([own, ...balances]: readonly (string | null)[]): [number, number] {
  return [Number(own), balances.reduce((sum, balance) => sum + Number(balance), 0)];
}
