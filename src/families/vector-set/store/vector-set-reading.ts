/**
 * Reads the elements of a vector set from untrusted bytes (codec.ts). Links are numbers of elements, which may come later, so a
 * first walk makes the elements and a second one links them. Whoever searches or removes relies on the graph, so it is taken as a whole or
 * not at all: names and numbers are there once, links lead to others that have the layer, and back.
 */
import { copyOf } from '../../../base/copy-bytes.ts';
import type { VectorSetShape, VectorSets } from './vector-sets.ts';
import { firstLink, linksMax, listOf } from '../graph/node-links.ts';
import { dimensionMax, savedVectorBytes, VectorForm } from '../graph/vector-form.ts';
import { layerMax, layerOf, NodeWord, vectorOffset } from '../graph/vector-node.ts';
import { expectFormat } from '../../../persistence/rdb/bad-format.ts';
import { LinkBalance } from './link-balance.ts';
import { numberMark } from '../../../persistence/rdb/module-data.ts';
import { NodesById } from './nodes-by-id.ts';
import type { RdbReader } from '../../../persistence/rdb/rdb-reader.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { vectorSetsOf } from '../type.ts';
import type { ModuleReader } from '../../../persistence/rdb/module-items.ts';

const degreeMax = 4096;
const usualDegree = 16;
/** The most room that a layer's links may have been given, as in Redis. */
const roomMax = degreeMax * 4;
/** How much shorter a string can be in a file than it is. */
const compressionMax = 88;
/** An element takes at least so many bytes: its marks, and the numbers of one layer. */
const elementBytesMin = 15;

export class VectorSetReading {
  readonly #reader: RdbReader;
  readonly #items: ModuleReader;
  readonly #keyspace: Keyspace;
  readonly #sets: VectorSets;
  readonly #entry: number;
  #shape!: VectorSetShape;
  /** The last number's upper 32 bits, where both halves have a meaning of their own. */
  #high = 0;
  /** Whether the element in hand tells which links are the farthest. Early versions did not write that. */
  #hasFarthest = true;

  constructor(items: ModuleReader, keyspace: Keyspace, entry: number) {
    this.#reader = items.rdb;
    this.#items = items;
    this.#keyspace = keyspace;
    this.#sets = vectorSetsOf(keyspace);
    this.#entry = entry;
  }

  /** Gives the entry an empty vector set. */
  begin(shape: VectorSetShape): void {
    const { dimension, form, inputDimension } = shape;
    expectFormat(dimension >= 1 && dimension <= dimensionMax, 'the dimension of vectors is within bounds');
    expectFormat(form <= VectorForm.bits, 'vectors have a form that is known');
    expectFormat(inputDimension === 0 || (inputDimension >= dimension && inputDimension <= dimensionMax), 'a matrix reduces vectors');
    expectFormat(inputDimension * dimension * 4 <= (this.#reader.end - this.#reader.pos) * compressionMax, 'a matrix is there');
    // Early versions did not write the degree.
    this.#shape = { ...shape, degree: shape.degree === 0 ? usualDegree : Math.min(shape.degree, degreeMax) };
    this.#sets.create(this.#entry, this.#shape);
  }

  readElements(count: number, haveAttributes: boolean): void {
    const reader = this.#reader;
    expectFormat(count * elementBytesMin <= reader.end - reader.pos, 'there are as many elements as announced');
    const nodes = new NodesById(this.#sets.arena, count);
    const positions = new Float64Array(count);
    for (let i = 0; i < count; i++) {
      const node = this.#readNode(haveAttributes, (at) => { positions[i] = at; });
      expectFormat(nodes.add(node), 'each element has a number of its own');
    }
    const end = reader.pos;
    const balance = new LinkBalance((bytes) => this.#keyspace.hashOf(bytes, 0, bytes.length));
    for (let i = 0; i < count; i++) {
      reader.pos = positions[i]!;
      this.#linkNode(nodes, balance);
    }
    reader.pos = end;
    expectFormat(balance.isEven, 'links lead both ways');
  }

  /** Reads an element without its links. `notePosition` is told where they begin. */
  #readNode(haveAttributes: boolean, notePosition: (at: number) => void): number {
    const reader = this.#reader;
    const sets = this.#sets;
    const { form, dimension, degree } = this.#shape;
    // A string that was a number or compressed is only valid while one more is read.
    const name = copied(this.#items.string());
    const attribute = haveAttributes ? copied(this.#items.string()) : undefined;
    const vector = this.#items.string();
    expectFormat(vector.length === savedVectorBytes(form, dimension), 'a vector has the dimension of its set');
    notePosition(reader.pos);
    const numbers = this.#items.unsigned();
    const id = this.#items.unsigned();
    const layer = this.#layer();
    expectFormat(id > 0, 'the number of an element is above 0');
    const rooms: number[] = [];
    let left = numbers - 3;
    for (let each = 0; each <= layer; each++) {
      const [links, room] = [this.#items.unsigned(), this.#items.unsigned()];
      expectFormat(links <= room && room <= roomMax, 'a layer has room for its links');
      rooms.push(Math.max(links, linksMax(degree, each)));
      for (let i = 0; i < links; i++) this.#items.unsigned();
      if (this.#hasFarthest) this.#words();
      left -= links + (this.#hasFarthest ? 3 : 2);
    }
    expectFormat(left === 0, 'an element has as many numbers as announced');
    const length = this.#words();
    const range = this.#high;
    expectFormat(form !== VectorForm.bytes || (range & floatExponent) !== floatExponent, 'the range of a vector is a number');
    const node = sets.addLoaded(this.#entry, { name, attribute, layer, id, roomOf: (each) => rooms[each]! });
    expectFormat(node !== 0, 'each element has a name of its own');
    const { i32, u8 } = sets.arena;
    i32[node * 2 + NodeWord.length] = length;
    i32[node * 2 + NodeWord.range] = range;
    u8.set(vector, vectorOffset(i32, node));
    return node;
  }

  /** Reads the highest layer of an element. The highest byte tells the version of its numbers. */
  #layer(): number {
    const word = this.#items.unsigned();
    const version = Math.floor(word / 2 ** 24) & 0xff;
    expectFormat(version <= 1, 'the numbers of an element have a version that is known');
    this.#hasFarthest = version === 1;
    expectFormat((word & 0xff) <= layerMax, 'the layer of an element is within bounds');
    return word & 0xff;
  }

  #linkNode(nodes: NodesById, balance: LinkBalance): void {
    const { arena } = this.#sets;
    const { i32 } = arena;
    this.#items.unsigned();
    const id = this.#items.unsigned();
    const node = nodes.find(id);
    const layer = this.#layer();
    for (let each = 0; each <= layer; each++) {
      const list = listOf(i32, node, each);
      const count = this.#items.unsigned();
      this.#items.unsigned();
      for (let place = 0; place < count; place++) {
        const other = this.#items.unsigned();
        const neighbour = nodes.find(other);
        expectFormat(neighbour !== 0 && neighbour !== node && layerOf(i32, neighbour) >= each, 'links lead to other elements of the layer');
        i32[list + firstLink + place] = neighbour;
        balance.add(node, neighbour, each);
      }
      expectFormat(areDistinct(i32, list + firstLink, count), 'an element is linked to another once');
      const place = this.#hasFarthest ? this.#words() : 0;
      expectFormat(place >= 0 && place < Math.max(1, count), 'the farthest link is there');
      i32[list] = count | (place << 16);
      i32[list + 1] = this.#hasFarthest ? this.#high : 0;
    }
  }

  /** Reads a number as two Int32 words. Returns the lower one. */
  #words(): number {
    expectFormat(this.#reader.byte() === numberMark, 'a number stands where one is expected');
    const value = this.#reader.count64();
    this.#high = Number(BigInt.asIntN(32, value >> 32n));
    return Number(BigInt.asIntN(32, value));
  }
}

const copied = (bytes: Uint8Array): Uint8Array => copyOf(bytes, 0, bytes.length);
const fewLinks = 64;
/** These bits of a float32 are all set if it is infinite or no number. */
const floatExponent = 0x7f80_0000;

function areDistinct(i32: Int32Array, from: number, count: number): boolean {
  if (count > fewLinks) return new Set(i32.subarray(from, from + count)).size === count;
  for (let i = from + 1; i < from + count; i++) {
    for (let j = from; j < i; j++) if (i32[i] === i32[j]) return false;
  }
  return true;
}
