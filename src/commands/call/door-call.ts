/**
 * One command that runs on the front door, as its handler sees it. The client's earlier commands
 * have all been answered when it starts, and its later ones wait until it has ended, so a handler
 * may take its time (a promise) and stay in order.
 */
import { copyOf } from '../../base/copy-bytes.ts';
import { equalsIgnoreCase, parseInteger, parseInteger64, utf8 } from '../../protocol/ascii.ts';
import { Message } from '../../messages/message.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import type { Request } from '../../protocol/request.ts';
import type { Client } from './client.ts';
import type { AnyDoorNode, Node } from './node.ts';

/** The call of a command that any door executes. */
export type AnyDoorCall = DoorCall<AnyDoorNode>;

export class DoorCall<Server extends AnyDoorNode = Node> {
  readonly session: Client;
  readonly server: Server;
  readonly reply: ReplyWriter;
  /** Position of the command's row in the table. */
  readonly id: number;
  readonly argc: number;
  /** Milliseconds since 1970 when the command began. */
  nowMs = 0;
  failed = false;
  /** False if a script has called the command, which then has to answer at once. */
  mayTakeTime = true;
  #request: Request;
  /** Arguments that must not be shown, such as passwords. */
  #secrets: number[] | undefined;

  /** The request is the caller's; `keepArguments` makes it the call's own before it is overwritten. */
  constructor(session: Client, server: Server, reply: ReplyWriter, request: Request) {
    this.session = session;
    this.server = server;
    this.reply = reply;
    this.id = request.id;
    this.argc = request.argc;
    this.#request = request;
  }

  /** The bytes of the request as the client sent it. */
  get requestBytes(): number {
    return this.#request.next - this.#request.at;
  }

  /** Copies the arguments, for a call that outlives the bytes it was made from. */
  keepArguments(): void {
    this.#request = this.#request.copy();
  }

  /** Argument `i` (0 is the command's name) as UTF-8. */
  text(i: number): string {
    return utf8(this.#request.bytes, this.#request.offset(i), this.#request.length(i));
  }

  /** Argument `i`, one character a byte. */
  latin1(i: number): string {
    return this.#request.text(i);
  }

  /** The number of bytes of argument `i`. */
  length(i: number): number {
    return this.#request.length(i);
  }

  /** A copy of argument `i`. */
  bytes(i: number): Uint8Array {
    const offset = this.#request.offset(i);
    return copyOf(this.#request.bytes, offset, offset + this.#request.length(i));
  }

  /** Argument `i` where it lies, which is valid until the handler returns or awaits. */
  view(i: number): Uint8Array {
    const offset = this.#request.offset(i);
    return this.#request.bytes.subarray(offset, offset + this.#request.length(i));
  }

  /** Whether argument `i` is the given lower-case word, in any case. */
  is(i: number, lowerCaseWord: Uint8Array): boolean {
    return equalsIgnoreCase(this.#request.bytes, this.#request.offset(i), this.#request.length(i), lowerCaseWord);
  }

  /** Argument `i` as a safe integer, or NaN. */
  int(i: number): number {
    return parseInteger(this.#request.bytes, this.#request.offset(i), this.#request.length(i));
  }

  int64(i: number): bigint | undefined {
    return parseInteger64(this.#request.bytes, this.#request.offset(i), this.#request.length(i));
  }

  /** Publishes the message in argument 2 to the channel in argument 1. Returns how many clients get it. */
  publish(this: DoorCall, isSharded: boolean): number {
    const { bytes } = this.#request;
    message.isSharded = isSharded;
    message.to(bytes, this.#request.offset(1), this.#request.length(1)).of(bytes, this.#request.offset(2), this.#request.length(2));
    const { messages, doors } = this.server;
    const receivers = messages.publish(message);
    // No shard orders this message, so other doors have to have it before the reply leaves.
    if (receivers > 0 && doors.count > 1) doors.each('confirm');
    return receivers;
  }

  /** Answers with argument `i`. */
  replyArgument(i: number): void {
    this.reply.bulk(this.#request.bytes, this.#request.offset(i), this.#request.length(i));
  }

  /** Answers with an error; the text starts with its prefix, without '-'. */
  fail(text: string): void {
    this.failed = true;
    this.server.stats.countError(text);
    this.reply.error(text);
  }

  /** Keeps arguments out of the slow log. */
  hide(...indexes: readonly number[]): void {
    this.#secrets = [...(this.#secrets ?? []), ...indexes];
  }

  /** Argument `i` as it may be shown. */
  shownBytes(i: number): Uint8Array {
    return this.#secrets?.includes(i) === true ? hidden : this.bytes(i);
  }
}

const hidden = Buffer.from('(redacted)');
const message = new Message();
