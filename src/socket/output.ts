/**
 * Replies on their way to a client. `append` collects them in chunks, and `flush` sends them once in each turn of the event loop, over Node's sockets
 * (output-buffer.ts) or the wire (wire/wire-output.ts). Idle connections hold no chunk. What a slow client has yet to get waits here, packed.
 *
 * A message for many clients stays in the pool's block, and those that follow it there lengthen the same run. A run
 * that ends becomes a slice among the full chunks, or is copied if it is short.
 */
import { copyUnshared } from '../base/copy-bytes.ts';
import { type Chunk, type ChunkPool, mediumBytes, smallBytes, wholeBytes } from './chunk-pool.ts';

/** The full chunks of a client that has none, which is one array for all of them. Nothing is put into it. */
const noChunks: Chunk[] = [];
/** A slice keeps all of its block. A client that keeps so much more than twice its waiting bytes gets copies. */
const slackBytesMax = 16 * 1024 * 1024;

export abstract class Output {
  /** The number of bytes sent since the connection began, and of those appended since the door last counted them. */
  writtenBytes = 0;
  uncountedBytes = 0;
  readonly pool: ChunkPool;
  #chunk: Chunk | undefined;
  #used = 0;
  #full = noChunks;
  /** The bytes in full chunks and in the run. */
  #fullBytes = 0;
  /** The memory that the full chunks keep beside their bytes. */
  #slackBytes = 0;
  /** The run of messages behind all chunks. */
  #runBlock: Chunk | undefined;
  #runStart = 0;
  #runEnd = 0;
  /** The most bytes that have waited for a write since the last `agePeak`, and between that and the one before. */
  #peakBytes = 0;
  #earlierPeakBytes = 0;

  constructor(pool: ChunkPool) {
    this.pool = pool;
  }

  /** Sends what was collected. A client that is slow to read gets only a part of it at once. */
  abstract flush(): void;

  /** Whether `flush` would send anything. */
  abstract get hasNews(): boolean;

  /** Returns the number of bytes that have come from `takeChunk`, and that the system has not taken yet. */
  protected abstract unsentBytes(): number;

  append(source: Uint8Array, offset: number, length: number): void {
    this.endRun();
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
      this.#chunk = this.pool.take(left);
    }
    this.#copy(source, at, left);
  }

  /** Adds the message with a number (base/message-number.ts), of which all outputs of the pool share one copy. */
  appendShared(bytes: Uint8Array, length: number, number: number): void {
    const { block, end } = this.pool.place(bytes, length, number);
    if (block !== this.#runBlock || end - length !== this.#runEnd) {
      this.endRun();
      block!.holders++;
      this.#runBlock = block;
      this.#runStart = end - length;
    }
    this.#runEnd = end;
    this.#fullBytes += length;
    this.uncountedBytes += length;
  }

  /** Puts the messages of `appendShared` into chunks. */
  endRun(): void {
    if (this.#runBlock !== undefined) this.#queueRun(this.#runBlock);
  }

  /**
   * Returns the chunk that is being filled, so that a reply can be written into it from `collectedBytes` on. `endRun`
   * has to come before, and `keep` has to follow before anything else.
   */
  open(): Chunk {
    return (this.#chunk ??= this.pool.take(smallBytes));
  }

  /** Adds the bytes that were written since `open`, which may be none. */
  keep(length: number): void {
    this.uncountedBytes += length;
    this.#used += length;
    if (this.#used === 0 && this.#chunk !== undefined) this.pool.giveBack(this.#close());
  }

  /** Stands in for `keep` if nothing was collected: gives the chunk up, with bytes that must not be sent yet. */
  lend(length: number): Chunk {
    this.#used = length;
    return this.#close();
  }

  /** Takes over a chunk of the pool with a reply in it. Behind other replies it is copied where that saves a write, or much memory. */
  appendChunk(chunk: Chunk): void {
    this.endRun();
    const isSparse = chunk.bytes.length <= wholeBytes && chunk.used * 2 < chunk.bytes.length;
    if (this.#used > 0 && (chunk.bytes.length <= mediumBytes || isSparse)) {
      this.append(chunk.bytes, 0, chunk.used);
      return this.pool.giveBack(chunk);
    }
    if (this.#used > 0) this.#fill();
    this.uncountedBytes += chunk.used;
    this.#chunk = chunk;
    this.#used = chunk.used;
    // Other clients may have the same chunk, so nothing is added to it.
    return chunk.bytes.length > wholeBytes ? this.#fill() : undefined;
  }

  /** Adds bytes that never change. If no chunk of the pool holds them, they are sent from where they are. */
  appendLasting(bytes: Uint8Array): void {
    if (bytes.length <= wholeBytes) this.append(bytes, 0, bytes.length);
    else this.appendChunk(this.pool.around(bytes));
  }

  get isEmpty(): boolean {
    return this.#used === 0 && this.#fullBytes === 0;
  }

  /** The number of bytes that the client has not taken yet, as far as is known. */
  get pendingBytes(): number {
    return this.#used + this.queuedBytes;
  }

  /** Like `pendingBytes`, but it also changes while the kernel has taken only a part of a large write. */
  get backlogBytes(): number {
    return this.pendingBytes;
  }

  get takenBytes(): number {
    return this.writtenBytes + this.#used + this.#fullBytes - this.backlogBytes;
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

  /** The number of bytes that wait in full chunks or in the socket. */
  get queuedBytes(): number {
    return this.#fullBytes + this.unsentBytes();
  }

  get recentPeakBytes(): number {
    return Math.max(this.#peakBytes, this.#earlierPeakBytes);
  }

  /** Has to be called once a second. */
  agePeak(): void {
    this.#earlierPeakBytes = this.#peakBytes;
    this.#peakBytes = 0;
  }

  /** Whether messages wait that many clients are sent at the same time. */
  protected get hasShared(): boolean {
    return this.#runBlock !== undefined || this.#full[0]?.block !== undefined;
  }

  /** Returns the oldest chunk of an output that is not empty. It counts as written, and the caller gives it back to the pool. */
  protected takeChunk(): Chunk {
    this.endRun();
    this.#peakBytes = Math.max(this.#peakBytes, this.#used + this.#fullBytes);
    const chunk = this.#fullBytes > 0 ? this.#takeFull() : this.#close();
    this.writtenBytes += chunk.used;
    return chunk;
  }

  /** Short slices are packed into one chunk, since the wire sends a client one chunk in a turn. */
  #takeFull(): Chunk {
    const full = this.#full;
    if (!isShort(full[0]) || !isShort(full[1])) return this.#dequeue();
    const packed = this.pool.take(mediumBytes);
    for (packed.used = 0; isShort(full[0]) && packed.used + full[0]!.used <= mediumBytes;) {
      const chunk = this.#dequeue();
      copyUnshared(packed.bytes, packed.used, chunk.bytes, 0, chunk.used);
      packed.used += chunk.used;
      this.pool.giveBack(chunk);
    }
    return packed;
  }

  #queueRun(block: Chunk): void {
    const length = this.#runEnd - this.#runStart;
    this.#runBlock = undefined;
    this.#fullBytes -= length;
    if (length > smallBytes && this.#slackBytes <= slackBytesMax + this.#fullBytes) {
      if (this.#used > 0) this.#fill();
      return this.#enqueue(this.pool.slice(block, this.#runStart, length));
    }
    this.uncountedBytes -= length;
    this.append(block.bytes, this.#runStart, length);
    return this.pool.release(block);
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
    this.#enqueue(this.#close());
  }

  #enqueue(chunk: Chunk): void {
    if (this.#full === noChunks) this.#full = [];
    this.#full.push(chunk);
    this.#fullBytes += chunk.used;
    this.#slackBytes += slackOf(chunk);
  }

  #dequeue(): Chunk {
    const chunk = this.#full.shift()!;
    this.#fullBytes -= chunk.used;
    this.#slackBytes -= slackOf(chunk);
    return chunk;
  }

  #copy(source: Uint8Array, offset: number, length: number): void {
    copyUnshared(this.#chunk!.bytes, this.#used, source, offset, length);
    this.#used += length;
  }

  /** Moves the replies from a small chunk to a larger one. */
  #widen(small: Chunk): void {
    this.#chunk = this.pool.take(mediumBytes);
    copyUnshared(this.#chunk.bytes, 0, small.bytes, 0, this.#used);
    this.pool.giveBack(small);
  }
}

function slackOf(chunk: Chunk): number {
  return (chunk.block ?? chunk).bytes.length - chunk.used;
}

function isShort(chunk: Chunk | undefined): boolean {
  return chunk !== undefined && chunk.used <= mediumBytes / 2;
}
