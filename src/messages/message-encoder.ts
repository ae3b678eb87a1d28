/**
 * Writes what subscribers are told: `message`, `pmessage` and their kind, with bulk strings behind it. The bytes for RESP2 and
 * RESP3 differ in the first one alone, so a message to many clients is written once.
 */
import { BufferSink } from '../protocol/buffer-sink.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Message } from './message.ts';

const arrayType = 0x2a;
const pushType = 0x3e;

export class MessageEncoder {
  readonly #sink = new BufferSink();
  readonly #writer = new ReplyWriter(this.#sink);

  /**
   * `pattern`, if there is one, is what the channel has matched. Unless `isWhole`, the bytes end where the content
   * begins. What was encoded before is not good any more.
   */
  message(kind: string, pattern: string | undefined, message: Message, isWhole = true): void {
    const writer = this.#begin(pattern === undefined ? 3 : 4);
    writer.bulkLatin1(kind);
    if (pattern !== undefined) writer.bulkLatin1(pattern);
    writer.bulk(message.channelBytes, message.channelAt, message.channelLength);
    if (isWhole) writer.bulk(message.bytes, message.at, message.length);
    else writer.beginBulk(message.length);
  }

  /** A subscription to `name` has ended; the client has `left` others of its kind. */
  end(kind: string, name: string, left: number): void {
    const writer = this.#begin(3);
    writer.bulkLatin1(kind);
    writer.bulkLatin1(name);
    writer.integer(left);
  }

  /** How many bytes of `bytesFor` are the message. */
  get length(): number {
    return this.#writer.pos;
  }

  /** Begins with the message for a client, good until the next call. */
  bytesFor({ resp }: { readonly resp: 2 | 3 }): Uint8Array {
    const { bytes } = this.#writer;
    bytes[0] = resp === 3 ? pushType : arrayType;
    return bytes;
  }

  /** Drops the message, so that a large one does not stay in memory. */
  clear(): void {
    this.#sink.clear();
  }

  #begin(elements: number): ReplyWriter {
    this.#sink.clear();
    this.#writer.array(elements);
    return this.#writer;
  }
}
