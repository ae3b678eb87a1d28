/**
 * A growing buffer behind a ReplyWriter, for replies that are not written into a ring.
 *
 *   const sink = new BufferSink();
 *   const writer = new ReplyWriter(sink);
 *   writer.ok();
 *   socket.write(sink.take());
 */
import { freshBuffer } from '../base/system-memory.ts';
import type { ReplySink, ReplyWriter } from './reply-writer.ts';

const INITIAL_BYTES = 4096;
/** The most memory that `clear` keeps for the next reply. */
const RETAINED_BYTES = 64 * 1024;
/** A reply of up to this size is copied, which is cheaper than a new buffer for the next one. */
const COPIED_BYTES = 1024;
/** The line end behind a large value must not double the buffer. */
const SPARE_BYTES = 64;
const NOTHING = Buffer.alloc(0);

export class BufferSink implements ReplySink {
  #writer: ReplyWriter | undefined;
  #lasting: Uint8Array | undefined;

  makeRoom(writer: ReplyWriter, neededBytes: number): void {
    this.#writer = writer;
    growBuffer(writer, neededBytes);
  }

  /** Writes a whole reply whose bytes never change. A large one is not copied, unless more is written behind it. */
  writeLasting(writer: ReplyWriter, bytes: Uint8Array): void {
    if (writer.pos > 0 || bytes.length <= RETAINED_BYTES) return writer.raw(bytes, 0, bytes.length);
    this.#writer = writer;
    writer.bytes = this.#lasting = bytes;
    writer.pos = writer.end = bytes.length;
  }

  /** Whether the writer's bytes are those that `writeLasting` was given. */
  get isLasting(): boolean {
    return this.#lasting !== undefined && this.#writer!.bytes === this.#lasting;
  }

  /** The number of bytes that were written and not taken. */
  get pendingBytes(): number {
    return this.#writer?.pos ?? 0;
  }

  /** Returns what was written since the last `take` or `clear`. The caller may keep it. */
  take(): Buffer {
    const written = this.peek();
    if (written.length <= COPIED_BYTES) {
      this.clear();
      return Buffer.from(written);
    }
    this.#restart(NOTHING);
    return written;
  }

  /** Returns what was written since the last `take` or `clear`. It is valid until the writer continues. */
  peek(): Buffer {
    if (this.#writer === undefined) return NOTHING;
    const { bytes, pos } = this.#writer;
    return Buffer.from(bytes.buffer, bytes.byteOffset, pos);
  }

  /** Drops what was written. The memory is kept unless there is too much of it. */
  clear(): void {
    if (this.#writer === undefined) return;
    this.#restart(this.#writer.bytes.length > RETAINED_BYTES ? NOTHING : this.#writer.bytes);
  }

  #restart(bytes: Uint8Array): void {
    const writer = this.#writer!;
    this.#lasting = undefined;
    writer.bytes = bytes;
    writer.pos = 0;
    writer.end = bytes.length;
  }
}

/** Moves what `writer` has written from the start of its buffer into a larger one. */
export function growBuffer(writer: ReplyWriter, neededBytes: number): void {
  const sizeBytes = Math.max(INITIAL_BYTES, writer.bytes.length * 2, writer.pos + neededBytes + SPARE_BYTES);
  const wider = freshBuffer(sizeBytes);
  wider.set(writer.bytes.subarray(0, writer.pos));
  writer.bytes = wider;
  writer.end = sizeBytes;
}
