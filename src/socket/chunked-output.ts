/**
 * Collects the replies for one socket in chunks, for Node's sockets (output-buffer.ts) and for the wire (wire/wire-output.ts). Idle connections
 * hold none. What a slow client has yet to get waits here, packed. connection.ts says what the figures mean.
 */
import { copyBytes } from '../base/copy-bytes.ts';
import { type Chunk, type ChunkPool, mediumBytes, smallBytes } from './chunk-pool.ts';

/** The full chunks of a client that has none, which is one array for all of them. Nothing is put into it. */
const noChunks: Chunk[] = [];

export abstract class ChunkedOutput {
  writtenBytes = 0;
  uncountedBytes = 0;
  readonly #pool: ChunkPool;
  #chunk: Chunk | undefined;
  #used = 0;
  #full = noChunks;
  #fullBytes = 0;
  /** The most bytes that have waited for a write since the last `agePeak`, and between that and the one before. */
  #peakBytes = 0;
  #earlierPeakBytes = 0;

  constructor(pool: ChunkPool) {
    this.#pool = pool;
  }

  /** Returns the number of bytes that have come from `takeChunk`, and that the system has not taken yet. */
  protected abstract unsentBytes(): number;

  append(source: Uint8Array, offset: number, length: number): void {
    this.uncountedBytes += length;
    let at = offset;
    let left = length;
    if (this.#chunk?.bytes.length === smallBytes && this.#used + length > smallBytes) this.#widen(this.#chunk);
    if (this.#chunk === undefined || this.#used + length > this.#chunk.bytes.length) {
      const fitting = this.#chunk === undefined ? 0 : this.#chunk.bytes.length - this.#used;
      if (fitting > 0) this.#copy(source, offset, fitting);
      at += fitting;
      left -= fitting;
      if (this.#used > 0) this.#fill();
      this.#chunk = this.#pool.take(left);
    }
    this.#copy(source, at, left);
  }

  get isEmpty(): boolean {
    return this.#used === 0 && this.#fullBytes === 0;
  }

  get pendingBytes(): number {
    return this.#used + this.queuedBytes;
  }

  get chunkBytes(): number {
    return this.#chunk?.bytes.length ?? 0;
  }

  get collectedBytes(): number {
    return this.#used;
  }

  get queuedChunks(): number {
    return this.#full.length;
  }

  get queuedBytes(): number {
    return this.#fullBytes + this.unsentBytes();
  }

  get recentPeakBytes(): number {
    return Math.max(this.#peakBytes, this.#earlierPeakBytes);
  }

  agePeak(): void {
    this.#earlierPeakBytes = this.#peakBytes;
    this.#peakBytes = 0;
  }

  /** Returns the oldest chunk of an output that is not empty. It counts as written, and the caller gives it back to the pool. */
  protected takeChunk(): Chunk {
    this.#peakBytes = Math.max(this.#peakBytes, this.#used + this.#fullBytes);
    const isFull = this.#fullBytes > 0;
    const chunk = isFull ? this.#full.shift()! : this.#close();
    if (isFull) this.#fullBytes -= chunk.used;
    this.writtenBytes += chunk.used;
    return chunk;
  }

  /** Ends the chunk that is being filled. */
  #close(): Chunk {
    const chunk = this.#chunk!;
    chunk.used = this.#used;
    this.#used = 0;
    this.#chunk = undefined;
    return chunk;
  }

  #fill(): void {
    if (this.#full === noChunks) this.#full = [];
    this.#fullBytes += this.#used;
    this.#full.push(this.#close());
  }

  #copy(source: Uint8Array, offset: number, length: number): void {
    copyBytes(this.#chunk!.bytes, this.#used, source, offset, length);
    this.#used += length;
  }

  /** Moves the replies from a small chunk to a larger one. */
  #widen(small: Chunk): void {
    this.#chunk = this.#pool.take(mediumBytes);
    copyBytes(this.#chunk.bytes, 0, small.bytes, 0, this.#used);
    this.#pool.giveBack(small);
  }
}
