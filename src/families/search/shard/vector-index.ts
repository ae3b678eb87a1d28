/**
 * The vectors of one field in one shard. A vector is a node of the graph code of vector sets, which is made at once and can be compared
 * from then on. With HNSW it is linked into the graph later, between other work, and searches compare the unlinked nodes one by one.
 * So a write never waits for the graph, and is found all the same.
 *
 * Long vectors that are compared by their cosine are in the graph as bytes, which takes a quarter of the memory traffic. Each such node
 * has a second one with the floats, from which all distances in replies come. A node's words (vector-node.ts) are used like this:
 *
 *   attribute  its document, 0 once it is removed       length  the next removed node       id  a checksum of the key and the vector
 *   name       8 bytes: the node with the floats, and a number that is free for graph-file.ts
 */
import { crc32 } from 'node:zlib';
import { uint32Range } from '../../../base/uint32-range.ts';
import { type Arena, Purpose } from '../../../memory/arena.ts';
import type { BlockMover } from '../../../memory/block-mover.ts';
import { Comparer } from '../../vector-set/graph/comparer.ts';
import { GraphChanges, layerOfId } from '../../vector-set/graph/graph-changes.ts';
import {
  freeLists, linksMax, listGranules, listOf, makeLists, moveLists, redirectLinks,
} from '../../vector-set/graph/node-links.ts';
import { encodeVector, normalize, vectorBytes, VectorForm } from '../../vector-set/graph/vector-form.ts';
import { GraphWord, VectorGraph } from '../../vector-set/graph/vector-graph.ts';
import { idOf, layerOf, nameAt, nodeBytes, NodeWord, setFloatAt, setIdAndLayer, vectorOffset } from '../../vector-set/graph/vector-node.ts';
import type { VectorField } from '../schema.ts';
import { Cursor, listRootWords, SortedLists } from './sorted-lists.ts';
import type { Steps } from './steps.ts';

export const OwnWord = { document: NodeWord.attribute, nextRemoved: NodeWord.length, exact: nameAt / 4, ordinal: nameAt / 4 + 1 } as const;
const ownBytes = 8;
const RootWord = { graph: 0, unlinked: 4, linked: 4 + listRootWords } as const;
export const vectorRootWords: number = 4 + 2 * listRootWords;

const quantizedDimensionMin = 128;
/** M and EF_CONSTRUCTION count up to these, which bound the time for linking one node. */
const [degreeMin, degreeMax, effortMax] = [4, 64, 512];

/** What the vector fields of a shard share. Each part is made when it is first needed. */
export class VectorTools {
  readonly arena: Arena;
  /** Whether a search is using `walker`. */
  isWalking = false;
  #comparer: Comparer | undefined;
  #walker: VectorGraph | undefined;
  #builder: { readonly graph: VectorGraph; readonly changes: GraphChanges } | undefined;

  constructor(arena: Arena) {
    this.arena = arena;
  }

  /** Keeps nothing from one step to the next. */
  get comparer(): Comparer {
    return this.#comparer ??= new Comparer(this.arena);
  }

  get walker(): VectorGraph {
    return this.#walker ??= new VectorGraph(this.arena);
  }

  changesOf(root: number): GraphChanges {
    if (this.#builder === undefined) {
      const graph = new VectorGraph(this.arena);
      this.#builder = { graph, changes: new GraphChanges(graph) };
    }
    this.#builder.graph.open(root);
    return this.#builder.changes;
  }
}

export type VectorState = readonly [
  usedBytes: number, restoredCount: number, unsavedCount: number, firstRemoved: number, removedCount: number,
];

export class VectorIndex {
  readonly tools: VectorTools;
  readonly field: VectorField;
  /** Tells this graph from those of other fields and settings, also after a restart. */
  readonly identity: string;
  readonly graphRoot: number = 0;
  readonly exactForm: number = 0;
  readonly graphForm: number = 0;
  readonly degree: number = 0;
  usedBytes = 0;
  /** The number of nodes whose links came from a file, and how often a node has been linked or unlinked since the file was written. */
  restoredCount = 0;
  unsavedCount = 0;
  readonly #arena: Arena;
  readonly #lists: SortedLists;
  readonly #unlinked: number = 0;
  readonly #linked: number = 0;
  #firstRemoved = 0;
  #removedCount = 0;

  /** `root` is the Int32 index of `vectorRootWords` words, which are 0 at first. */
  constructor(tools: VectorTools, indexName: string, field: VectorField, root: number) {
    const { arena } = tools;
    this.tools = tools;
    this.field = field;
    this.graphRoot = root + RootWord.graph;
    this.exactForm = field.metric === 'L2' ? VectorForm.points : VectorForm.floats;
    this.graphForm = field.algorithm !== 'FLAT' && field.metric === 'COSINE' && field.dimension >= quantizedDimensionMin ? VectorForm.bytes : this.exactForm;
    this.degree = Math.min(degreeMax, Math.max(degreeMin, Math.ceil(field.m)));
    this.identity = JSON.stringify([indexName, field.name, field.metric, field.dimension, this.degree, field.efConstruction]);
    this.#arena = arena;
    this.#lists = new SortedLists(arena, 1);
    this.#unlinked = root + RootWord.unlinked;
    this.#linked = root + RootWord.linked;
    arena.i32[this.graphRoot + GraphWord.degree] = this.degree;
    arena.i32[this.graphRoot + GraphWord.vectors] = (field.dimension << 2) | this.graphForm;
  }

  /** All that is not in the arena. */
  get state(): VectorState {
    return [this.usedBytes, this.restoredCount, this.unsavedCount, this.#firstRemoved, this.#removedCount];
  }

  set state(state: VectorState) {
    [this.usedBytes, this.restoredCount, this.unsavedCount, this.#firstRemoved, this.#removedCount] = state;
  }

  get unlinkedCount(): number {
    return this.#lists.count(this.#unlinked);
  }

  get linkedCount(): number {
    return this.#lists.count(this.#linked);
  }

  /** Whether most nodes are removed ones. */
  get isMostlyRemoved(): boolean {
    return this.#removedCount * 2 > this.unlinkedCount + this.linkedCount;
  }

  get hasChores(): boolean {
    return this.#firstRemoved !== 0 || this.unlinkedCount > 0;
  }

  /** Begins at the first node whose address is at least `from`. */
  unlinked(from = 0): Cursor {
    const cursor = new Cursor(this.#lists, this.#unlinked);
    this.#lists.of(from);
    cursor.seek();
    return cursor;
  }

  linked(): Cursor {
    return new Cursor(this.#lists, this.#linked);
  }

  documentOf(node: number): number {
    return this.#arena.i32[node * 2 + OwnWord.document]!;
  }

  setDocument(node: number, document: number): void {
    this.#arena.i32[node * 2 + OwnWord.document] = document;
  }

  exactOf(node: number): number {
    return this.#arena.i32[node * 2 + OwnWord.exact]!;
  }

  /** Returns a node for each vector, which it may change. A node of the key's old document is kept if its vector is the same. */
  nodesFor(vectors: readonly Float32Array[], key: { bytes: Uint8Array; offset: number; length: number }, old: readonly number[]): number[] {
    return vectors.map((vector, i) => {
      if (this.field.metric === 'COSINE') normalize(vector, vector.length);
      const bytes = new Uint8Array(vector.buffer, vector.byteOffset, vector.byteLength);
      const at = old[i] === undefined ? 0 : vectorOffset(this.#arena.i32, this.exactOf(old[i]));
      if (at !== 0 && Buffer.compare(bytes, this.#arena.u8.subarray(at, at + bytes.length)) === 0) return old[i]!;
      const exact = this.#newNode(this.exactForm, vector);
      return this.field.algorithm === 'FLAT' ? exact : this.#forGraph(exact, vector, (crc32(bytes) >>> 11) * uint32Range + crc32(key.bytes.subarray(key.offset, key.offset + key.length), i));
    });
  }

  remove(node: number): void {
    if (this.field.algorithm === 'FLAT') return this.#freeNode(node);
    this.setDocument(node, 0);
    this.#arena.i32[node * 2 + OwnWord.nextRemoved] = this.#firstRemoved;
    this.#firstRemoved = node;
    this.#removedCount++;
  }

  /** Takes one removed node out of the graph, or else links one. */
  doChore(): void {
    const { i32 } = this.#arena;
    const removed = this.#firstRemoved;
    if (removed !== 0) {
      this.#firstRemoved = i32[removed * 2 + OwnWord.nextRemoved]!;
      this.#removedCount--;
      if (!this.#lists.of(removed).remove(this.#unlinked)) this.#unlink(removed);
      return this.#freeNode(removed);
    }
    const node = this.#lists.last(this.#unlinked);
    this.markLinked(node);
    this.tools.changesOf(this.graphRoot).insert(node, Math.min(effortMax, Math.max(this.degree, this.field.efConstruction)));
    this.unsavedCount++;
  }

  markLinked(node: number): void {
    this.#lists.of(node).add(this.#linked);
    this.#lists.remove(this.#unlinked);
  }

  /** Takes a node out of the graph, so that it is linked anew. */
  relink(node: number): void {
    this.#unlink(node);
    const { i32 } = this.#arena;
    for (let layer = layerOf(i32, node); layer >= 0; layer--) i32[listOf(i32, node, layer)] = 0;
    this.#lists.of(node).add(this.#unlinked);
  }

  idOf(node: number): number {
    return idOf(this.#arena.i32, node);
  }

  /** Offers the lists of all nodes. */
  moveChunks(mover: BlockMover): void {
    for (const root of [this.#unlinked, this.#linked]) this.#lists.moveChunks(root, mover);
  }

  /** Offers a node that has a document, and returns where it is afterwards. The document is the caller's to change. */
  move(old: number, mover: BlockMover): number {
    const arena = this.#arena;
    const node = mover.copy(old) || old;
    if (this.exactOf(node) === old) arena.i32[node * 2 + OwnWord.exact] = node;
    else {
      const exact = mover.moveAt(node * 2 + OwnWord.exact);
      arena.i32[exact * 2 + OwnWord.exact] = exact;
    }
    moveLists(arena, node, mover);
    if (node === old) return node;
    if (this.field.algorithm !== 'FLAT') {
      redirectLinks(arena, node, old);
      if (!this.#lists.of(old).replaceAddress(this.#linked, node)) this.#lists.replaceAddress(this.#unlinked, node);
      if (arena.i32[this.graphRoot + GraphWord.entry] === old) arena.i32[this.graphRoot + GraphWord.entry] = node;
    }
    mover.release(old);
    return node;
  }

  /** The documents have been removed before. */
  *free(): Steps {
    for (const root of [this.#unlinked, this.#linked]) {
      const cursor = new Cursor(this.#lists, root);
      for (let node = cursor.take(); node !== 0; node = cursor.take()) yield this.#freeNode(node);
      while (this.#lists.freeSome(root)) yield;
    }
  }

  #unlink(node: number): void {
    const { i32 } = this.#arena;
    this.#lists.of(node).remove(this.#linked);
    this.unsavedCount++;
    if (this.tools.changesOf(this.graphRoot).remove(node) || this.linkedCount === 0) return;
    // The entry had no neighbour left, so searches begin at any other node.
    const entry = this.#lists.last(this.#linked);
    i32[this.graphRoot + GraphWord.entry] = entry;
    i32[this.graphRoot + GraphWord.layer] = layerOf(i32, entry);
  }

  #forGraph(exact: number, vector: Float32Array, id: number): number {
    const arena = this.#arena;
    const node = this.graphForm === this.exactForm ? exact : this.#newNode(this.graphForm, vector);
    const layer = layerOfId(id);
    arena.i32[node * 2 + OwnWord.exact] = exact;
    setIdAndLayer(arena.i32, node, id, layer);
    makeLists(arena, node, layer, (each) => linksMax(this.degree, each));
    this.usedBytes += listGranules(arena, node) * 8;
    this.#lists.of(node).add(this.#unlinked);
    return node;
  }

  #newNode(form: number, vector: Float32Array): number {
    const arena = this.#arena;
    const size = nodeBytes(ownBytes, vectorBytes(form, vector.length));
    const node = arena.alloc(size, Purpose.value);
    const { i32, u8 } = arena;
    const isBytes = form === VectorForm.bytes;
    i32.fill(0, node * 2, node * 2 + nameAt / 4);
    i32[node * 2 + NodeWord.nameLength] = ownBytes;
    i32[node * 2 + OwnWord.exact] = node;
    const at = vectorOffset(i32, node);
    u8.fill(0, at + vector.length * (isBytes ? 1 : 4), node * 8 + size);
    setFloatAt(arena, node * 2 + NodeWord.range, encodeVector(isBytes ? form : VectorForm.floats, vector, vector.length, u8, at));
    this.usedBytes += arena.capacityBytes(node);
    return node;
  }

  #freeNode(node: number): void {
    const arena = this.#arena;
    const before = arena.usedBytesOf(Purpose.value);
    const exact = this.exactOf(node);
    freeLists(arena, node, layerOf(arena.i32, node));
    if (exact !== node) arena.free(exact, Purpose.value);
    arena.free(node, Purpose.value);
    this.usedBytes -= before - arena.usedBytesOf(Purpose.value);
  }
}
