/**
 * The compressed form of a node of a list (compressed-chunk.ts) or a stream (stream-nodes.ts): one block of an arena.
 *
 *     0               16             20            24       28
 *     ┌───────────────┬──────────────┬─────────────┬────────┬────────────────┐
 *     │ the owner's   │ packed bytes │ plain bytes │ serial │ the packed node │
 *     └───────────────┴──────────────┴─────────────┴────────┴────────────────┘
 *
 * Readers get a copy outside the arena, so they can share a lock. Each thread keeps the copies that it has used last,
 * since readers go through a node in many commands. The serial tells a block from an earlier one at its address.
 */
import { copyBytes } from '../base/copy-bytes.ts';
import { pack, unpack } from '../base/zstd.ts';
import { type Arena, Purpose } from '../memory/arena.ts';
import { rootWord } from '../memory/root-words.ts';

const Word = { packedBytes: 4, plainBytes: 5, serial: 6 } as const;
const headerBytes = 28;
/** The arena's root words with the last serial, and with what all packed nodes take and save, in granules. */
const RootWord = {
  serial: rootWord('packedSerial'),
  granules: rootWord('packedGranules'),
  savedGranules: rootWord('packedSavedGranules'),
} as const;
/** A smaller node cannot shrink, and a larger one would make a push or a pop a slow command. */
const nodeBytesMin = 64;
export const nodeBytesMax: number = 128 * 1024;
/** A node has to shrink to this share of its size. */
const shareMax = 7 / 8;
/** A copy has room for its owner's header before the node. */
export const copyHeaderBytes = 12;
/** The copies that a thread keeps. A reader is done with one long before so many others have been made. */
const [copyCount, copyBytesMax] = [32, 9 * 1024];

export class NodeCopy {
  readonly i32: Int32Array;
  readonly u8: Uint8Array;
  readonly node: Uint8Array;
  /** The number of the block's arena. */
  arena = 0;
  block = 0;
  serial = 0;

  constructor(bytes: number) {
    const { buffer } = Buffer.allocUnsafeSlow(copyHeaderBytes + bytes);
    this.i32 = new Int32Array(buffer, 0, copyHeaderBytes / 4);
    this.u8 = new Uint8Array(buffer);
    this.node = this.u8.subarray(copyHeaderBytes);
  }
}

/** The one that was used last comes last. */
const copies: NodeCopy[] = [];

/** Returns a block with the node at a byte offset of the arena; 0 if that does not shrink, or there is no memory. */
export function packNode(arena: Arena, at: number, bytes: number): number {
  if (bytes < nodeBytesMin || bytes > nodeBytesMax) return 0;
  const packed = pack(arena.u8.subarray(at, at + bytes), Math.floor(bytes * shareMax) - headerBytes);
  const block = packed === undefined ? 0 : arena.tryAlloc(headerBytes + packed.length, Purpose.value);
  if (block === 0) return 0;
  arena.i32[block * 2 + Word.packedBytes] = packed!.length;
  arena.i32[block * 2 + Word.plainBytes] = bytes;
  arena.u8.set(packed!, block * 8 + headerBytes);
  return register(arena, block);
}

/** Copies a block of this or of another arena. Throws ArenaFullError. */
export function copyPackedNode(from: Arena, source: number, arena: Arena): number {
  const bytes = headerBytes + from.i32[source * 2 + Word.packedBytes]!;
  const block = arena.alloc(bytes, Purpose.value);
  copyBytes(arena.u8, block * 8, from.u8, source * 8, bytes);
  return register(arena, block);
}

export function freePackedNode(arena: Arena, block: number): void {
  count(arena, block, -1);
  arena.free(block, Purpose.value);
}

export function plainNodeBytes({ i32 }: Arena, block: number): number {
  return i32[block * 2 + Word.plainBytes]!;
}

/** Returns the memory of an arena's packed nodes, and what they save. This needs no lock. */
export function packedNodeFigure({ i32, rootIndex }: Arena, name: 'bytes' | 'savedBytes'): number {
  return i32[rootIndex + (name === 'bytes' ? RootWord.granules : RootWord.savedGranules)]! * 8;
}

export function readPackedNode(arena: Arena, block: number): NodeCopy {
  const serial = arena.i32[block * 2 + Word.serial]!;
  for (let i = copies.length - 1; i >= 0; i--) {
    const copy = copies[i]!;
    if (copy.serial === serial && copy.block === block && copy.arena === arena.number) return useCopy(i);
  }
  const plainBytes = plainNodeBytes(arena, block);
  if (plainBytes <= copyBytesMax && copies.length < copyCount) copies.unshift(new NodeCopy(copyBytesMax));
  const copy = plainBytes <= copyBytesMax ? useCopy(0) : new NodeCopy(plainBytes);
  const packedBytes = arena.i32[block * 2 + Word.packedBytes]!;
  unpack({ bytes: arena.u8, at: block * 8 + headerBytes, packedBytes, plainBytes, dictionary: undefined }, copy.node);
  copy.arena = arena.number;
  copy.block = block;
  copy.serial = serial;
  return copy;
}

function useCopy(index: number): NodeCopy {
  const copy = copies[index]!;
  for (let i = index + 1; i < copies.length; i++) copies[i - 1] = copies[i]!;
  return (copies[copies.length - 1] = copy);
}

function register(arena: Arena, block: number): number {
  const { i32, rootIndex } = arena;
  i32[block * 2 + Word.serial] = ++i32[rootIndex + RootWord.serial]!;
  count(arena, block, 1);
  return block;
}

function count(arena: Arena, block: number, sign: number): void {
  const granules = arena.capacityBytes(block) >> 3;
  arena.i32[arena.rootIndex + RootWord.granules]! += sign * granules;
  arena.i32[arena.rootIndex + RootWord.savedGranules]! += sign * ((plainNodeBytes(arena, block) >> 3) - granules);
}
