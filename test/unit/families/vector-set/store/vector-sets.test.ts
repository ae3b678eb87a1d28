import { describe, expect, test } from 'vitest';
import { ArenaFullError } from '../../../../../src/memory/arena.ts';
import { VectorForm } from '../../../../../src/families/vector-set/graph/vector-form.ts';
import { sized } from '../../../../support/long-run.ts';
import { checkGraph } from './check-graph.ts';
import { VectorSetFixture } from './vector-set-fixture.ts';

/** Puts an element with so many allocations. Returns false if they are too few. */
function putsWith(fixture: VectorSetFixture, allowed: number, name: string): boolean {
  fixture.arena.failsAfter = allowed;
  try {
    fixture.put(name, undefined, 'a longer text');
    return true;
  } catch (error) {
    if (error instanceof ArenaFullError) return false;
    throw error;
  } finally {
    fixture.arena.failsAfter = Infinity;
  }
}

// Only search indexes have points.
describe.each(Object.entries(VectorForm).filter(([name]) => name !== 'points'))('a vector set of %s', (_, form) => {
  test('has what random changes have left, and gives all memory back', () => {
    const fixture = new VectorSetFixture(form + 1, form);
    for (let step = 0; step < sized(300, 900); step++) {
      const name = `element:${fixture.random.below(150)}`;
      if (fixture.model.has(name) && fixture.random.below(3) > 0) fixture.remove(name);
      else fixture.put(name, undefined, fixture.random.below(2) === 0 ? undefined : '{"a":1}');
      if (step % 150 === 149) fixture.check();
    }
    for (const name of fixture.model.keys()) fixture.remove(name);
    fixture.check();
    expect(fixture.sets.length(fixture.entry)).toBe(0);
    fixture.free();
  });
});

test('searches find the nearest elements, also after half of them were removed', () => {
  const fixture = new VectorSetFixture(5, VectorForm.bytes, 16);
  for (let i = 0; i < sized(500, 1200); i++) fixture.put(`element:${i}`);
  expect(fixture.recall(100)).toBeGreaterThan(0.98);
  for (let i = 0; i < sized(500, 1200); i += 2) fixture.remove(`element:${i}`);
  checkGraph(fixture.sets, fixture.entry);
  expect(fixture.recall(100)).toBeGreaterThan(0.98);
  fixture.free();
});

test('an element that is alone gets other vectors', () => {
  const fixture = new VectorSetFixture(8);
  for (let i = 0; i < 5; i++) fixture.put('element');
  fixture.check();
  fixture.put('another');
  fixture.check();
  expect(fixture.find(fixture.vector(), { effort: 5 }).toSorted()).toEqual(['another', 'element']);
  fixture.free();
});

test('elements with equal vectors are all found', () => {
  const fixture = new VectorSetFixture(6);
  const vector = fixture.vector();
  for (let i = 0; i < 300; i++) fixture.put(`element:${i}`, vector);
  fixture.check();
  expect(new Set(fixture.find(vector, { effort: 300 })).size).toBe(300);
  fixture.free();
});

test('an element for which there is no memory changes nothing', () => {
  const fixture = new VectorSetFixture(7);
  for (let i = 0; i < 40; i++) fixture.put(`element:${i}`, undefined, 'text');
  const used = fixture.arena.usedBytes;
  for (const name of ['element:7', 'a new one']) {
    let allowed = 0;
    while (!putsWith(fixture, allowed, name)) {
      expect(fixture.arena.usedBytes).toBe(used);
      fixture.check();
      allowed++;
    }
    expect(allowed).toBeGreaterThan(1);
    fixture.check();
    if (name === 'element:7') fixture.put(name, undefined, 'text');
  }
  fixture.free();
});
