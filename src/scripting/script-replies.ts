/** The replies to a script's commands. A door keeps them all for the journal, and a worker only the newest. */
import { scriptReplyKeptBytes } from '../base/capacities.ts';
import { freeReplaced } from '../base/spare-memory.ts';
import type { ResultUse } from '../lua/call-forms.ts';
import type { LuaValue } from '../lua/value.ts';
import { growBuffer } from '../protocol/buffer-sink.ts';
import type { ReplySink, ReplyWriter } from '../protocol/reply-writer.ts';
import { passedReply } from './passed-reply.ts';
import { ReplyReader } from './reply-reader.ts';

const COLON = 0x3a;
const DOLLAR = 0x24;
const MINUS = 0x2d;
const PLUS = 0x2b;
/** The most bytes of an integer reply that is passed on: a sign and 15 digits between a colon and a line end. */
const passedIntegerBytes = 19;
const firstBytes = 16 * 1024;
const replySink: ReplySink = { makeRoom: growBuffer };
const noBytes = new Uint8Array(0);

export class ScriptReplies {
  bytes: Uint8Array = new Uint8Array(firstBytes);
  /** The end of the newest reply. */
  length = 0;
  #start = 0;
  #reader = new ReplyReader();
  /** True from a script's first command until its end. The fields below say where the writer was before. */
  #isDiverted = false;
  #clientBytes: Uint8Array = noBytes;
  #clientView: DataView | undefined;
  #clientPos = 0;
  #clientEnd = 0;
  #clientSink: ReplySink = replySink;
  #clientResp: 2 | 3 = 2;

  /** Has the writer put the next reply here, from `start` on. Nothing else writes replies until the script is over. */
  divert(reply: ReplyWriter, start: number, resp: 2 | 3): void {
    if (!this.#isDiverted) {
      this.#clientBytes = reply.bytes;
      this.#clientView = reply.knownView;
      this.#clientPos = reply.pos;
      this.#clientEnd = reply.end;
      this.#clientSink = reply.sink;
      this.#clientResp = reply.resp;
      this.#isDiverted = true;
      reply.sink = replySink;
    }
    reply.bytes = this.bytes;
    reply.pos = start;
    reply.end = this.bytes.length;
    reply.resp = resp;
  }

  /** Has to be called when a script is over. It gives the writer back to the client. */
  end(reply: ReplyWriter): void {
    if (this.#isDiverted) {
      this.#isDiverted = false;
      reply.use(this.#clientBytes, this.#clientView);
      reply.pos = this.#clientPos;
      reply.end = this.#clientEnd;
      reply.sink = this.#clientSink;
      reply.resp = this.#clientResp;
      this.#clientBytes = noBytes;
      this.#clientView = undefined;
    }
    if (this.bytes.length <= scriptReplyKeptBytes) return;
    freeReplaced(this.bytes);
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
