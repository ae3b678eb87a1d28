import { expect, it } from 'vitest';
import { ChurnMap } from '../../../src/base/churn-map.ts';
import { Random } from '../../../src/base/random.ts';

it.each([20, 3000])('has what a Map has, with up to %i keys', (keyCount) => {
  const random = new Random(keyCount);
  const [map, model] = [new ChurnMap<number, number>(), new Map<number, number>()];
  for (let step = 0; step < 40_000; step++) {
    const key = random.below(4) === 0 ? 0 : random.below(keyCount);
    // The map grows and shrinks in turn.
    if (random.below(10) < (step % 20_000 < 10_000 ? 8 : 1)) for (const each of [map, model]) each.set(key, step);
    else if (map.delete(key) !== model.delete(key)) throw new Error(`the deletion in step ${step} differs`);
    if (step % 1000 !== 0) continue;
    const seen = new Map<number, number>();
    map.forEach((value, each) => seen.set(each, value));
    expect([map.size, seen, new Set(map.keys())]).toEqual([model.size, model, new Set(model.keys())]);
    expect(new Set(Array.from(model, () => map.nextKey()))).toEqual(new Set(model.keys()));
  }
  map.clear();
  expect([map.size, map.nextKey(), map.has(0)]).toEqual([0, undefined, false]);
});
