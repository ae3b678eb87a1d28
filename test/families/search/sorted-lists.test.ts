/** The sorted lists of indexes against a sorted array. */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { NumberLists } from '../../../src/families/search/shard/number-lists.ts';
import { Cursor } from '../../../src/families/search/shard/sorted-lists.ts';
import { Arena } from '../../../src/memory/arena.ts';
import { seed } from '../../unit/base/seed.ts';

test(`numbers stay in order while a list grows and shrinks, and all memory comes back (TEST_SEED=${seed})`, () => {
  const random = new Random(seed);
  const arena = Arena.create({ initialBytes: 2 ** 20, maxBytes: 2 ** 26 });
  const lists = new NumberLists(arena);
  const root = arena.rootIndex;
  const odd = [-Infinity, -1e300, -5e-324, 0, 5e-324, 1 + 2 ** -52, 2 ** 53, Infinity];
  const draw = () => (random.below(10) === 0 ? odd[random.below(odd.length)]! : (random.below(4000) - 2000) / 7);
  const model: [value: number, document: number][] = [];
  let documents = 0;
  for (const size of [3000, 200, 1500, 0]) {
    while (model.length !== size) {
      if ((model.length < size) === (random.below(5) > 0) || model.length === 0) {
        model.push([draw(), ++documents]);
        lists.at(...model.at(-1)!).add(root);
      } else {
        const [gone] = model.splice(random.below(model.length), 1);
        if (!lists.at(...gone!).remove(root) || lists.remove(root)) throw new Error(`${gone!.join()} is not removed exactly once`);
      }
    }
    model.sort(([a, x], [b, y]) => (a === b ? x - y : a - b));
    const listed: number[] = [];
    for (const cursor = new Cursor(lists, root); cursor.at !== 0; cursor.next()) listed.push(arena.i32[cursor.at + 2]!);
    expect(listed).toEqual(model.map(([, document]) => document));
    const cursor = new Cursor(lists, root);
    for (const value of Array.from({ length: 40 }, draw).toSorted((a, b) => Number(a > b) - Number(a < b))) {
      lists.at(value, 0);
      cursor.seek();
      expect(cursor.at && arena.i32[cursor.at + 2]).toBe(model.find(([own]) => own >= value)?.[1] ?? 0);
    }
  }
  expect(arena.usedBytes).toBe(0);
});
