/** Scripts of two threads that overlap in time: neither disturbs the seed or the options of the other. */
import { expect, test } from 'vitest';
import { SharedJsonOptions } from '../../src/lua/libraries/json-options.ts';
import { RandomNumbers } from '../../src/lua/libraries/random-numbers.ts';

test('a script that has set a seed gets its numbers, and others go on behind them once it has ended', () => {
  const memory = new BigInt64Array(1);
  const [seeded, other, alone, unseeded] = [new RandomNumbers(memory), new RandomNumbers(memory), new RandomNumbers(), new RandomNumbers()];
  for (const each of [seeded, alone]) each.seed(7);
  expect([seeded.next(), other.next(), seeded.next(), other.next()]).toEqual([alone.next(), unseeded.next(), alone.next(), unseeded.next()]);
  seeded.endScript();
  expect([other.next(), seeded.next()]).toEqual([alone.next(), alone.next()]);
});

test('an option counts for others once its script has ended, and two scripts keep what each has set', () => {
  const memory = new Uint32Array(16);
  const [one, other] = [new SharedJsonOptions(memory), new SharedJsonOptions(memory)];
  one.set('precision', 3);
  other.beginScript();
  expect(other.options.precision).toBe(14);
  other.set('encodesInvalid', 'null');
  for (const each of [one, other]) each.endScript();
  for (const each of [one, other]) {
    each.beginScript();
    expect(each.options).toMatchObject({ precision: 3, encodesInvalid: 'null', decodesInvalid: true });
  }
});
