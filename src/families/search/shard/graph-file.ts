/**
 * The links of a vector graph in a file, so that a start does not compute them again. The file is only a cache: it names a node by a checksum of
 * its key and its vector, so whatever has changed since it was written is linked anew, and a file that is damaged or lost costs only time.
 *
 *   little-endian int32 words: "TSG1", the number of nodes, two words of each node's id, then for each node and each of its layers the list
 *   of node-links.ts with the nodes' ordinals in place of addresses, and last a CRC-32 of all before
 */
import { crc32 } from 'node:zlib';
import { uint32Range } from '../../../base/uint32-range.ts';
import type { Files } from '../../../persistence/files.ts';
import { layerOfId } from '../../vector-set/graph/graph-changes.ts';
import { firstLink, linkCount, linksMax, listOf } from '../../vector-set/graph/node-links.ts';
import { GraphWord } from '../../vector-set/graph/vector-graph.ts';
import { layerOf } from '../../vector-set/graph/vector-node.ts';
import type { Steps } from './steps.ts';
import { OwnWord, type VectorIndex } from './vector-index.ts';

const magic = 0x31475354;
const blockWords = 2 ** 15;
const nodesPerStep = 32;
/** The most entries that a Map holds. */
const nodeCountMax = 2 ** 24;

/** The graph does not change meanwhile. Throws what the file system throws. */
export function* saveGraph(files: Files, path: string, vectors: VectorIndex): Steps {
  const { arena } = vectors.tools;
  const file = files.open(path, 'create');
  const block = new Int32Array(blockWords);
  let [length, position, checksum] = [0, 0, 0];
  const flush = (): void => {
    const bytes = new Uint8Array(block.buffer, 0, length * 4);
    checksum = crc32(bytes, checksum);
    for (let done = 0; done < bytes.length;) done += files.write(file, bytes, done, bytes.length - done, position + done);
    [position, length] = [position + bytes.length, 0];
  };
  const put = (word: number): void => {
    block[length++] = word;
    if (length === blockWords) flush();
  };
  try {
    put(magic);
    put(vectors.linkedCount);
    for (let cursor = vectors.linked(), ordinal = 0, node = cursor.take(); node !== 0; node = cursor.take()) {
      arena.i32[node * 2 + OwnWord.ordinal] = ordinal;
      put(vectors.idOf(node) | 0);
      put(Math.floor(vectors.idOf(node) / uint32Range));
      if (++ordinal % nodesPerStep === 0) yield;
    }
    for (let cursor = vectors.linked(), node = cursor.take(); node !== 0; node = cursor.take()) {
      const { i32 } = arena;
      for (let layer = 0; layer <= layerOf(i32, node); layer++) {
        const list = listOf(i32, node, layer);
        for (let at = 0; at < firstLink + linkCount(i32, list); at++) put(at < firstLink ? i32[list + at]! : i32[i32[list + at]! * 2 + OwnWord.ordinal]!);
      }
      yield;
    }
    flush();
    put(checksum);
    flush();
  } finally {
    files.close(file);
  }
}

/**
 * Gives the nodes of an empty graph the links that they have in a file, if that is whole and most of its nodes are here. No node is freed
 * meanwhile. Throws what the file system throws, and then no node has links.
 */
export function* restoreGraph(files: Files, path: string, vectors: VectorIndex): Steps {
  const file = files.open(path, 'read');
  let words: Int32Array;
  try {
    words = new Int32Array(Math.floor(files.sizeBytes(file) / 4));
    const bytes = new Uint8Array(words.buffer);
    let checksum = 0;
    for (let at = 0, count = -1; at < bytes.length && count !== 0; at += count) {
      count = files.read(file, bytes, at, Math.min(blockWords * 4, bytes.length - at), at);
      checksum = crc32(bytes.subarray(at, Math.min(at + count, bytes.length - 4)), checksum);
      yield;
    }
    if (words[0] !== magic || words.at(-1) !== (checksum | 0) || words[1]! * 2 > words.length) return;
  } finally {
    files.close(file);
  }
  const nodes = yield* findNodes(words, vectors);
  if (nodes !== undefined) yield* link(words, nodes, vectors);
}

function idAt(words: Int32Array, ordinal: number): number {
  return words[3 + ordinal * 2]! * uint32Range + (words[2 + ordinal * 2]! >>> 0);
}

/** Returns the node of each ordinal, or 0 where it is not here. */
function* findNodes(words: Int32Array, vectors: VectorIndex): Steps<Int32Array | undefined> {
  if (vectors.unlinkedCount > nodeCountMax) return undefined;
  // New nodes come between the steps, so each step looks for its place in the list anew.
  const byId = new Map<number, number>();
  for (let from = 1; from !== 0;) {
    const cursor = vectors.unlinked(from);
    for (let left = nodesPerStep; left > 0 && cursor.at !== 0; left--) {
      const node = cursor.take();
      byId.set(vectors.idOf(node), node);
    }
    from = cursor.take();
    yield;
  }
  const nodes = new Int32Array(words[1]!);
  let foundCount = 0;
  for (let ordinal = 0; ordinal < nodes.length; ordinal++) {
    nodes[ordinal] = byId.get(idAt(words, ordinal)) ?? 0;
    if (byId.delete(idAt(words, ordinal))) foundCount++;
    if (ordinal % nodesPerStep === 0) yield;
  }
  return foundCount > nodes.length / 2 ? nodes : undefined;
}

function* link(words: Int32Array, nodes: Int32Array, vectors: VectorIndex): Steps {
  const { arena } = vectors.tools;
  const weak: number[] = [];
  let entry = 0;
  for (let ordinal = 0, at = 2 + nodes.length * 2; ordinal < nodes.length; ordinal++) {
    const { i32 } = arena;
    const node = nodes[ordinal]!;
    for (let layer = 0, top = layerOfId(idAt(words, ordinal)); layer <= top; layer++, at += firstLink + linkCount(words, at)) {
      if (node === 0) continue;
      const list = listOf(i32, node, layer);
      const savedCount = Math.min(linkCount(words, at), linksMax(vectors.degree, layer));
      let count = 0;
      for (let i = 0; i < savedCount; i++) if (nodes[words[at + firstLink + i]!]! > 0) i32[list + firstLink + count++] = nodes[words[at + firstLink + i]!]!;
      // A list that has lost a link takes its first for the farthest, which only guides later choices.
      i32[list] = count === linkCount(words, at) ? words[at]! : count;
      i32[list + 1] = words[at + 1]!;
      if (layer === 0 && count * 2 < savedCount) weak.push(node);
    }
    if (node !== 0 && (entry === 0 || layerOf(i32, node) > layerOf(i32, entry))) entry = node;
    if (ordinal % nodesPerStep === 0) yield;
  }
  arena.i32[vectors.graphRoot + GraphWord.entry] = entry;
  arena.i32[vectors.graphRoot + GraphWord.layer] = layerOf(arena.i32, entry);
  for (let ordinal = 0; ordinal < nodes.length; ordinal++) {
    if (nodes[ordinal] !== 0) vectors.markLinked(nodes[ordinal]!);
    vectors.restoredCount = vectors.linkedCount;
    if (ordinal % nodesPerStep === 0) yield;
  }
  for (const node of weak) yield vectors.relink(node);
}
