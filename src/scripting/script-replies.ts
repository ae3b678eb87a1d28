/** The replies to a script's commands. A door keeps them all for the journal, and a worker only the newest. */
import { scriptReplyKeptBytes } from '../base/capacities.ts';
import type { ResultUse } from '../lua/call-forms.ts';
import type { LuaValue } from '../lua/value.ts';
import type { ReplyWriter } from '../protocol/reply-writer.ts';
import { passedReply } from './passed-reply.ts';
import { ReplyReader } from './reply-reader.ts';

const COLON = 0x3a;
const DOLLAR = 0x24;
const MINUS = 0x2d;
const PLUS = 0x2b;
/** The most bytes of an integer reply that is passed on: a sign and 15 digits between a colon and a line end. */
const passedIntegerBytes = 19;
const firstBytes = 16 * 1024;

export class ScriptReplies {
  bytes: Uint8Array = new Uint8Array(firstBytes);
  /** The end of the newest reply. */
  length = 0;
  #start = 0;
  #reader = new ReplyReader();

  /** Has to be called when a script is over. */
  end(): void {
    if (this.bytes.length <= scriptReplyKeptBytes) return;
    this.bytes = new Uint8Array(firstBytes);
    // The reader still points into the large buffer.
    this.#reader = new ReplyReader();
  }

  /** Notes that the newest reply is `bytes[start, end)`. */
  note(bytes: Uint8Array, start: number, end: number): void {
    this.bytes = bytes;
    this.#start = start;
    this.length = end;
  }

  /** Whether the newest reply is an error. */
  get isError(): boolean {
    return this.bytes[this.#start] === MINUS;
  }

  /** Returns the value of the newest reply. If it is the script's own result, this may be `passedReply`; errors are tables in any case. */
  valueFor(use: ResultUse): LuaValue {
    if (use === 'nothing' && !this.isError) return undefined;
    return use === 'chunk' && this.#canPass() ? passedReply : this.#reader.read(this.bytes, this.#start);
  }

  /** Writes the reply for which a script has given `passedReply`. */
  pass(reply: ReplyWriter): void {
    reply.raw(this.bytes, this.#start, this.length - this.#start);
  }

  /** Whether the script's client would get the same bytes of the reply's value: those of a text, or of an integer that Lua's numbers hold. */
  #canPass(): boolean {
    const { bytes } = this;
    const type = bytes[this.#start];
    if (bytes.length > scriptReplyKeptBytes) return false;
    if (type === COLON) return this.length - this.#start <= passedIntegerBytes;
    return type === PLUS || (type === DOLLAR && bytes[this.#start + 1] !== MINUS);
  }
}
