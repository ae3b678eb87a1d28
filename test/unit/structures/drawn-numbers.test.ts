import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { DrawnNumbers } from '../../../src/structures/drawn-numbers.ts';
import { seed } from '../base/seed.ts';

test('a number is new once in each use, as in a Set', () => {
  const [drawn, random] = [new DrawnNumbers(), new Random(seed)];
  for (const count of [1, 5, 40_000, 5, 100]) {
    for (const step of [1, 2 ** 15]) {
      const model = new Set<number>();
      const numbers = Array.from({ length: count * 2 }, () => random.below(count) * step);
      drawn.begin(count);
      const wrong = numbers.filter((number) => drawn.add(number) !== model.size < model.add(number).size);
      drawn.end();
      expect(wrong).toEqual([]);
    }
  }
});
