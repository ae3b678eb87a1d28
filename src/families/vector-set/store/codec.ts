/**
 * Vector sets in RDB files, where they are a value of the module `vectorset`: the module's id, then numbers behind a 2 and strings behind a 5,
 * and a 0 at the end.
 *
 *   dimension, count of elements, form | degree << 8, flags (1: there is a matrix, 2: there are attributes)
 *   with a matrix: the dimension before it, and its floats
 *   each element: name, with attributes its own or an empty one, vector, count of the following numbers
 *     its number; its highest layer, and above that in the highest byte the version of these numbers, 1
 *     each layer from the lowest: links, room for links, the numbers of those linked, place of the farthest | its distance << 32
 *     length of the vector | range << 32
 *
 * A search begins at the first of those with the highest layer, so the element at which ours begin is written first.
 */
import { VectorSets } from './vector-sets.ts';
import { farthestPlace, firstLink, linkCount, linksMax, listOf } from '../graph/node-links.ts';
import { savedVectorBytes } from '../graph/vector-form.ts';
import { idOf, layerOf, nameAt, NodeWord, vectorOffset } from '../graph/vector-node.ts';
import { expectFormat } from '../../../persistence/rdb/bad-format.ts';
import { VectorSetReading } from './vector-set-reading.ts';
import { Sha1Digest } from '../../../base/sha1-digest.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { vectorSetsOf } from '../type.ts';
import type { FamilyKind } from '../../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../../persistence/rdb/module-items.ts';

const matrixFlag = 1;
const attributesFlag = 2;
const numbersVersion = 1;
/** The numbers of an element beside those of its layers, and of a layer beside its links. */
const ownNumbers = 3;
const layerNumbers = 3;

export class StoredVectorSets extends VectorSets implements FamilyKind {
  readonly #keyspace: Keyspace;

  constructor(keyspace: Keyspace) {
    super(keyspace.arena);
    this.#keyspace = keyspace;
  }

  /** The graph of a value on disk would have to be linked anew. */
  staysInMemory(): boolean {
    return true;
  }

  write(writer: ModuleWriter, entry: number): void {
    write(writer, this, entry);
  }

  read(reader: ModuleReader, entry: number): void {
    read(reader, this.#keyspace, entry);
  }

  digest(digest: Sha1Digest, entry: number): void {
    const { u8, i32 } = this.arena;
    const { form, dimension } = this.shapeOf(entry);
    const whole = new Sha1Digest();
    const bytesAt = (offset: number, length: number): Uint8Array => u8.slice(offset, offset + length);
    const add = (...parts: readonly Uint8Array[]): void => {
      whole.xor(parts.reduce((element, part) => element.mix(part), new Sha1Digest()).bytes);
    };
    add(Buffer.from(String(this.length(entry))), Buffer.from(String(dimension)));
    this.each(entry, (node) => {
      const vector = bytesAt(vectorOffset(i32, node), savedVectorBytes(form, dimension));
      const attribute = this.attributeOffset(node);
      add(vector, bytesAt(node * 8 + nameAt, this.nameLength(node)), ...(attribute === 0 ? [] : [bytesAt(attribute, this.attributeLength(node))]));
    });
    digest.xor(whole.bytes);
  }
}

function write(writer: ModuleWriter, vectorSets: VectorSets, entry: number): void {
  const { arena } = vectorSets;
  const { form, dimension, degree, inputDimension } = vectorSets.shapeOf(entry);
  const hasAttributes = vectorSets.attributeCount(entry) > 0;
  for (const number of [dimension, vectorSets.length(entry), form | (degree << 8), (inputDimension > 0 ? matrixFlag : 0) | (hasAttributes ? attributesFlag : 0)]) {
    writer.unsigned(number);
  }
  if (inputDimension > 0) {
    writer.unsigned(inputDimension);
    writer.blob(arena.u8, vectorSets.matrixOffset(entry), inputDimension * dimension * 4);
  }
  const { entry: first } = vectorSets.graphOf(entry);
  const vectorBytes = savedVectorBytes(form, dimension);
  const writeNode = (node: number): void => {
    writer.string(arena.u8, node * 8 + nameAt, vectorSets.nameLength(node));
    if (hasAttributes) writer.string(arena.u8, vectorSets.attributeOffset(node), vectorSets.attributeLength(node));
    writer.blob(arena.u8, vectorOffset(arena.i32, node), vectorBytes);
    putLinks(writer, arena.i32, node, degree);
  };
  if (first !== 0) writeNode(first);
  vectorSets.each(entry, (node) => { if (node !== first) writeNode(node); });
}

function putLinks(writer: ModuleWriter, i32: Int32Array, node: number, degree: number): void {
  const layer = layerOf(i32, node);
  let numbers = ownNumbers;
  for (let each = 0; each <= layer; each++) numbers += layerNumbers + linkCount(i32, listOf(i32, node, each));
  writer.unsigned(numbers);
  writer.unsigned(idOf(i32, node));
  writer.unsigned(layer + numbersVersion * 2 ** 24);
  for (let each = 0; each <= layer; each++) {
    const list = listOf(i32, node, each);
    const count = linkCount(i32, list);
    writer.unsigned(count);
    writer.unsigned(Math.max(count, linksMax(degree, each)));
    for (let place = 0; place < count; place++) writer.unsigned(idOf(i32, i32[list + firstLink + place]!));
    putWords(writer, i32[list + 1]!, farthestPlace(i32, list));
  }
  putWords(writer, i32[node * 2 + NodeWord.range]!, i32[node * 2 + NodeWord.length]!);
}

function read(reader: ModuleReader, keyspace: Keyspace, entry: number): void {
  const vectorSets = vectorSetsOf(keyspace);
  const reading = new VectorSetReading(reader, keyspace, entry);
  const [dimension, count, config, flags] = [reader.unsigned(), reader.unsigned(), reader.unsigned(), reader.unsigned()];
  const inputDimension = (flags & matrixFlag) === 0 ? 0 : reader.unsigned();
  reading.begin({ dimension, form: config & 0xff, degree: (config >>> 8) & 0xffff, inputDimension });
  if (inputDimension > 0) readMatrix(reader, vectorSets, entry, inputDimension * dimension * 4);
  reading.readElements(count, (flags & attributesFlag) !== 0);
}

function readMatrix(reader: ModuleReader, vectorSets: VectorSets, entry: number, bytes: number): void {
  const matrix = reader.string();
  expectFormat(matrix.length === bytes, 'a matrix has the dimensions that are stated');
  vectorSets.arena.u8.set(matrix, vectorSets.matrixOffset(entry));
}

/** Writes a number of two Int32 words. */
function putWords(writer: ModuleWriter, high: number, low: number): void {
  if (high === 0) writer.unsigned(low >>> 0);
  else writer.unsigned64((BigInt(high >>> 0) << 32n) | BigInt(low >>> 0));
}
