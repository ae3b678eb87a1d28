/** One query vector against the vectors of a field. The graph is walked only where that compares fewer vectors than the filter has. */
import { DistanceHeap } from '../../vector-set/graph/distance-heap.ts';
import { encodeVector, normalize, vectorBytes } from '../../vector-set/graph/vector-form.ts';
import { GraphWord } from '../../vector-set/graph/vector-graph.ts';
import type { Nearest } from '../query-tree.ts';
import { elementBytes } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { type Documents, Fact } from './document.ts';
import { end, type Matcher, passed } from './matchers.ts';
import { Ranking } from './ranking.ts';
import type { Steps } from './steps.ts';
import { decodeVector, isFinite } from './vector-elements.ts';
import type { VectorIndex } from './vector-index.ts';

export interface VectorFilter {
  readonly matcher: Matcher;
  isVisible(document: number): boolean;
  /** The number of candidates between two yields. */
  readonly stride: number;
}

/** A vector in the form of some nodes. */
interface Form {
  readonly form: number;
  readonly bytes: Uint8Array;
  readonly range: number;
}

/** A walk compares about so many vectors for each that it is to keep. */
const comparedPerKept = 20;
const batchNodes = 64;
const nodesPerStep = 4;
/** So many more than were asked for are taken from the graph, since bytes may put near neighbours in the wrong order. */
const spareCount = 10;
const firstRangeEffort = 64;

export class VectorSearch {
  readonly #vectors: VectorIndex;
  readonly #documents: Documents;
  readonly #column: number;
  readonly #exact: Form;
  readonly #coarse: Form;

  constructor(vectors: VectorIndex, documents: Documents, column: number, blob: string) {
    const { field, exactForm, graphForm } = vectors;
    const expected = field.dimension * elementBytes[field.elementType];
    if (blob.length !== expected) {
      throw new SearchError(`Error parsing vector similarity query: query vector blob size (${blob.length}) does not match index's expected size (${expected}).`);
    }
    const vector = decodeVector(field, Buffer.from(blob, 'latin1'), 0);
    if (!isFinite(vector)) throw new SearchError('Error parsing vector similarity query: an element of the vector is not a finite 32-bit float');
    if (field.metric === 'COSINE') normalize(vector, vector.length);
    this.#vectors = vectors;
    this.#documents = documents;
    this.#column = column;
    this.#exact = formOf(exactForm, vector);
    this.#coarse = graphForm === exactForm ? this.#exact : formOf(graphForm, vector);
  }

  /** Returns the exact distance of a document's nearest vector, or undefined if it has none. */
  distanceOf(document: number): number | undefined {
    const documents = this.#documents;
    const comparer = this.#comparerFor(this.#exact);
    let least: number | undefined;
    for (let at = documents.valuesAt(document, this.#column); at < documents.valuesAt(document, this.#column + 1); at++) {
      least = Math.min(least ?? Infinity, comparer.distanceTo(this.#vectors.exactOf(documents.arena.f64[at]!)));
    }
    return least;
  }

  /** Returns the nearest documents that pass a filter, with their distances. */
  *nearest({ count, efRuntime, isExact = false }: Nearest, filter: VectorFilter): Steps<Map<number, number>> {
    const vectors = this.#vectors;
    const { matcher, isVisible } = filter;
    const kept = count + spareCount;
    const effort = Math.max(kept, efRuntime ?? vectors.field.efRuntime);
    if (count === 0) return new Map();
    if (!isExact && vectors.linkedCount > 0 && matcher.estimate ** 2 > comparedPerKept * effort * vectors.linkedCount && matcher.estimate > vectors.unlinkedCount) {
      const nodes = yield* this.#byGraph(effort, kept, (document) => matcher.has(document) && isVisible(document), matcher.estimate);
      const found = yield* this.#exactly(nodes ?? [], count);
      if (found.size === count) return found;
    }
    return yield* this.#exactly(yield* this.#byFilter(filter, kept, isExact ? this.#exact : this.#coarse), count);
  }

  /** Returns the documents within a radius, or undefined if it is cheaper to compare each. */
  *withinByGraph(radius: number, isSeen: (document: number) => boolean): Steps<Map<number, number> | undefined> {
    const vectors = this.#vectors;
    for (let effort = Math.max(firstRangeEffort, vectors.field.efRuntime); effort * comparedPerKept + vectors.unlinkedCount < vectors.linkedCount; effort *= 4) {
      const nodes = yield* this.#byGraph(effort, effort, isSeen, Infinity);
      const found = yield* this.#exactly(nodes!, effort);
      const within = new Map([...found].filter(([, distance]) => distance <= radius));
      // The walk has looked far enough if half of what it has kept lies outside.
      if (within.size < found.size / 2) return within;
    }
    return undefined;
  }

  /** Returns the nearest `kept` nodes that a walk meets or that are unlinked; undefined if it has compared more than `comparedMax`. */
  *#byGraph(effort: number, kept: number, accepts: (document: number) => boolean, comparedMax: number): Steps<number[] | undefined> {
    const vectors = this.#vectors;
    const { tools } = vectors;
    const isWanted = (node: number): boolean => vectors.documentOf(node) !== 0 && accepts(vectors.documentOf(node));
    const heap = new DistanceHeap();
    if (tools.arena.i32[vectors.graphRoot + GraphWord.entry] === 0) return [];
    while (tools.isWalking) yield;
    tools.isWalking = true;
    try {
      const graph = tools.walker;
      graph.open(vectors.graphRoot);
      graph.comparer.takeVector(this.#coarse.bytes, this.#coarse.range);
      graph.begin(graph.descendTo(0), 0, effort, { effortMax: 0, accepts: isWanted });
      for (let steps = 0; graph.goOn(nodesPerStep); steps += nodesPerStep) {
        if (steps * vectors.degree > comparedMax && steps > 2 * effort) return undefined;
        yield;
      }
      for (let i = Math.min(kept, graph.end()) - 1; i >= 0; i--) heap.push(-graph.distances[i]!, graph.nearest[i]!);
    } finally {
      tools.isWalking = false;
    }
    const unlinked = vectors.unlinked();
    yield* this.#compare(() => {
      const node = unlinked.take();
      return node === end || isWanted(node) ? node : passed;
    }, heap, { kept, stride: batchNodes, form: this.#coarse });
    return drained(heap);
  }

  *#byFilter({ matcher, isVisible, stride }: VectorFilter, kept: number, form: Form): Steps<number[]> {
    const documents = this.#documents;
    const heap = new DistanceHeap();
    yield* this.#compare(() => {
      const document = matcher.next();
      if (document <= 0) return document;
      const at = documents.valuesAt(document, this.#column);
      const count = documents.valuesAt(document, this.#column + 1) - at;
      return count === 0 || !isVisible(document) ? passed : count === 1 ? documents.arena.f64[at]! : this.#nearestNode(at, count);
    }, heap, { kept, stride: Math.min(stride, batchNodes), form });
    return drained(heap);
  }

  /** Keeps the nearest of all nodes that `next` gives in a heap, whose keys are below zero. */
  *#compare(next: () => number, heap: DistanceHeap, { kept, stride, form }: { kept: number; stride: number; form: Form }): Steps {
    const batch: number[] = [];
    for (let node = passed; node !== end; batch.length = 0) {
      for (let left = stride; left > 0 && (node = next()) !== end; left--) if (node !== passed) batch.push(node);
      const comparer = this.#comparerFor(form);
      for (let i = 0; i < batch.length; i++) comparer.nodes[i] = form === this.#exact ? this.#vectors.exactOf(batch[i]!) : batch[i]!;
      if (batch.length > 0) comparer.measure(batch.length);
      for (let i = 0; i < batch.length; i++) keep(heap, kept, comparer.distances[i]!, batch[i]!);
      yield;
    }
  }

  /** Returns the nearest `count` of the documents of some nodes. Ties go to the older document. */
  *#exactly(nodes: readonly number[], count: number): Steps<Map<number, number>> {
    const ranking = new Ranking(this.#documents, count, false);
    const seen = new Set<number>();
    for (const node of nodes) {
      const document = this.#vectors.documentOf(node);
      if (!seen.has(document)) ranking.offer({ document, age: this.#documents.fact(document, Fact.age), score: 0, rank: this.distanceOf(document) });
      if (seen.add(document).size % batchNodes === 0) yield;
    }
    const found = new Map<number, number>();
    for (let match = ranking.pop(); match !== undefined; match = ranking.pop()) if (found.set(match.document, match.rank as number).size % batchNodes === 0) yield;
    return found;
  }

  #nearestNode(at: number, count: number): number {
    const comparer = this.#comparerFor(this.#exact);
    const nodes = [...this.#documents.arena.f64.subarray(at, at + count)];
    const distances = nodes.map((node) => comparer.distanceTo(this.#vectors.exactOf(node)));
    return nodes[distances.indexOf(distances.reduce((a, b) => Math.min(a, b)))]!;
  }

  #comparerFor({ form, bytes, range }: Form): VectorIndex['tools']['comparer'] {
    const { comparer } = this.#vectors.tools;
    comparer.prepare(form, this.#vectors.field.dimension);
    comparer.takeVector(bytes, range);
    return comparer;
  }
}

function formOf(form: number, vector: Float32Array): Form {
  const bytes = Buffer.allocUnsafe(vectorBytes(form, vector.length)).fill(0);
  return { form, bytes, range: encodeVector(form, vector, vector.length, bytes, 0) };
}

function keep(heap: DistanceHeap, count: number, distance: number, ref: number): void {
  if (heap.length === count) {
    if (distance >= -heap.topKey) return;
    heap.pop();
  }
  heap.push(-distance, ref);
}

function drained(heap: DistanceHeap): number[] {
  return Array.from({ length: heap.length }, () => heap.pop());
}
