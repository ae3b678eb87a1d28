/** A vector set for tests, and the vectors that it was given by the names of their elements. */
import { assert } from '../../../../../src/base/assert.ts';
import { Random } from '../../../../../src/base/random.ts';
import { type SearchTerms, SetSearch } from '../../../../../src/families/vector-set/store/set-search.ts';
import { VectorSets } from '../../../../../src/families/vector-set/store/vector-sets.ts';
import { Purpose } from '../../../../../src/memory/arena.ts';
import { VectorForm } from '../../../../../src/families/vector-set/graph/vector-form.ts';
import { nameAt } from '../../../../../src/families/vector-set/graph/vector-node.ts';
import { FailingArena } from '../../../structures/failing-arena.ts';
import { checkGraph } from './check-graph.ts';

const dimension = 24;
const entryBytes = 32;
/** Components are up to 800, and a byte tells 127 steps of that. */
const greatestError = 5;

export class VectorSetFixture {
  readonly arena = FailingArena.make();
  readonly sets = new VectorSets(this.arena);
  readonly entry: number;
  readonly model = new Map<string, Float32Array>();
  readonly random: Random;
  readonly #form: number;

  constructor(seed: number, form: number = VectorForm.bytes, degree = 8) {
    this.random = new Random(seed);
    this.#form = form;
    this.entry = this.arena.alloc(entryBytes, Purpose.entry);
    this.sets.create(this.entry, { form, dimension, degree, inputDimension: 0 });
  }

  /** Returns a vector near one of a few centres, as those of real texts and pictures are. */
  vector(): Float32Array {
    const centre = new Random(this.random.below(12));
    return Float32Array.from({ length: dimension }, () => centre.below(1000) - 500 + this.random.below(600) - 300);
  }

  put(name: string, vector = this.vector(), attribute?: string): void {
    const isNew = this.sets.put(this.entry, {
      name: rangeOf(name), vector: vector.slice(), attribute: attribute === undefined ? undefined : rangeOf(attribute), effort: 60,
    });
    assert(isNew !== this.model.has(name), 'an addition tells whether the element is new');
    this.model.set(name, vector);
  }

  remove(name: string): void {
    this.sets.remove(this.entry, this.sets.find(this.entry, rangeOf(name)));
    this.model.delete(name);
  }

  /** Asserts that the set is whole and has what it was given. */
  check(): void {
    if (this.model.size > 0) checkGraph(this.sets, this.entry);
    assert(this.sets.length(this.entry) === this.model.size, 'the set has as many elements as it was given');
    for (const [name, vector] of this.model) {
      const kept = this.sets.vectorOf(this.entry, this.sets.find(this.entry, rangeOf(name)));
      const isAlike = (component: number, i: number): boolean => (
        this.#form === VectorForm.bits ? (component > 0 ? 1 : -1) === kept[i] : Math.abs(kept[i]! - component) < greatestError
      );
      assert(vector.every(isAlike), 'an element has the vector that it was given last');
    }
    assert(this.sets.usedBytes(this.entry) + this.arena.capacityBytes(this.entry) === this.arena.usedBytes, 'the memory of the set is counted');
  }

  /** Frees the set in steps, and asserts that nothing is left. */
  free(): void {
    while (!this.sets.freeSome(this.entry, 20));
    this.arena.free(this.entry, Purpose.entry);
    assert(this.arena.usedBytes === 0, 'nothing is left of a set that was freed');
    this.arena.check();
  }

  /** Returns which part of the nearest 10 elements searches find. */
  recall(effort: number): number {
    let found = 0;
    const searches = 60;
    for (let i = 0; i < searches; i++) {
      const vector = this.vector();
      const wanted = new Set(this.find(vector, { effort: 10, isExact: true }));
      found += this.find(vector, { effort }).slice(0, 10).filter((name) => wanted.has(name)).length;
    }
    return found / searches / 10;
  }

  search(vector: Float32Array, terms: SearchTerms): SetSearch {
    return new SetSearch(this.sets, this.entry, vector.slice(), terms);
  }

  /** Returns the names of the elements that a search finds, the nearest first. */
  find(vector: Float32Array, terms: SearchTerms): string[] {
    const search = this.search(vector, terms);
    while (search.goOn());
    return this.namesFound(search);
  }

  namesFound(search: SetSearch): string[] {
    const { sets, arena } = this;
    const count = search.end();
    return [...search.graph.nearest.subarray(0, count)].map((node) => {
      const offset = node * 8 + nameAt;
      return Buffer.from(arena.u8.slice(offset, offset + sets.nameLength(node))).toString();
    });
  }
}

export function rangeOf(text: string): { bytes: Buffer; offset: number; length: number } {
  const bytes = Buffer.from(text);
  return { bytes, offset: 0, length: bytes.length };
}
