/**
 * Memory for the reply to a command that the door executes directly, or to several of a run. The reply is written into its client's output,
 * from where it is sent. One that does not fit there moves into a chunk of its own, so a large value is copied once.
 */
import { copyUnshared } from '../base/copy-bytes.ts';
import type { ReplySink, ReplyWriter } from '../protocol/reply-writer.ts';
import { type Chunk, type ChunkPool, mediumBytes, smallBytes, wholeBytes } from '../socket/chunk-pool.ts';
import type { Output } from '../socket/output.ts';
import type { Replies } from './clients/replies.ts';

/** Room for what ends a value, so that two bytes do not have all of it copied again. */
const spareBytes = 64;
/** A reply that moves keeps its position, so it begins behind so many bytes of others at most. */
const startMax = mediumBytes - smallBytes;
const noBytes = new Uint8Array(0);

export class DirectReply implements ReplySink {
  /** The position in the writer's bytes at which the reply begins. */
  start = 0;
  readonly #writer: ReplyWriter;
  #pool: ChunkPool | undefined;
  /** The reply's own chunk; undefined while it lies in the output. */
  #chunk: Chunk | undefined;

  constructor(writer: ReplyWriter) {
    this.#writer = writer;
    writer.sink = this;
    writer.isUnshared = true;
  }

  get length(): number {
    return this.#writer.pos - this.start;
  }

  /** Begins a reply. `deliver` or `drop` has to follow before anything else uses the output. */
  begin(output: Output): void {
    const writer = this.#writer;
    output.endRun();
    const start = output.collectedBytes;
    this.#pool = output.pool;
    this.#chunk = start > startMax ? output.pool.take(smallBytes) : undefined;
    const { bytes, view } = this.#chunk ?? output.open();
    writer.use(bytes, view);
    writer.pos = this.start = start > startMax ? 0 : start;
    writer.end = bytes.length;
  }

  makeRoom(writer: ReplyWriter, neededBytes: number): void {
    const chunk = this.#pool!.take(Math.max(writer.pos + neededBytes + spareBytes, (writer.end - this.start) * 2));
    copyUnshared(chunk.bytes, this.start, writer.bytes, this.start, this.length);
    if (this.#chunk !== undefined) this.#pool!.giveBack(this.#chunk);
    this.#chunk = chunk;
    writer.bytes = chunk.bytes;
    writer.end = chunk.bytes.length;
  }

  /** Hands the client the replies before a position, since those behind it have to wait for more. */
  deliverBefore(position: number, replies: Replies, output: Output): void {
    const length = position - this.start;
    if (length === 0) return;
    if (this.#chunk === undefined && replies.areSentAtOnce) {
      output.keep(length);
      replies.noteKept(length);
    } else {
      replies.deliverLocal(this.#writer.bytes, length, this.start);
    }
    this.start = position;
  }

  /** Hands the replies to so many commands to their client, behind those to its earlier commands. */
  deliver(replies: Replies, output: Output, count: number): void {
    const { length } = this;
    if (this.#chunk === undefined && replies.areSentAtOnce) {
      output.keep(length);
      replies.noteKept(length);
    } else if (this.#chunk === undefined && this.start === 0 && length > 0 && replies.mark?.byteCount === 0) {
      replies.deliverChunk(output.lend(length));
    } else if (this.#chunk !== undefined && length > smallBytes) {
      output.keep(0);
      replies.deliverChunk(this.#takeChunk(this.#chunk));
    } else {
      if (length > 0) replies.deliverLocal(this.#writer.bytes, length, this.start);
      this.drop(output);
    }
    replies.countDirect(count, length);
  }

  /** Ends a reply that is not sent. */
  drop(output: Output): void {
    output.keep(0);
    if (this.#chunk !== undefined) this.#pool!.giveBack(this.#leave(this.#chunk));
  }

  #takeChunk(chunk: Chunk): Chunk {
    if (this.start > 0) chunk.bytes.copyWithin(0, this.start, this.#writer.pos);
    chunk.used = this.length;
    this.#leave(chunk);
    return chunk.bytes.length > wholeBytes ? this.#pool!.share(chunk) : chunk;
  }

  /** The writer must not keep a large chunk from being freed. */
  #leave(chunk: Chunk): Chunk {
    this.#chunk = undefined;
    this.#writer.bytes = noBytes;
    return chunk;
  }
}
