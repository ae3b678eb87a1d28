/**
 * Replies on their way to one of Node's sockets. `flush` writes them once in each turn of the event loop. A client that is slow to read is
 * written to piece by piece, and the memory is freed as it reads.
 */
import type { Socket } from 'node:net';
import { handleOf } from './accept.ts';
import { type Chunk, ChunkPool } from './chunk-pool.ts';
import { Output } from './output.ts';

/** The length up to which a view of a chunk's beginning is kept for replies, since most replies have the same few lengths. */
const keptViewBytes = 256;
/** The number of chunks that are written at once to a client that is slow to read. */
const pieceChunks = 16;
const pool = new ChunkPool();

export class OutputBuffer extends Output {
  /** Told when a client that was slow to read can be written to again. */
  owner: { onWritable(): void } | undefined;
  readonly #socket: Socket;
  /** Whether the socket has more than one write to do. The next one then waits for that. */
  #isBehind = false;

  constructor(socket: Socket) {
    super(pool);
    this.#socket = socket;
  }

  /** Node counts a write as pending until the kernel has taken all of it, and its handle knows what is left of that. */
  override get backlogBytes(): number {
    const { pendingBytes } = this;
    return pendingBytes === 0 ? 0 : pendingBytes + (handleOf(this.#socket)?.writeQueueSize ?? 0);
  }

  get hasNews(): boolean {
    return !this.#isBehind && !this.isEmpty;
  }

  flush(): void {
    if (!this.hasNews) return;
    this.endRun();
    const isSlow = this.#socket.writableLength > 0 || this.queuedChunks > pieceChunks;
    if (this.queuedChunks > 0) return this.#writeSeveral(isSlow);
    const chunk = this.takeChunk();
    this.#write(chunk, isSlow);
    return pool.giveBack(chunk, this.#socket);
  }

  /** Writes everything, for a connection that is closed after it. */
  flushAll(): void {
    while (!this.isEmpty) {
      this.#isBehind = false;
      this.flush();
    }
  }

  protected unsentBytes(): number {
    return this.#socket.writableLength;
  }

  #writeSeveral(isSlow: boolean): void {
    const chunks: Chunk[] = [];
    while (isSlow ? this.queuedChunks > 0 && chunks.length < pieceChunks : !this.isEmpty) chunks.push(this.takeChunk());
    this.#socket.cork();
    for (const chunk of chunks) this.#write(chunk, isSlow && chunk === chunks.at(-1));
    this.#socket.uncork();
    for (const chunk of chunks) pool.giveBack(chunk, this.#socket);
  }

  /** If `holds`, the next write waits until this one is done. */
  #write(chunk: Chunk, holds: boolean): void {
    this.#isBehind = holds;
    if (holds) this.#socket.write(viewOf(chunk), (error) => this.#noteWritten(error));
    else this.#socket.write(viewOf(chunk));
  }

  #noteWritten(error: Error | null | undefined): void {
    this.#isBehind = false;
    if (error === undefined || error === null) this.owner?.onWritable();
  }
}

function viewOf(chunk: Chunk): Uint8Array {
  const { bytes, views, used } = chunk;
  if (used <= keptViewBytes) return (views[used] ??= bytes.subarray(0, used));
  if (chunk.lastView?.length !== used) chunk.lastView = bytes.subarray(0, used);
  return chunk.lastView;
}
