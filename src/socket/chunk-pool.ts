/**
 * Memory for replies on their way to sockets, which is used again and again. Fresh memory for each would cost more than copying
 * into it, and clients that read in large pieces would keep the garbage collector's threads busy all the time.
 */
import type { Socket } from 'node:net';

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

export class ChunkPool {
  readonly #shelves = [newShelf(smallBytes, 2048), newShelf(mediumBytes, 256), newShelf(largeBytes, 64), newShelf(wholeBytes, 16)];
  readonly #addressOf: ((bytes: Uint8Array) => bigint) | undefined;
  /** The newest chunks with memory of their own, for as long as they exist, and one that has not been sent. */
  readonly #recent: WeakRef<Chunk>[] = [];
  #spare: WeakRef<Chunk> | undefined;

  constructor(addressOf?: (bytes: Uint8Array) => bigint) {
    this.#addressOf = addressOf;
  }

  /** Returns a chunk for at least so many bytes. */
  take(byteCount: number): Chunk {
    const shelf = this.#shelfFor(byteCount);
    return shelf === undefined ? this.#takeOwn(byteCount) : shelf.free.pop() ?? takeReturned(shelf) ?? this.#make(shelf.chunkBytes);
  }

  /** Takes a chunk back. If it was written to `socket`, that may still need it for a while. */
  giveBack(chunk: Chunk, socket?: Socket): void {
    const shelf = this.#shelfFor(chunk.bytes.length);
    if (shelf === undefined) return;
    if (socket !== undefined && socket.writableLength > 0) {
      if (shelf.loans.length === shelf.capacity) shelf.loans.shift();
      shelf.loans.push({ chunk, socket });
    } else if (shelf.free.length < shelf.capacity) {
      shelf.free.push(chunk);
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
    const address = this.#addressOf?.(bytes) ?? 0n;
    const [addressLow, addressHigh] = [Number(BigInt.asIntN(32, address)), Number(address >> 32n)];
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    return { bytes, view, used: 0, address, addressLow, addressHigh, views: [], lastView: undefined };
  }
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
