/**
 * Memory for replies on their way to sockets, which is used again and again. Fresh memory for each would cost more than copying
 * into it, and clients that read in large pieces would keep the garbage collector's threads busy all the time.
 *
 * Messages for many clients are written once, one behind the other, into a chunk that is called a block. Outputs hold
 * slices of it.
 */
import type { Socket } from 'node:net';
import { copyUnshared } from '../base/copy-bytes.ts';
import { addPool, freeBuffer, type Pool } from '../base/spare-memory.ts';

export interface Chunk {
  /** It is no Buffer, so that the code which writes replies sees one kind of array. */
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** The number of bytes in use, once nothing more is added. */
  used: number;
  /** For the wire: the address, whole and in two halves. Memory of this size is outside V8's heap, so that stays. */
  readonly address: bigint;
  readonly addressLow: number;
  readonly addressHigh: number;
  /** For Node's sockets: the views of short replies that have been written, by their lengths. */
  readonly views: (Uint8Array | undefined)[];
  /** The last view of a longer reply. It is kept because all subscribers of a channel are sent the same. */
  lastView: Uint8Array | undefined;
  /** Of a slice: its block. */
  block: Chunk | undefined;
  /** Of a block: the number of `release` calls that are to come, and the last slice, which most receivers share. */
  holders: number;
  lastSlice: Chunk | undefined;
}

/** The block that takes further messages. Its last message has this number, and ends at `end`. */
interface OpenBlock {
  block: Chunk | undefined;
  number: number;
  end: number;
}

/** The chunks of one size. */
interface Shelf {
  readonly chunkBytes: number;
  /** The most chunks in each list. */
  readonly capacity: number;
  readonly free: Chunk[];
  /** The chunks that Node's sockets may still need, the oldest first. */
  readonly loans: { readonly chunk: Chunk; readonly socket: Socket }[];
}

/** Most clients' replies of a turn fit into a small chunk. Many are kept, since a message may go to a thousand subscribers at once. */
export const smallBytes = 4096;
/** The replies move to a chunk of this size when a small one is full, since a second small one would need a write of its own. */
export const mediumBytes = 64 * 1024;
/** Long replies come in parts of up to this size. Many clients may wait for such replies at once. */
export const largeBytes = 256 * 1024;
/** The reply to a direct command lies in one chunk. Those above this size have memory of their own, which is never used again once it is sent. */
export const wholeBytes = 2 * 1024 * 1024;
/** The number of such replies that later ones are compared with. */
const comparedCount = 8;
/** The number of loans that are looked at before fresh memory is taken. */
const loansTried = 4;
/** A new block has room for so many messages like its first, as far as chunks of the pool have that. */
const messagesPerBlock = 4;
/** The `used` of a free chunk that was there at the last `dropUnused`. Whoever takes the chunk overwrites it. */
const unused = -1;

export class ChunkPool implements Pool {
  readonly #shelves = [newShelf(smallBytes, 2048), newShelf(mediumBytes, 256), newShelf(largeBytes, 64), newShelf(wholeBytes, 16)];
  readonly #addressOf: ((bytes: Uint8Array) => bigint) | undefined;
  /** The newest chunks with memory of their own, for as long as they exist, and one that has not been sent. */
  readonly #recent: WeakRef<Chunk>[] = [];
  #spare: WeakRef<Chunk> | undefined;
  /** One for even message numbers and one for odd ones, so that the messages in either protocol lie side by side. */
  readonly #open: readonly OpenBlock[] = [0, 1].map(() => ({ block: undefined, number: 0, end: 0 }));

  constructor(addressOf?: (bytes: Uint8Array) => bigint) {
    this.#addressOf = addressOf;
    addPool(this);
  }

  /** Returns a chunk for at least so many bytes. */
  take(byteCount: number): Chunk {
    const shelf = this.#shelfFor(byteCount);
    return shelf === undefined ? this.#takeOwn(byteCount) : shelf.free.pop() ?? takeReturned(shelf) ?? this.#make(shelf.chunkBytes);
  }

  /** Takes a chunk back. If it was written to `socket`, that may still need it for a while. */
  giveBack(chunk: Chunk, socket?: Socket): void {
    if (chunk.block !== undefined) return this.#giveSliceBack(chunk.block, socket);
    const shelf = this.#shelfFor(chunk.bytes.length);
    if (shelf === undefined) return;
    if (socket !== undefined && socket.writableLength > 0) {
      if (shelf.loans.length === shelf.capacity) shelf.loans.shift();
      shelf.loans.push({ chunk, socket });
    } else if (shelf.free.length < shelf.capacity) {
      shelf.free.push(chunk);
    }
  }

  /** Copies the message with a number (base/message-number.ts) into a block, unless it is the last one there. */
  place(bytes: Uint8Array, length: number, number: number): Readonly<OpenBlock> {
    const open = this.#open[number & 1]!;
    if (open.number === number) return open;
    if (open.block?.holders === 1) open.end = 0;
    if (open.block === undefined || open.end + length > open.block.bytes.length) {
      this.#closeBlock(open);
      open.block = this.take(Math.max(mediumBytes, length, Math.min(length * messagesPerBlock, wholeBytes)));
      open.block.holders = 1;
    }
    copyUnshared(open.block.bytes, open.end, bytes, 0, length);
    open.number = number;
    open.end += length;
    return open;
  }

  /** Returns a part of a block that the caller holds, as a chunk to which nothing is added. `giveBack` releases it. */
  slice(block: Chunk, start: number, length: number): Chunk {
    const { bytes, lastSlice } = block;
    if (lastSlice?.used === length && lastSlice.bytes.byteOffset === bytes.byteOffset + start) return lastSlice;
    const slice = block.lastSlice = chunkAt(bytes.subarray(start, start + length), block.address + BigInt(start));
    slice.used = length;
    slice.block = block;
    return slice;
  }

  release(block: Chunk): void {
    if (--block.holders > 0) return;
    block.used = 0;
    this.giveBack(block);
  }

  dropUnused(): void {
    for (const open of this.#open) this.#closeBlock(open);
    for (const { free, loans } of this.#shelves) {
      for (const { chunk, socket } of loans.splice(0)) this.#endLoan(chunk, socket);
      for (const chunk of free.splice(0)) {
        if (chunk.used === unused) freeBuffer(chunk.bytes);
        else free.push(chunk);
        chunk.used = unused;
      }
    }
  }

  /** Returns an earlier chunk with the same reply in the place of one above `wholeBytes`, so that all readers of a value share one copy. */
  share(chunk: Chunk): Chunk {
    const reply = chunk.bytes.subarray(0, chunk.used);
    for (const reference of this.#recent) {
      const earlier = reference.deref();
      if (earlier?.used !== chunk.used || Buffer.compare(earlier.bytes.subarray(0, chunk.used), reply) !== 0) continue;
      this.#spare = new WeakRef(chunk);
      return earlier;
    }
    if (this.#recent.unshift(new WeakRef(chunk)) > comparedCount) this.#recent.pop();
    return chunk;
  }

  /** Returns a chunk whose memory is `bytes`, which are more than `wholeBytes`. */
  around({ buffer, byteOffset, length }: Uint8Array): Chunk {
    const chunk = this.#chunkOf(new Uint8Array(buffer, byteOffset, length));
    chunk.used = length;
    return chunk;
  }

  /** A block of which one of Node's sockets still needs a slice is left to the garbage collector. */
  #giveSliceBack(block: Chunk, socket: Socket | undefined): void {
    if (socket === undefined || socket.writableLength === 0) this.release(block);
  }

  #closeBlock(open: OpenBlock): void {
    if (open.block !== undefined) this.release(open.block);
    open.block = undefined;
    open.number = open.end = 0;
  }

  /** The kernel may still read what a destroyed socket was writing. */
  #endLoan(chunk: Chunk, socket: Socket): void {
    if (!socket.destroyed) this.giveBack(chunk, socket);
  }

  #takeOwn(byteCount: number): Chunk {
    const spare = this.#spare?.deref();
    this.#spare = undefined;
    return spare?.bytes.length === byteCount ? spare : this.#make(byteCount);
  }

  #shelfFor(byteCount: number): Shelf | undefined {
    if (byteCount <= mediumBytes) return this.#shelves[byteCount <= smallBytes ? 0 : 1];
    return byteCount > wholeBytes ? undefined : this.#shelves[byteCount <= largeBytes ? 2 : 3];
  }

  #make(byteCount: number): Chunk {
    return this.#chunkOf(new Uint8Array(Buffer.allocUnsafeSlow(byteCount).buffer, 0, byteCount));
  }

  #chunkOf(bytes: Uint8Array): Chunk {
    return chunkAt(bytes, this.#addressOf?.(bytes) ?? 0n);
  }
}

function chunkAt(bytes: Uint8Array, address: bigint): Chunk {
  const [addressLow, addressHigh] = [Number(BigInt.asIntN(32, address)), Number(address >> 32n)];
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return {
    bytes, view, used: 0, address, addressLow, addressHigh, views: [], lastView: undefined,
    block: undefined, holders: 0, lastSlice: undefined,
  };
}

function newShelf(chunkBytes: number, capacity: number): Shelf {
  return { chunkBytes, capacity, free: [], loans: [] };
}

function takeReturned({ loans }: Shelf): Chunk | undefined {
  for (let tries = Math.min(loansTried, loans.length); tries > 0; tries--) {
    const loan = loans.shift()!;
    if (loan.socket.writableLength === 0) return loan.chunk;
    if (!loan.socket.destroyed) loans.push(loan);
  }
  return undefined;
}
