/**
 * Replies on their way to one socket. `append` collects them, and `flush` writes them once in each turn of the event loop. A
 * chunk goes back to its pool when it has been written. Idle connections hold none.
 *
 * A client that is slow to read is written to piece by piece. What it has yet to get waits here, packed, and its memory is freed
 * as the client reads.
 */
import type { Socket } from 'node:net';
import { copyBytes } from '../base/copy-bytes.ts';
import { type Chunk, ChunkPool, newChunk } from './chunk-pool.ts';
import type { Output } from './connection.ts';

/** The length up to which a view of a chunk's beginning is kept for replies, since most replies have the same few lengths. */
const keptViewBytes = 256;

/**
 * Small chunks, in which most clients' replies of a turn fit. There are many, since a message may go to a thousand subscribers at
 * once, and fresh memory for each would cost more than keeping these.
 */
const smallPool = new ChunkPool(4096, 2048);
/**
 * Larger chunks, to which a turn's replies to one client move when a small chunk is full. A second small chunk would need a
 * vectored write.
 */
const pool = new ChunkPool(64 * 1024, 256);
/** The number of chunks that are written at once to a client that is slow to read. */
const pieceChunks = 16;
/** Chunks for long replies, which come in parts of up to this size. Many clients may wait for such replies at once. */
const largePool = new ChunkPool(256 * 1024, 64);

/** The full chunks of a client that has none, which is one array for all of them. Nothing is put into it. */
const noChunks: Chunk[] = [];

export class OutputBuffer implements Output {
  readonly #socket: Socket;
  #chunk: Chunk | undefined;
  #used = 0;
  #full = noChunks;
  #fullBytes = 0;
  /** Whether the socket has more than one write to do. The next one then waits for that. */
  #isBehind = false;
  /** Told when a client that was slow to read can be written to again. */
  owner: { onWritable(): void } | undefined;
  /** The number of bytes given to the socket since the connection began. */
  writtenBytes = 0;
  uncountedBytes = 0;
  /** The most bytes that were written at once since the last `agePeak`, and between that and the one before. */
  #peakBytes = 0;
  #earlierPeakBytes = 0;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  /** The number of bytes that the client has not taken yet, as far as is known. */
  get pendingBytes(): number {
    return this.#used + this.#fullBytes + this.#socket.writableLength;
  }

  /** Like `pendingBytes`, but it also changes while the kernel has taken only a part of a large write. */
  get backlogBytes(): number {
    const { pendingBytes } = this;
    if (pendingBytes === 0) return 0;
    const handle = (this.#socket as { readonly _handle?: { readonly writeQueueSize?: number } | null })._handle;
    return pendingBytes + (handle?.writeQueueSize ?? 0);
  }

  get takenBytes(): number {
    const { pendingBytes } = this;
    return this.writtenBytes - (pendingBytes === 0 ? 0 : this.backlogBytes - this.#used - this.#fullBytes);
  }

  /** The size of the memory for replies that the socket has not been given yet. */
  get chunkBytes(): number {
    return this.#chunk?.bytes.length ?? 0;
  }

  /** The number of bytes in the chunk that is being filled. */
  get collectedBytes(): number {
    return this.#used;
  }

  /** The number of full chunks. `queuedBytes` counts the bytes in them and in the socket. */
  get queuedChunks(): number {
    return this.#full.length;
  }

  get queuedBytes(): number {
    return this.#fullBytes + this.#socket.writableLength;
  }

  /** The most bytes that were collected for one write in the last second or two. */
  get recentPeakBytes(): number {
    return Math.max(this.#peakBytes, this.#earlierPeakBytes);
  }

  /** Forgets older peaks. Called once a second. */
  agePeak(): void {
    this.#earlierPeakBytes = this.#peakBytes;
    this.#peakBytes = 0;
  }

  get isEmpty(): boolean {
    return this.#used === 0 && this.#fullBytes === 0;
  }

  /** Whether `flush` would write anything. */
  get hasNews(): boolean {
    return !this.#isBehind && !this.isEmpty;
  }

  append(source: Uint8Array, offset: number, length: number): void {
    this.uncountedBytes += length;
    let at = offset;
    let left = length;
    if (this.#chunk?.bytes.length === smallPool.chunkBytes && this.#used + length > smallPool.chunkBytes) this.#widen(this.#chunk);
    if (this.#chunk === undefined || this.#used + length > this.#chunk.bytes.length) {
      const fitting = this.#chunk === undefined ? 0 : this.#chunk.bytes.length - this.#used;
      if (fitting > 0) this.#copy(source, offset, fitting);
      at += fitting;
      left -= fitting;
      this.#nextChunk(left);
    }
    this.#copy(source, at, left);
  }

  /** Writes what was collected. A client that is slow to read gets only a part of it at once. */
  flush(): void {
    if (!this.hasNews) return;
    const isSlow = this.#socket.writableLength > 0 || this.#full.length > pieceChunks;
    const before = this.#used + this.#fullBytes;
    if (this.#fullBytes > 0) this.#writeFull(isSlow);
    else this.#writeChunk(isSlow);
    const written = before - this.#used - this.#fullBytes;
    this.writtenBytes += written;
    if (written > this.#peakBytes) this.#peakBytes = written;
  }

  /** Writes everything, for a connection that is closed after it. */
  flushAll(): void {
    while (!this.isEmpty) {
      this.#isBehind = false;
      this.flush();
    }
  }

  #noteWritten(error: Error | null | undefined): void {
    this.#isBehind = false;
    if (error === undefined || error === null) this.owner?.onWritable();
  }

  /** Writes bytes. If `holds`, the next write waits until this one is done. */
  #write(bytes: Buffer, holds: boolean): void {
    this.#isBehind = holds;
    if (holds) this.#socket.write(bytes, (error) => this.#noteWritten(error));
    else this.#socket.write(bytes);
  }

  #writeChunk(isSlow: boolean): void {
    const chunk = this.#chunk!;
    this.#write(viewOf(chunk, this.#used), isSlow);
    this.#used = 0;
    this.#chunk = undefined;
    giveBack(chunk, this.#socket);
  }

  #writeFull(isSlow: boolean): void {
    if (this.#used > 0 && !isSlow) this.#fill();
    const written = this.#full.splice(0, isSlow ? pieceChunks : Infinity);
    this.#socket.cork();
    written.forEach(({ bytes, used }, i) => {
      this.#fullBytes -= used;
      this.#write(bytes.subarray(0, used), isSlow && i === written.length - 1);
    });
    this.#socket.uncork();
    for (const chunk of written) giveBack(chunk, this.#socket);
  }

  #fill(): void {
    const chunk = this.#chunk!;
    chunk.used = this.#used;
    if (this.#full === noChunks) this.#full = [];
    this.#full.push(chunk);
    this.#fullBytes += this.#used;
    this.#used = 0;
    this.#chunk = undefined;
  }

  #copy(source: Uint8Array, offset: number, length: number): void {
    copyBytes(this.#chunk!.bytes, this.#used, source, offset, length);
    this.#used += length;
  }

  /** Moves the replies from a small chunk to a larger one. */
  #widen(small: Chunk): void {
    this.#chunk = pool.take();
    copyBytes(this.#chunk.bytes, 0, small.bytes, 0, this.#used);
    smallPool.giveBack(small);
  }

  #nextChunk(length: number): void {
    if (this.#used > 0) this.#fill();
    this.#chunk = takeChunk(length);
  }
}

function takeChunk(length: number): Chunk {
  if (length <= smallPool.chunkBytes) return smallPool.take();
  if (length <= pool.chunkBytes) return pool.take();
  return length <= largePool.chunkBytes ? largePool.take() : newChunk(length);
}

function giveBack(chunk: Chunk, socket: Socket): void {
  if (chunk.bytes.length === smallPool.chunkBytes) smallPool.giveBack(chunk, socket);
  else if (chunk.bytes.length === pool.chunkBytes) pool.giveBack(chunk, socket);
  else if (chunk.bytes.length === largePool.chunkBytes) largePool.giveBack(chunk, socket);
}

function viewOf(chunk: Chunk, length: number): Buffer {
  const { bytes, views } = chunk;
  if (length <= keptViewBytes) return (views[length] ??= bytes.subarray(0, length));
  if (chunk.lastView?.length !== length) chunk.lastView = bytes.subarray(0, length);
  return chunk.lastView;
}
