/** The reply to the newest command of the script in hand, in a buffer that serves all commands. */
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
/** The size beyond which the buffer is given back. */
const retainedBytes = 1024 * 1024;

export class ScriptReplies {
  bytes: Uint8Array = new Uint8Array(firstBytes);
  #length = 0;
  #reader = new ReplyReader();

  /** Has to be called when a script is over. */
  end(): void {
    if (this.bytes.length <= retainedBytes) return;
    this.bytes = new Uint8Array(firstBytes);
    // The reader still points into the large buffer.
    this.#reader = new ReplyReader();
  }

  /** Notes a reply that is the first `length` of these bytes. */
  note(bytes: Uint8Array, length: number): void {
    this.bytes = bytes;
    this.#length = length;
  }

  /** Whether the newest reply is an error. */
  get isError(): boolean {
    return this.bytes[0] === MINUS;
  }

  /** Returns the value of the newest reply. If it is the script's own result, this may be `passedReply`; errors are tables in any case. */
  valueFor(use: ResultUse): LuaValue {
    if (use === 'nothing' && !this.isError) return undefined;
    return use === 'chunk' && this.#canPass() ? passedReply : this.#reader.read(this.bytes, 0);
  }

  /** Writes the reply for which a script has given `passedReply`. */
  pass(reply: ReplyWriter): void {
    reply.raw(this.bytes, 0, this.#length);
  }

  /** Whether the script's client would get the same bytes of the reply's value: those of a text, or of an integer that Lua's numbers hold. */
  #canPass(): boolean {
    const { bytes } = this;
    const type = bytes[0];
    if (bytes.length > retainedBytes) return false;
    return type === PLUS || (type === DOLLAR && bytes[1] !== MINUS) || (type === COLON && this.#length <= passedIntegerBytes);
  }
}
