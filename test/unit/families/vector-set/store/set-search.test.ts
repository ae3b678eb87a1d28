/** Searches between whose parts the set changes. What they find without changes is in vector-sets.test.ts. */
import { describe, expect, test } from 'vitest';
import type { SetSearch } from '../../../../../src/families/vector-set/store/set-search.ts';
import { VectorForm } from '../../../../../src/families/vector-set/graph/vector-form.ts';
import type { NodeFilter } from '../../../../../src/families/vector-set/graph/vector-graph.ts';
import { EagerMover, moveEnd } from '../../../../../src/memory/block-mover.ts';
import { sized } from '../../../../support/long-run.ts';
import { checkGraph } from './check-graph.ts';
import { VectorSetFixture } from './vector-set-fixture.ts';

const elementCount = sized(400, 700);
const seeds = Array.from({ length: sized(2, 12) }, (_, i) => i + 1);

function filled(seed: number, form: number = VectorForm.bytes): VectorSetFixture {
  const fixture = new VectorSetFixture(seed, form);
  for (let i = 0; i < elementCount; i++) fixture.put(`element:${i}`, undefined, i % 3 === 0 ? '{"a":1}' : undefined);
  return fixture;
}

/** Adds and removes some elements, and gives others new vectors, with which they keep their attributes. */
function change(fixture: VectorSetFixture, mostChanges: number): void {
  const { random, model } = fixture;
  for (let left = random.below(mostChanges + 1); left > 0; left--) {
    const name = `element:${random.below(elementCount * 1.3)}`;
    if (model.has(name) && random.below(2) === 0) fixture.remove(name);
    else fixture.put(name);
  }
}

/** Offers all blocks of the set, which must stay while a search has their addresses. */
function compact({ arena, sets, entry }: VectorSetFixture): void {
  const mover = new EagerMover(arena);
  sets.moveHead(entry, mover);
  for (let rank = 0; rank !== moveEnd;) rank = sets.moveSome(entry, mover, rank);
}

/** Goes on with a search to its end, and lets the set change after each part. Returns what it finds. */
function findMeanwhile(fixture: VectorSetFixture, search: SetSearch, mostChanges = 12): string[] {
  while (search.goOn()) {
    search.interrupt();
    change(fixture, mostChanges);
    compact(fixture);
  }
  change(fixture, mostChanges);
  const names = fixture.namesFound(search);
  search.close();
  return names;
}

function withAttribute({ sets }: VectorSetFixture): NodeFilter {
  return { effortMax: 0, accepts: (node) => sets.attributeOffset(node) !== 0 };
}

describe.each(seeds)('while a set changes, with seed %d,', (seed) => {
  test('a comparison with all elements finds those that were nearest when it began', () => {
    const fixture = filled(seed, seed % 2 === 0 ? VectorForm.bytes : VectorForm.floats);
    for (const filter of [undefined, withAttribute(fixture)]) {
      const vector = fixture.vector();
      const terms = { effort: 40, isExact: true, filter };
      const wanted = fixture.find(vector, terms);
      expect(findMeanwhile(fixture, fixture.search(vector, terms))).toEqual(wanted);
      fixture.check();
    }
    fixture.free();
  });

  test('a search through the graph finds each element at most once, and nearly all that were nearest when it began', () => {
    const fixture = filled(seed);
    const vector = fixture.vector();
    const names = new Set(fixture.model.keys());
    const nearest = new Set(fixture.find(vector, { effort: 10, isExact: true }));
    const found = findMeanwhile(fixture, fixture.search(vector, { effort: 120 }), 4);
    expect(new Set(found).size).toBe(found.length);
    expect(found.filter((name) => !names.has(name))).toEqual([]);
    expect(found.filter((name) => nearest.has(name)).length).toBeGreaterThan(7);
    fixture.check();
    fixture.free();
  });
});

test('others search and add while a search is interrupted', () => {
  const fixture = filled(3);
  const [slow, quick] = [fixture.vector(), fixture.vector()];
  const wanted = fixture.find(slow, { effort: 20, isExact: true });
  const search = fixture.search(slow, { effort: 20, isExact: true });
  while (search.goOn()) {
    search.interrupt();
    fixture.put('another', quick);
    expect(fixture.find(quick, { effort: 50 })[0]).toBe('another');
    fixture.remove('another');
    checkGraph(fixture.sets, fixture.entry);
  }
  expect(fixture.namesFound(search)).toEqual(wanted);
  search.close();
  fixture.check();
  fixture.free();
});

test('a search is lost with its set, whose memory comes back at once', () => {
  const fixture = filled(4);
  const search = fixture.search(fixture.vector(), { effort: 100, isExact: true });
  expect(search.goOn()).toBe(true);
  search.interrupt();
  change(fixture, 20);
  expect(search.isLost).toBe(false);
  fixture.free();
  expect(search.isLost).toBe(true);
  search.close();
});
