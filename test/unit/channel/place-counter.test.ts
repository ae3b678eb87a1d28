import { expect, it } from 'vitest';
import { Layout } from '../../../src/channel/layout.ts';
import { PlaceCounter } from '../../../src/channel/place-counter.ts';
import { twoViews } from './two-views.ts';

it('gives a place to one of two doors, and to none while it is frozen', () => {
  const [one, other] = twoViews((layout) => new PlaceCounter(layout));
  expect([one.read(), other.read(), one.tryAdvance(), other.tryAdvance()]).toEqual([true, true, true, false]);
  other.read();
  one.freeze();
  expect([other.tryAdvance(), other.readUnfrozen(), one.tryAdvance()]).toEqual([false, false, true]);
  one.unfreeze();
  expect([other.readUnfrozen(), other.tryAdvance(), other.seenPlace]).toEqual([true, true, 3]);
});

it.each([2 ** 30, 2 ** 31, 2 ** 32, 2 ** 45])('counts on beyond %d, and renews its checkpoint', (boundary) => {
  const buffer = new SharedArrayBuffer(Layout.bytesOf((layout) => new PlaceCounter(layout)));
  const [counter, layout] = [new PlaceCounter(new Layout(buffer)), new Layout(buffer)];
  const [word, checkpoint] = [layout.words(1), layout.floats(1)];
  word[0] = (boundary - 2) * 2;
  checkpoint[0] = boundary - 2 ** 19;
  const places = [0, 1, 2].map(() => counter.read() && counter.tryAdvance() && counter.seenPlace);
  expect([...places, checkpoint[0]]).toEqual([boundary - 1, boundary, boundary + 1, boundary]);
});
