import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { KeyedItems } from '../../../src/structures/keyed-items.ts';
import { seed } from '../base/seed.ts';

it('sorts by keys and then by the order of ties, as Array.sort does', () => {
  const random = new Random(seed);
  const list = new KeyedItems();
  for (const length of [0, 1, 2, 8, 9, 17, 64, 65, 1000, 20_000, 33]) {
    for (const range of [1, 5, 2 ** 30]) {
      const model = Array.from({ length }, (_, item) => ({ key: random.below(range) / 4 - 1, item }));
      list.clear();
      for (const { key, item } of model) list.push(key, item);
      list.sort({ compare: (a, b) => b - a });
      model.sort((a, b) => a.key - b.key || b.item - a.item);
      expect(model.findIndex(({ key, item }, i) => list.keys[i] !== key || list.items[i] !== item)).toBe(-1);
    }
  }
});

it.each([1, -1])('compares items that come in order, in direction %d, about once each', (direction) => {
  const list = new KeyedItems();
  for (let item = 0; item < 1000; item++) list.push(0, item * direction);
  let count = 0;
  list.sort({ compare: (a, b) => (count++, a - b) });
  expect(count).toBeLessThanOrEqual(1000);
  expect(list.items[0]).toBe(Math.min(0, 999 * direction));
});
