/**
 * What the commands of the script in hand were answered, in a buffer that serves them all. Where another thread may have to go on with the script
 * (commands/call/begun-script.ts), all replies are kept, and there they are given once more.
 */
import { empty } from '../base/empty.ts';
import type { BegunScript } from '../commands/call/begun-script.ts';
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
/** The most bytes of replies that are kept: beyond them a script is left to the other thread. */
const keptBytesMax = 256 * 1024;

export class ScriptReplies {
  bytes: Uint8Array = new Uint8Array(firstBytes);
  /** Where the newest reply begins and ends. */
  #from = 0;
  #to = 0;
  /** Whether all replies are kept. */
  areKept = false;
  /** Where each reply ends that is kept. */
  readonly #ends: number[] = [];
  /** What another thread has left, as long as there are replies in it that the script has not been given again. */
  #begun: BegunScript | undefined;
  #repeated = 0;
  #reader = new ReplyReader();

  /** Has to be called when a script begins, and `end` when it is over. */
  begin(areKept: boolean, begun: BegunScript | undefined): void {
    this.areKept = areKept;
    this.#to = 0;
    this.#begun = begun === undefined || begun.ends.length === 0 ? undefined : begun;
    this.#repeated = 0;
    empty(this.#ends);
  }

  end(): void {
    if (this.bytes.length <= retainedBytes) return;
    this.bytes = new Uint8Array(firstBytes);
    // The reader still points into the large buffer.
    this.#reader = new ReplyReader();
  }

  /** Returns all that was kept. */
  leave(): Pick<BegunScript, 'answers' | 'ends'> {
    return { answers: this.bytes.slice(0, this.#to), ends: [...this.#ends] };
  }

  /** Whether the script is to be left before its next command, as far as that depends on its replies. */
  get areTooMany(): boolean {
    return this.#to > keptBytesMax;
  }

  /** Whether replies are left that the script has had in another thread. */
  get isRepeating(): boolean {
    return this.#begun !== undefined;
  }

  /** Makes the next of those replies the newest. With the last one it returns what the other thread has left. */
  repeat(): BegunScript | undefined {
    const begun = this.#begun!;
    const { answers, ends } = begun;
    this.bytes = answers;
    this.#from = this.#repeated === 0 ? 0 : ends[this.#repeated - 1]!;
    this.#to = ends[this.#repeated++]!;
    if (this.#repeated < ends.length) return undefined;
    this.#begun = undefined;
    return begun;
  }

  /** Where the next reply is to begin in `bytes`. */
  get next(): number {
    return this.areKept ? this.#to : 0;
  }

  /** Notes a reply that was written from `from` to `to`. */
  note(bytes: Uint8Array, from: number, to: number): void {
    this.bytes = bytes;
    this.#from = from;
    this.#to = to;
    if (this.areKept) this.#ends.push(to);
  }

  /** Notes an error that no command has written. It is needed only where replies are kept. */
  noteError(text: string): void {
    if (!this.areKept) return;
    const kept = this.bytes.subarray(0, this.#to);
    const line = Buffer.from(`-${text}\r\n`, 'latin1');
    const to = this.#to + line.length;
    if (to <= this.bytes.length) this.bytes.set(line, this.#to);
    this.note(to <= this.bytes.length ? this.bytes : Buffer.concat([kept, line]), this.#to, to);
  }

  /** Whether the newest reply is an error. */
  get isError(): boolean {
    return this.bytes[this.#from] === MINUS;
  }

  /** Returns the value of the newest reply. If it is the script's own result, this may be `passedReply`; errors are tables in any case. */
  valueFor(use: ResultUse): LuaValue {
    if (use === 'nothing' && !this.isError) return undefined;
    return use === 'chunk' && this.#canPass() ? passedReply : this.#reader.read(this.bytes, this.#from);
  }

  /** Writes the reply for which a script has given `passedReply`. */
  pass(reply: ReplyWriter): void {
    reply.raw(this.bytes, this.#from, this.#to - this.#from);
  }

  /** Whether the script's client would get the same bytes of the reply's value: those of a text, or of an integer that Lua's numbers hold. */
  #canPass(): boolean {
    const { bytes } = this;
    const from = this.#from;
    const type = bytes[from];
    if (bytes.length > retainedBytes) return false;
    return type === PLUS || (type === DOLLAR && bytes[from + 1] !== MINUS) || (type === COLON && this.#to - from <= passedIntegerBytes);
  }
}
