/**
 * Memory for the reply to a command that the door executes directly. A short reply is copied from here. A longer one moves into a chunk of
 * its client's output, from which it is sent, so a large value is copied once.
 */
import { copyUnshared } from '../base/copy-bytes.ts';
import type { ReplySink, ReplyWriter } from '../protocol/reply-writer.ts';
import { type Chunk, type ChunkPool, smallBytes, wholeBytes } from '../socket/chunk-pool.ts';

/** Room for what ends a value, so that two bytes do not have all of it copied again. */
const spareBytes = 64;

export class DirectReply implements ReplySink {
  readonly #writer: ReplyWriter;
  readonly #short = new Uint8Array(smallBytes);
  #pool: ChunkPool | undefined;
  #chunk: Chunk | undefined;

  constructor(writer: ReplyWriter) {
    this.#writer = writer;
    writer.sink = this;
    writer.isUnshared = true;
  }

  begin(pool: ChunkPool): void {
    const writer = this.#writer;
    // A read that has started over and was then queued leaves its chunk here.
    if (this.#chunk !== undefined) this.#pool!.giveBack(this.#chunk);
    this.#pool = pool;
    this.#chunk = undefined;
    writer.bytes = this.#short;
    writer.pos = 0;
    writer.end = smallBytes;
  }

  makeRoom(writer: ReplyWriter, neededBytes: number): void {
    const chunk = this.#pool!.take(Math.max(writer.pos + neededBytes + spareBytes, writer.end * 2));
    copyUnshared(chunk.bytes, 0, writer.bytes, 0, writer.pos);
    if (this.#chunk !== undefined) this.#pool!.giveBack(this.#chunk);
    this.#chunk = chunk;
    writer.bytes = chunk.bytes;
    writer.end = chunk.bytes.length;
  }

  /** Returns the chunk with a longer reply, which is the caller's from now on; undefined if the reply is short. */
  takeChunk(): Chunk | undefined {
    const chunk = this.#chunk;
    if (chunk === undefined) return undefined;
    chunk.used = this.#writer.pos;
    this.#chunk = undefined;
    this.#writer.bytes = this.#short;
    // The client has asked for no reply.
    if (chunk.used === 0) return void this.#pool!.giveBack(chunk);
    return chunk.bytes.length > wholeBytes ? this.#pool!.share(chunk) : chunk;
  }
}
