/**
 * Vector sets: elements with a vector each, found by their names in a tree and by nearness in a graph. An element is a node
 * (../graph/vector-node.ts), which methods give and take by its address.
 *
 * After an ArenaFullError all is as before.
 */
import { copyBytes } from '../../../base/copy-bytes.ts';
import type { Random } from '../../../base/random.ts';
import { type Arena, Purpose } from '../../../memory/arena.ts';
import { type BlockMover, moveEnd } from '../../../memory/block-mover.ts';
import { NameOrder, nameKey } from '../../../structures/name-order.ts';
import { OrderedTree } from '../../../structures/ordered-tree.ts';
import { TreeCursor } from '../../../structures/tree-cursor.ts';
import { freeSomeOfTree } from '../../../structures/tree-freeing.ts';
import { ROOT_NODE } from '../../../structures/tree-node.ts';
import { GraphChanges, layerOfId } from '../graph/graph-changes.ts';
import { freeLists, linksMax, listGranules, makeLists, moveLists, redirectLinks } from '../graph/node-links.ts';
import { decodeVector, encodeVector, normalize, vectorBytes } from '../graph/vector-form.ts';
import { GraphWord, VectorGraph } from '../graph/vector-graph.ts';
import { floatAt, layerOf, nameAt, nodeBytes, NodeWord, setFloatAt, setIdAndLayer, vectorOffset } from '../graph/vector-node.ts';
import { changeMark } from '../../../keyspace/change-mark.ts';
import { setValueAddress, valueAddress } from '../../../keyspace/entry.ts';
import type { ValueKind } from '../../../keyspace/value-kind.ts';
import { RemovedElements } from './removed-elements.ts';
import { reduceVector, writeUsualMatrix } from './reduction.ts';
import { HeadWord, headWords, lastIdOf, setLastId } from './vector-head.ts';

/** How a vector set keeps vectors and links them, which never changes. */
export interface VectorSetShape {
  /** One of `VectorForm`. */
  readonly form: number;
  readonly dimension: number;
  /** How many links a new element asks for, which Redis calls M. */
  readonly degree: number;
  /** How many components vectors have that are reduced to `dimension`, or 0. */
  readonly inputDimension: number;
}

/** A range of bytes, such as a name. */
export interface ByteRange {
  readonly bytes: Uint8Array;
  readonly offset: number;
  readonly length: number;
}

/** An element that is added, or gets another vector. */
export interface NewElement {
  readonly name: ByteRange;
  /** Its components, `dimension` of them. They are changed. */
  readonly vector: Float32Array;
  /** The text of its attribute, which one without bytes removes. Without this an element keeps what it has. */
  readonly attribute: ByteRange | undefined;
  /** How many near elements are collected to choose its links from. */
  readonly effort: number;
}

/** An element as a file has it, without its vector and its links. */
export interface LoadedElement {
  readonly name: Uint8Array;
  readonly attribute: Uint8Array | undefined;
  readonly layer: number;
  readonly id: number;
  /** Returns how many links it needs room for on a layer. */
  readonly roomOf: (layer: number) => number;
}

interface Graph {
  readonly graph: VectorGraph;
  readonly changes: GraphChanges;
}

export class VectorSets implements ValueKind {
  readonly arena: Arena;
  readonly names: OrderedTree;
  readonly order: NameOrder;
  readonly cursor: TreeCursor;
  readonly removed: RemovedElements;
  /** It is made when the first vectors are compared, since few threads ever do that. */
  #graph: Graph | undefined;
  #otherGraph: Graph | undefined;
  #query = new Uint8Array(0);

  constructor(arena: Arena) {
    this.arena = arena;
    this.order = new NameOrder(arena, nameAt, NodeWord.nameLength);
    this.names = new OrderedTree(arena, this.order);
    this.cursor = new TreeCursor(arena);
    this.removed = new RemovedElements(arena, (node) => this.#freeNode(node));
  }

  // What every kind has.

  free(entry: number): void {
    this.freeSome(entry, Infinity);
  }

  freeSome(entry: number, budget: number): boolean {
    const { arena } = this;
    const head = valueAddress(arena, entry);
    if (head === 0) return true;
    if (this.removed.areKept(head)) this.removed.end();
    freeSomeOfTree(arena, head * 2 + HeadWord.names, budget, (node) => this.#freeNode(node));
    if (arena.i32[head * 2 + HeadWord.names + ROOT_NODE] !== 0) return false;
    const matrix = arena.i32[head * 2 + HeadWord.matrix]!;
    if (matrix !== 0) arena.free(matrix, Purpose.value);
    arena.free(head, Purpose.value);
    return true;
  }

  /** A set stays as a whole while a search that has its addresses goes through it. */
  moveHead(entry: number, mover: BlockMover): void {
    if (!this.removed.areKept(valueAddress(this.arena, entry))) mover.moveAt(entry * 2 + 1);
  }

  /** The positions are the ranks of the elements. */
  moveSome(entry: number, mover: BlockMover, rank: number): number {
    const { arena } = this;
    const head = valueAddress(arena, entry);
    const [names, start] = [head * 2 + HeadWord.names, head * 2 + HeadWord.graph + GraphWord.entry];
    if (this.removed.areKept(head) || this.names.moveSome(names, mover, rank) === moveEnd) return moveEnd;
    if (rank === 0) mover.moveAt(head * 2 + HeadWord.matrix);
    const old = this.at(entry, rank);
    const node = this.names.moveRecord(names, mover, this.cursor);
    if (node !== old) redirectLinks(arena, node, old);
    if (arena.i32[start] === old) arena.i32[start] = node;
    mover.moveAt(node * 2 + NodeWord.attribute);
    moveLists(arena, node, mover);
    return rank + 1;
  }

  usedBytes(entry: number): number {
    const { arena } = this;
    const head = valueAddress(arena, entry);
    const matrix = arena.i32[head * 2 + HeadWord.matrix]!;
    return arena.capacityBytes(head) + (matrix === 0 ? 0 : arena.capacityBytes(matrix))
      + arena.i32[head * 2 + HeadWord.granules]! * 8 + this.names.usedBytes(head * 2 + HeadWord.names);
  }

  /** An element is a node and at least one list of links. */
  blockCount(entry: number): number {
    return this.length(entry) * 2;
  }

  length(entry: number): number {
    const head = valueAddress(this.arena, entry);
    return head === 0 ? 0 : this.names.count(head * 2 + HeadWord.names);
  }

  encodingName(): string {
    return 'raw';
  }

  // The set as a whole.

  /** Gives an entry an empty vector set, whose matrix, if it has one, is still to be written. */
  create(entry: number, { form, dimension, degree, inputDimension }: VectorSetShape): void {
    const { arena } = this;
    const matrix = inputDimension === 0 ? 0 : arena.alloc(inputDimension * dimension * 4, Purpose.value);
    const head = arena.tryAlloc(headWords * 4, Purpose.value);
    if (head === 0) {
      if (matrix !== 0) arena.free(matrix, Purpose.value);
      arena.alloc(headWords * 4, Purpose.value);
    }
    const { i32 } = arena;
    i32.fill(0, head * 2, head * 2 + headWords);
    i32[head * 2 + HeadWord.graph + GraphWord.degree] = degree;
    i32[head * 2 + HeadWord.graph + GraphWord.vectors] = (dimension << 2) | form;
    i32[head * 2 + HeadWord.matrix] = matrix;
    i32[head * 2 + HeadWord.inputDimension] = inputDimension;
    setValueAddress(arena, entry, head);
  }

  shapeOf(entry: number): VectorSetShape {
    const { i32 } = this.arena;
    const at = valueAddress(this.arena, entry) * 2;
    const vectors = i32[at + HeadWord.graph + GraphWord.vectors]!;
    return {
      form: vectors & 3, dimension: vectors >>> 2, degree: i32[at + HeadWord.graph + GraphWord.degree]!,
      inputDimension: i32[at + HeadWord.inputDimension]!,
    };
  }

  writeUsualMatrix(entry: number): void {
    const { inputDimension, dimension } = this.shapeOf(entry);
    writeUsualMatrix(this.arena, this.matrixOffset(entry), inputDimension, dimension);
  }

  /** Returns where the matrix begins, as an offset in bytes. */
  matrixOffset(entry: number): number {
    return this.arena.i32[valueAddress(this.arena, entry) * 2 + HeadWord.matrix]! * 8;
  }

  /** Returns a vector as this set stores it: reduced if it has a matrix. */
  reduce(entry: number, vector: Float32Array): Float32Array {
    const { inputDimension, dimension } = this.shapeOf(entry);
    return inputDimension === 0 ? vector : reduceVector(this.arena, this.matrixOffset(entry) / 4, vector, inputDimension, dimension);
  }

  /** The highest layer of the graph. */
  layer(entry: number): number {
    return this.arena.i32[valueAddress(this.arena, entry) * 2 + HeadWord.graph + GraphWord.layer]!;
  }

  attributeCount(entry: number): number {
    return this.arena.i32[valueAddress(this.arena, entry) * 2 + HeadWord.attributes]!;
  }

  lastId(entry: number): number {
    return lastIdOf(this.arena.i32, valueAddress(this.arena, entry));
  }

  /** Returns the graph, ready to work on this set. */
  graphOf(entry: number): VectorGraph {
    return this.#open(entry).graph;
  }

  // Elements.

  /** Returns an element, or 0. */
  find(entry: number, { bytes, offset, length }: ByteRange): number {
    const { arena, cursor } = this;
    const root = valueAddress(arena, entry) * 2 + HeadWord.names;
    this.names.lowerBoundOfProbe(root, this.order.setProbe(bytes, offset, length), cursor);
    return cursor.onItem && this.order.compareProbe(cursor.ref) === 0 ? cursor.ref : 0;
  }

  /** Adds an element, or gives one another vector. Returns whether it is new. */
  put(entry: number, element: NewElement): boolean {
    changeMark.isSet = true;
    const { arena } = this;
    const head = valueAddress(arena, entry);
    const root = head * 2 + HeadWord.names;
    const old = this.find(entry, element.name);
    const attribute = element.attribute ?? (old !== 0 && this.removed.areKept(head) ? this.#attributeOf(old) : undefined);
    const id = this.lastId(entry) + 1;
    const node = this.#newNode(entry, element.name, layerOfId(id), (layer) => linksMax(this.shapeOf(entry).degree, layer));
    try {
      if (attribute !== undefined && attribute.length > 0) this.#giveAttribute(node, attribute);
      const key = nameKey(arena.u8, node * 8 + nameAt, element.name.length);
      if (old === 0) this.names.insert(root, key, node);
      else this.names.replaceRef(root, key, old, node);
    } catch (error) {
      this.#freeNode(node);
      throw error;
    }
    setLastId(arena.i32, head, id);
    setIdAndLayer(arena.i32, node, id, layerOfId(id));
    this.#writeVector(entry, node, element.vector);
    if (old !== 0) this.#replace(entry, old, node, attribute !== undefined);
    this.#count(head, node, 1);
    const { changes } = this.#open(entry);
    changes.insert(node, Math.max(element.effort, 1));
    return old === 0;
  }

  /** Adds an element that gets its vector and its links from the caller. Returns 0 if its name is there. */
  addLoaded(entry: number, { name, attribute, layer, id, roomOf }: LoadedElement): number {
    const { arena } = this;
    const range = { bytes: name, offset: 0, length: name.length };
    if (this.find(entry, range) !== 0) return 0;
    const head = valueAddress(arena, entry);
    const node = this.#newNode(entry, range, layer, roomOf);
    try {
      if (attribute !== undefined && attribute.length > 0) this.#giveAttribute(node, { bytes: attribute, offset: 0, length: attribute.length });
      this.names.insert(head * 2 + HeadWord.names, nameKey(name, 0, name.length), node);
    } catch (error) {
      this.#freeNode(node);
      throw error;
    }
    setIdAndLayer(arena.i32, node, id, layer);
    if (id > this.lastId(entry)) setLastId(arena.i32, head, id);
    this.#count(head, node, 1);
    const graph = head * 2 + HeadWord.graph;
    if (arena.i32[graph + GraphWord.entry] === 0 || layer > arena.i32[graph + GraphWord.layer]!) {
      arena.i32[graph + GraphWord.entry] = node;
      arena.i32[graph + GraphWord.layer] = layer;
    }
    return node;
  }

  remove(entry: number, node: number): void {
    changeMark.isSet = true;
    const { arena } = this;
    const head = valueAddress(arena, entry);
    const key = nameKey(arena.u8, node * 8 + nameAt, this.nameLength(node));
    this.names.remove(head * 2 + HeadWord.names, key, node);
    this.#unlink(entry, node);
    this.#count(head, node, -1);
    this.removed.add(head, node, this.#nodeBytes(node));
  }

  /** Gives an element another attribute, or none if the text is empty. */
  setAttribute(entry: number, node: number, text: ByteRange): void {
    changeMark.isSet = true;
    const { arena } = this;
    const head = valueAddress(arena, entry);
    const old = arena.i32[node * 2 + NodeWord.attribute]!;
    const attribute = text.length === 0 ? 0 : this.#newAttribute(text);
    this.#count(head, node, -1);
    arena.i32[node * 2 + NodeWord.attribute] = attribute;
    this.#count(head, node, 1);
    if (old !== 0) arena.free(old, Purpose.value);
  }

  nameLength(node: number): number {
    return this.arena.i32[node * 2 + NodeWord.nameLength]!;
  }

  /** Returns where the attribute's text begins, as an offset in bytes, or 0 if there is none. */
  attributeOffset(node: number): number {
    const attribute = this.arena.i32[node * 2 + NodeWord.attribute]!;
    return attribute === 0 ? 0 : attribute * 8 + 4;
  }

  attributeLength(node: number): number {
    const attribute = this.arena.i32[node * 2 + NodeWord.attribute]!;
    return attribute === 0 ? 0 : this.arena.i32[attribute * 2]!;
  }

  /** Returns an element's vector as it came, as far as its form allows. */
  vectorOf(entry: number, node: number): Float32Array {
    const { arena } = this;
    const { form, dimension } = this.shapeOf(entry);
    const vector = new Float32Array(dimension);
    decodeVector(form, {
      bytes: arena.u8, offset: vectorOffset(arena.i32, node), length: floatAt(arena, node * 2 + NodeWord.length), range: floatAt(arena, node * 2 + NodeWord.range),
    }, dimension, vector);
    return vector;
  }

  /** Returns an element by chance, each as likely as any other. */
  draw(entry: number, random: Random): number {
    return this.at(entry, random.below(this.length(entry)));
  }

  /** Returns the element of a rank in the order of names. */
  at(entry: number, rank: number): number {
    this.cursor.moveTo(valueAddress(this.arena, entry) * 2 + HeadWord.names, rank);
    return this.cursor.ref;
  }

  /** Returns how many elements come before a name, or not after it if it is included. */
  rankOfName(entry: number, { bytes, offset, length }: ByteRange, isIncluded: boolean): number {
    const root = valueAddress(this.arena, entry) * 2 + HeadWord.names;
    const key = this.order.setProbe(bytes, offset, length);
    return isIncluded ? this.names.upperBoundOfProbe(root, key, this.cursor) : this.names.lowerBoundOfProbe(root, key, this.cursor);
  }

  /** Calls `visit` with each element in the order of names. */
  each(entry: number, visit: (node: number) => void): void {
    this.eachFrom(entry, 0, this.length(entry), visit);
  }

  /** Calls `visit` with `count` elements from a rank on, all of which there are. */
  eachFrom(entry: number, rank: number, count: number, visit: (node: number) => void): void {
    const { cursor } = this;
    if (count > 0) cursor.moveTo(valueAddress(this.arena, entry) * 2 + HeadWord.names, rank);
    for (let left = count; left > 0; left--, cursor.next()) visit(cursor.ref);
  }

  // Searches (set-search.ts).

  /** Makes a vector, which is changed, the query of the set's graph. */
  ask(entry: number, vector: Float32Array): VectorGraph {
    const { form, dimension } = this.shapeOf(entry);
    const { graph } = this.#open(entry);
    const bytes = vectorBytes(form, dimension);
    if (this.#query.length !== bytes) this.#query = new Uint8Array(bytes);
    else this.#query.fill(0);
    normalize(vector, dimension);
    graph.comparer.takeVector(this.#query, encodeVector(form, vector, dimension, this.#query, 0));
    return graph;
  }

  /** Leaves the graph that was asked last to its search. Others work with another one until the next search that is interrupted. */
  leaveGraph(): void {
    [this.#graph, this.#otherGraph] = [this.#otherGraph, this.#graph];
  }

  #open(entry: number): Graph {
    if (this.#graph === undefined) {
      const graph = new VectorGraph(this.arena);
      this.#graph = { graph, changes: new GraphChanges(graph) };
    }
    this.#graph.graph.open(valueAddress(this.arena, entry) * 2 + HeadWord.graph);
    return this.#graph;
  }

  /** Makes a node with a name and empty lists, and room for a vector, which is zero. */
  #newNode(entry: number, { bytes, offset, length }: ByteRange, layer: number, roomOf: (layer: number) => number): number {
    const { arena } = this;
    const { form, dimension } = this.shapeOf(entry);
    const size = nodeBytes(length, vectorBytes(form, dimension));
    const node = arena.alloc(size, Purpose.value);
    arena.u8.fill(0, node * 8, node * 8 + size);
    arena.i32[node * 2 + NodeWord.nameLength] = length;
    copyBytes(arena.u8, node * 8 + nameAt, bytes, offset, length);
    setIdAndLayer(arena.i32, node, 0, layer);
    try {
      makeLists(arena, node, layer, roomOf);
    } catch (error) {
      arena.free(node, Purpose.value);
      throw error;
    }
    return node;
  }

  #writeVector(entry: number, node: number, vector: Float32Array): void {
    const { arena } = this;
    const { form, dimension } = this.shapeOf(entry);
    setFloatAt(arena, node * 2 + NodeWord.length, normalize(vector, dimension));
    setFloatAt(arena, node * 2 + NodeWord.range, encodeVector(form, vector, dimension, arena.u8, vectorOffset(arena.i32, node)));
  }

  /** Takes an element out whose place in the tree another has. Its attribute goes on with that unless it has got its own. */
  #replace(entry: number, old: number, node: number, hasOwnAttribute: boolean): void {
    const { i32 } = this.arena;
    this.#unlink(entry, old, node);
    this.#count(valueAddress(this.arena, entry), old, -1);
    if (!hasOwnAttribute) {
      i32[node * 2 + NodeWord.attribute] = i32[old * 2 + NodeWord.attribute]!;
      i32[old * 2 + NodeWord.attribute] = 0;
    }
    this.removed.add(valueAddress(this.arena, entry), old, this.#nodeBytes(old));
  }

  /** Takes an element out of the graph. `successor` is the node that has its place in the tree already, if there is one. */
  #unlink(entry: number, node: number, successor = 0): void {
    const { changes, graph } = this.#open(entry);
    if (changes.remove(node) || this.length(entry) === 0) return;
    // Searches began at this node, and nothing was linked to it. Another of the highest layer takes its place.
    const { i32 } = this.arena;
    let highest = 0;
    this.each(entry, (other) => {
      if (other !== node && other !== successor && (highest === 0 || layerOf(i32, other) > layerOf(i32, highest))) highest = other;
    });
    if (highest !== 0) graph.setEntry(highest, layerOf(i32, highest));
  }

  #attributeOf(node: number): ByteRange | undefined {
    const offset = this.attributeOffset(node);
    return offset === 0 ? undefined : { bytes: this.arena.u8, offset, length: this.attributeLength(node) };
  }

  #giveAttribute(node: number, text: ByteRange): void {
    const attribute = this.#newAttribute(text);
    this.arena.i32[node * 2 + NodeWord.attribute] = attribute;
  }

  #newAttribute({ bytes, offset, length }: ByteRange): number {
    const { arena } = this;
    const attribute = arena.alloc(4 + length, Purpose.value);
    arena.i32[attribute * 2] = length;
    copyBytes(arena.u8, attribute * 8 + 4, bytes, offset, length);
    return attribute;
  }

  /** Counts an element, or takes it away again with the sign -1. */
  #count(head: number, node: number, sign: number): void {
    const { arena } = this;
    const { i32 } = arena;
    const attribute = i32[node * 2 + NodeWord.attribute]!;
    i32[head * 2 + HeadWord.granules]! += sign * this.#nodeBytes(node) / 8;
    if (attribute !== 0) i32[head * 2 + HeadWord.attributes]! += sign;
  }

  #nodeBytes(node: number): number {
    const { arena } = this;
    const attribute = arena.i32[node * 2 + NodeWord.attribute]!;
    return arena.capacityBytes(node) + (attribute === 0 ? 0 : arena.capacityBytes(attribute)) + listGranules(arena, node) * 8;
  }

  #freeNode(node: number): void {
    const { arena } = this;
    const attribute = arena.i32[node * 2 + NodeWord.attribute]!;
    if (attribute !== 0) arena.free(attribute, Purpose.value);
    freeLists(arena, node, layerOf(arena.i32, node));
    arena.free(node, Purpose.value);
  }
}
