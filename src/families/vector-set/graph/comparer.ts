/**
 * Compares a query with many nodes at once, by WebAssembly code that reads their vectors in the arena (distance-code.ts). Each thread has
 * one for each arena whose vectors it compares.
 */
import type { Arena } from '../../../memory/arena.ts';
import { assemble } from '../../../memory/wasm-assembler.ts';
import { compileWasm, linkWasm, newScratchMemory } from '../../../memory/wasm-memory.ts';
import { hasSimd } from '../../../memory/wasm-program.ts';
import { distanceCode, distancesAt, listAt, listMax, scratchPages } from './distance-code.ts';
import { type DistanceSteps, scalarSteps, simdSteps } from './distance-steps.ts';
import { VectorForm, vectorBytes } from './vector-form.ts';
import { floatAt, nodeBytes, NodeWord } from './vector-node.ts';

type Take = (node: number, size: number) => void;
type Measure = (count: number, size: number, range: number, isLong: number) => void;

interface Code {
  readonly touch: (count: number, size: number) => void;
  readonly takeFloats: Take;
  readonly measureFloats: Measure;
  readonly measureSquares: Measure;
  readonly takeBytes: Take;
  readonly measureBytes: Measure;
  readonly takeBits: Take;
  readonly measureBits: Measure;
}

/** The most pages that an arena can have. */
const arenaPagesMax = 2 ** 18;
const byteMax = 127;
/** From this dimension on Redis rounds differently. */
const longDimension = 32;
/** The code is compiled when a thread first needs it. */
const modules = new Map<DistanceSteps, object>();

export class Comparer {
  /** The nodes that the query is compared with. There is room for `listMax` of them. */
  readonly nodes: Int32Array;
  /** What `measure` has found, in the order of the nodes. */
  readonly distances: Float32Array;
  readonly #arena: Arena;
  readonly #code: Code;
  readonly #query: Int16Array;
  readonly #queryBytes: Uint8Array;
  #take: Take;
  #measure: Measure;
  #form = 0;
  #dimension = 0;
  /** The length of a query, and what the measuring function wants to know beside that. */
  #size = 0;
  #range = 0;
  #isLong = 0;
  /** The size that each node has at least. Nothing behind that may be read, since the memory may end there. */
  #nodeSize = 0;

  constructor(arena: Arena, steps: DistanceSteps = hasSimd ? simdSteps : scalarSteps) {
    const module = modules.get(steps) ?? compileWasm(assemble(distanceCode(steps), {
      arena: { pages: arenaPagesMax, isShared: true }, scratch: { pages: scratchPages, isShared: false },
    }));
    modules.set(steps, module);
    const scratch = newScratchMemory(scratchPages);
    this.#arena = arena;
    this.#code = linkWasm(module, { arena: arena.memory, scratch }) as Code;
    this.nodes = new Int32Array(scratch.buffer, listAt, listMax);
    this.distances = new Float32Array(scratch.buffer, distancesAt, listMax);
    this.#query = new Int16Array(scratch.buffer, 0, listAt / 2);
    this.#queryBytes = new Uint8Array(scratch.buffer, 0, listAt);
    this.#take = this.#code.takeFloats;
    this.#measure = this.#code.measureFloats;
  }

  /** Tells the form and the dimension of the vectors that are compared from now on. */
  prepare(form: number, dimension: number): void {
    if (form === this.#form && dimension === this.#dimension) return;
    const code = this.#code;
    this.#form = form;
    this.#dimension = dimension;
    this.#take = [code.takeFloats, code.takeBytes, code.takeBits, code.takeFloats][form]!;
    this.#measure = [code.measureFloats, code.measureBytes, code.measureBits, code.measureSquares][form]!;
    this.#size = vectorBytes(form, dimension) * (form === VectorForm.bytes ? 2 : 1);
    this.#nodeSize = nodeBytes(0, vectorBytes(form, dimension));
    this.#range = dimension;
    this.#isLong = dimension < longDimension ? 0 : 1;
  }

  /** Makes the vector of a node the query. */
  takeNode(node: number): void {
    this.#take(node, this.#size);
    if (this.#form === VectorForm.bytes) this.#range = floatAt(this.#arena, node * 2 + NodeWord.range) / byteMax;
  }

  /** Makes a vector in its form, with the zeros that fill it up, the query. */
  takeVector(bytes: Uint8Array, range: number): void {
    if (this.#form !== VectorForm.bytes) {
      this.#queryBytes.set(bytes);
      return;
    }
    const signed = new Int8Array(bytes.buffer, bytes.byteOffset, bytes.length);
    for (let i = 0; i < signed.length; i++) this.#query[i] = signed[i]!;
    this.#range = range / byteMax;
  }

  /** Compares the query with the first `count` nodes, of which there is at least one. */
  measure(count: number): void {
    if (count > 1) this.#code.touch(count, this.#nodeSize);
    this.#measure(count, this.#size, this.#range, this.#isLong);
  }

  /** Returns the distance between the query and a node. */
  distanceTo(node: number): number {
    this.nodes[0] = node;
    this.measure(1);
    return this.distances[0]!;
  }
}
