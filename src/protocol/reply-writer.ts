/**
 * Writes RESP2 or RESP3 straight into a byte buffer: a shard's reply ring or a door's buffer.
 *
 * The sink owns the buffer, and gives more room when `end` is near. A value that is larger than the buffer is written in pieces.
 * Nothing is allocated for ok, nil, integers, bulk strings and headers. Simple strings and errors are made safe here: CR and LF
 * in them become spaces. Their text is written with one byte for each character, so that bytes of a request that were read as
 * latin1 come back unchanged; a text with characters above 0xff is written as UTF-8.
 */
import { assert } from '../base/assert.ts';
import { viewOf } from '../base/byte-views.ts';
import { copyBytes, copyUnshared } from '../base/copy-bytes.ts';
import { assureProcessRoom } from '../base/process-room.ts';
import { freeReplaced } from '../base/spare-memory.ts';
import { shrinkRing } from '../base/system-memory.ts';
import { DOUBLE_TEXT_BYTES_MAX, writeDouble } from '../base/format-double.ts';
import { copyFew, copyWords, WordCopier, WORDS_MOST_BYTES } from '../base/word-copier.ts';
import { growBuffer } from './buffer-sink.ts';
import { writeBulkInteger, writeLineEnd, writeNumberLine } from '../base/digit-words.ts';

export interface ReplySink {
  /**
   * Called when fewer than `neededBytes` fit between `writer.pos` and `writer.end`. Sets
   * `writer.bytes`, `pos` and `end` so that at least min(neededBytes, 4096) fit.
   */
  makeRoom(writer: ReplyWriter, neededBytes: number): void;
}

/** An open array of unknown length. It has to be passed to one of the methods that close it. */
export type DeferredReply = number & { readonly deferredReply: true };

const lineBreak = /[\r\n]/;

/** The place of a writer while a deferred array collects its elements. */
interface Suspended {
  bytes: Uint8Array;
  pos: number;
  end: number;
  sink: ReplySink;
}

const CR = 0x0d;
const LF = 0x0a;
const MINUS = 0x2d;
/** The room that a sink can always make at once. */
const GUARANTEED_ROOM_BYTES = 4096;
/** The length of a type byte, an integer of 17 digits and CR LF, rounded up. */
const HEADER_BYTES = 32;
const SHORT_BYTES = GUARANTEED_ROOM_BYTES - 2 * HEADER_BYTES;
/** Node copies a longer text faster than a loop does. */
const LOOPED_CHARACTERS = 48;
const { latin1Write } = Buffer.prototype as unknown as {
  latin1Write(this: Uint8Array, text: string, offset: number, length: number): void;
};
/** The length up to which a loop over a text's characters is faster than the native encoder. */
const LOOP_MOST_CHARACTERS = 40;

const SCRATCH_BYTES = 16 * 1024;
const FREED_BYTES = 4 * 1024 * 1024;

const noBytes = new Uint8Array(0);
const queuedWords = Int32Array.from(['+QUE', 'EUED'], (text) => Buffer.from(text).readInt32LE());
const doubleText = new Uint8Array(DOUBLE_TEXT_BYTES_MAX);

/** Gives room for the elements of deferred arrays. */
const scratchSink: ReplySink = {
  makeRoom(writer, neededBytes) {
    const { bytes } = writer;
    assureProcessRoom(Math.max(2 * bytes.length, neededBytes));
    growBuffer(writer, neededBytes);
    freeCollected(bytes);
  },
};

/** The pages of a large array go back at once: a copier may keep it from being collected. */
function freeCollected(bytes: Uint8Array): void {
  if (bytes.length >= FREED_BYTES) shrinkRing(bytes, 0);
}

const type = (character: string): number => character.charCodeAt(0);
const ARRAY = type('*');
const ATTRIBUTE = type('|');
const BIG_NUMBER = type('(');
const BOOLEAN = type('#');
const BULK = type('$');
const DOUBLE = type(',');
const ERROR = type('-');
const INTEGER = type(':');
const MAP = type('%');
const NULL = type('_');
const PUSH = type('>');
const SET = type('~');
const SIMPLE = type('+');
const VERBATIM = type('=');

export class ReplyWriter {
  /** The position of the next byte. */
  pos = 0;
  /** The position at which the room ends. */
  end = 0;
  resp: 2 | 3 = 2;
  sink: ReplySink;
  /** A sink may say that its buffers are never shared memory, for which there is a faster copy. */
  isUnshared = false;
  /** The first `#deferredCount` are in use. */
  readonly #suspended: Suspended[] = [];
  #deferredCount = 0;
  #bytes: Uint8Array = new Uint8Array(0);
  /** A view of the bytes, from their first use on. */
  #view: DataView | undefined;
  readonly #copier = new WordCopier();
  /** The elements of the outermost deferred array begin here. */
  #scratch: Uint8Array | undefined;

  constructor(sink: ReplySink) {
    this.sink = sink;
  }

  get bytes(): Uint8Array {
    return this.#bytes;
  }

  set bytes(bytes: Uint8Array) {
    if (bytes === this.#bytes) return;
    this.#bytes = bytes;
    this.#view = undefined;
  }

  /** Sets `bytes`, for a caller that has their view. */
  use(bytes: Uint8Array, view: DataView | undefined): void {
    if (bytes === this.#bytes) return;
    this.#bytes = bytes;
    this.#view = view;
    if (view !== undefined) this.#copier.expect(bytes, view);
  }

  /** The view of `bytes`, if they have been written to. */
  get knownView(): DataView | undefined {
    return this.#view;
  }

  ok(): void {
    this.#fiveBytes(SIMPLE, type('O'), type('K'));
  }

  queued(): void {
    if (this.end - this.pos < HEADER_BYTES) this.sink.makeRoom(this, HEADER_BYTES);
    const view = (this.#view ??= viewOf(this.#bytes));
    view.setInt32(this.pos, queuedWords[0]!, true);
    view.setInt32(this.pos + 3, queuedWords[1]!, true);
    this.pos = writeLineEnd(view, this.pos + 7);
  }

  pong(): void {
    this.#shortLine(SIMPLE, 'PONG');
  }

  /** Writes the absent value. */
  nil(): void {
    if (this.resp === 3) this.#null();
    else this.#fiveBytes(BULK, MINUS, type('1'));
  }

  /** Writes the absent array. */
  nilArray(): void {
    if (this.resp === 3) this.#null();
    else this.#fiveBytes(ARRAY, MINUS, type('1'));
  }

  /** Writes a safe integer. */
  integer(n: number): void {
    this.#header(INTEGER, n);
  }

  integer64(n: bigint): void {
    this.#shortLine(INTEGER, n.toString());
  }

  /** Writes the bytes [offset, offset + length) of `source`, which may be larger than the buffer. */
  bulk(source: Uint8Array, offset: number, length: number): void {
    if (length > SHORT_BYTES) {
      this.#header(BULK, length);
      this.raw(source, offset, length);
      this.#lineEnd();
      return;
    }
    if (this.end - this.pos < length + HEADER_BYTES) this.sink.makeRoom(this, length + HEADER_BYTES);
    const view = (this.#view ??= viewOf(this.#bytes));
    const pos = writeNumberLine(view, this.pos, BULK, length | 0);
    if (length > WORDS_MOST_BYTES && this.isUnshared) copyUnshared(this.bytes, pos, source, offset, length);
    else this.#copier.copy(this.#bytes, pos, source, offset, length);
    this.pos = writeLineEnd(view, pos + length);
  }

  /** The same for a source whose view is at hand. To look it up takes as long as a short copy. */
  bulkIn(source: { readonly u8: Uint8Array; readonly view: DataView }, offset: number, length: number): void {
    const view = this.#view;
    const hasRoom = view !== undefined && this.end - this.pos >= length + HEADER_BYTES;
    if (!hasRoom || length > WORDS_MOST_BYTES) return this.bulk(source.u8, offset, length);
    const pos = writeNumberLine(view, this.pos, BULK, length | 0);
    if (length < 8) copyFew(view, pos, source.view, offset, length);
    else copyWords(view, pos, source.view, offset, length);
    this.pos = writeLineEnd(view, pos + length);
    return undefined;
  }

  /** Begins a bulk string, whose bytes and line end follow by `raw`. */
  beginBulk(length: number): void {
    this.#header(BULK, length);
  }

  /** Writes a text as UTF-8. */
  bulkString(text: string): void {
    if (text.length <= LOOP_MOST_CHARACTERS && isAscii(text)) {
      this.bulkLatin1(text);
    } else {
      const encoded = Buffer.from(text, 'utf8');
      this.bulk(encoded, 0, encoded.length);
    }
  }

  /** Writes a text whose characters are at most 0xff, with one byte for each. */
  bulkLatin1(text: string): void {
    if (text.length > SHORT_BYTES) {
      const encoded = Buffer.from(text, 'latin1');
      this.bulk(encoded, 0, encoded.length);
      freeReplaced(encoded);
      return;
    }
    this.#header(BULK, text.length);
    this.#shortText(text);
    this.#lineEnd();
  }

  /** Writes a safe integer as a bulk string. */
  bulkInteger(n: number): void {
    if (this.end - this.pos < 2 * HEADER_BYTES) this.sink.makeRoom(this, 2 * HEADER_BYTES);
    this.pos = writeBulkInteger((this.#view ??= viewOf(this.#bytes)), this.pos, n);
  }

  bulkInteger64(n: bigint): void {
    this.bulkLatin1(n.toString());
  }

  /** Writes a status, after making it safe. */
  simple(text: string): void {
    this.#line(SIMPLE, text);
  }

  /** Writes an error, after making it safe. `text` begins with 'ERR ...' and has no '-'. */
  error(text: string): void {
    this.#line(ERROR, text.replace(/[\r\n]+$/, ''));
  }

  /** Writes the header of an array, whose `n` elements follow. */
  array(n: number): void {
    this.#header(ARRAY, n);
  }

  /** Writes the header of a map, whose `n` pairs follow. In RESP2 it is an array with twice as many elements. */
  map(n: number): void {
    if (this.resp === 3) this.#header(MAP, n);
    else this.#header(ARRAY, 2 * n);
  }

  set(n: number): void {
    this.#header(this.resp === 3 ? SET : ARRAY, n);
  }

  /** Writes the header of out-of-band data, such as a message to a subscriber. */
  push(n: number): void {
    this.#header(this.resp === 3 ? PUSH : ARRAY, n);
  }

  /** Writes the header of `n` pairs about the reply that follows. They exist only in RESP3. */
  attribute(n: number): void {
    assert(this.resp === 3, 'attributes are only sent to RESP3 clients');
    this.#header(ATTRIBUTE, n);
  }

  double(n: number): void {
    if (this.resp === 2 && Number.isSafeInteger(n) && !Object.is(n, -0)) {
      this.bulkInteger(n);
      return;
    }
    const length = writeDouble(doubleText, 0, n);
    if (this.resp === 2) {
      this.bulk(doubleText, 0, length);
      return;
    }
    if (this.end - this.pos < HEADER_BYTES + length) this.sink.makeRoom(this, HEADER_BYTES + length);
    const { bytes, pos } = this;
    bytes[pos] = DOUBLE;
    for (let i = 0; i < length; i++) bytes[pos + 1 + i] = doubleText[i]!;
    bytes[pos + length + 1] = CR;
    bytes[pos + length + 2] = LF;
    this.pos = pos + length + 3;
  }

  boolean(value: boolean): void {
    if (this.resp === 3) this.#shortLine(BOOLEAN, value ? 't' : 'f');
    else this.integer(value ? 1 : 0);
  }

  /** Writes a double that has a text of its own. */
  doubleText(text: string): void {
    if (this.resp === 3) this.#shortLine(DOUBLE, text);
    else this.bulkLatin1(text);
  }

  /** Writes a decimal integer of any length. */
  bigNumber(digits: string): void {
    if (this.resp === 3) this.#line(BIG_NUMBER, digits);
    else this.bulkLatin1(digits);
  }

  /** Writes a text for people as UTF-8. In RESP3 its format is sent too. */
  verbatim(format: 'txt' | 'mkd', text: string | Uint8Array): void {
    const encoded = typeof text === 'string' ? Buffer.from(text, 'utf8') : text;
    if (this.resp === 2) {
      this.bulk(encoded, 0, encoded.length);
      return;
    }
    this.#header(VERBATIM, format.length + 1 + encoded.length);
    this.#shortText(`${format}:`);
    this.raw(encoded, 0, encoded.length);
    this.#lineEnd();
  }

  /** Writes bytes that are RESP already, or a part of it. */
  raw(source: Uint8Array, offset: number, length: number): void {
    let from = offset;
    const sourceEnd = offset + length;
    while (from < sourceEnd) {
      if (this.pos === this.end) this.sink.makeRoom(this, sourceEnd - from);
      const pieceBytes = Math.min(sourceEnd - from, this.end - this.pos);
      if (this.isUnshared) copyUnshared(this.bytes, this.pos, source, from, pieceBytes);
      else copyBytes(this.bytes, this.pos, source, from, pieceBytes);
      this.pos += pieceBytes;
      from += pieceBytes;
    }
  }

  /**
   * Opens an array whose length is only known after its elements. They wait in a scratch buffer, since a stream cannot be changed
   * later. If counting first is cheap or the reply is huge, that is better. Such arrays can be nested. Until the matching close,
   * `bytes`, `pos`, `end` and `sink` are those of the scratch buffer.
   */
  arrayDeferred(): DeferredReply {
    const at = this.#deferredCount++;
    const suspended = (this.#suspended[at] ??= { bytes: noBytes, pos: 0, end: 0, sink: scratchSink });
    suspended.bytes = this.bytes;
    suspended.pos = this.pos;
    suspended.end = this.end;
    suspended.sink = this.sink;
    this.bytes = this.#deferredCount === 1 ? (this.#scratch ??= new Uint8Array(SCRATCH_BYTES)) : noBytes;
    this.pos = 0;
    this.end = this.bytes.length;
    this.sink = scratchSink;
    return this.#deferredCount as DeferredReply;
  }

  closeArray(handle: DeferredReply, n: number): void {
    const { bytes, pos } = this;
    this.#resume(handle);
    this.array(n);
    this.#addCollected(bytes, pos);
  }

  closeMap(handle: DeferredReply, n: number): void {
    const { bytes, pos } = this;
    this.#resume(handle);
    this.map(n);
    this.#addCollected(bytes, pos);
  }

  closeSet(handle: DeferredReply, n: number): void {
    const { bytes, pos } = this;
    this.#resume(handle);
    this.set(n);
    this.#addCollected(bytes, pos);
  }

  /** Drops the elements, for example to answer with an error instead. */
  dropDeferred(handle: DeferredReply): void {
    freeCollected(this.bytes);
    this.#resume(handle);
  }

  /** Drops deferred arrays that a command has left open because it was interrupted. */
  endAllDeferred(): void {
    while (this.#deferredCount > 0) this.dropDeferred(this.#deferredCount as DeferredReply);
  }

  #addCollected(bytes: Uint8Array, length: number): void {
    try {
      this.raw(bytes, 0, length);
    } finally {
      freeCollected(bytes);
    }
  }

  #resume(handle: DeferredReply): void {
    assert(this.#deferredCount === handle, 'deferred arrays close in order');
    const suspended = this.#suspended[--this.#deferredCount]!;
    this.bytes = suspended.bytes;
    this.pos = suspended.pos;
    this.end = suspended.end;
    this.sink = suspended.sink;
    suspended.bytes = noBytes;
  }

  #null(): void {
    if (this.end - this.pos < 3) this.sink.makeRoom(this, 3);
    this.bytes[this.pos++] = NULL;
    this.bytes[this.pos++] = CR;
    this.bytes[this.pos++] = LF;
  }

  #fiveBytes(first: number, second: number, third: number): void {
    if (this.end - this.pos < 5) this.sink.makeRoom(this, 5);
    const view = (this.#view ??= viewOf(this.#bytes));
    view.setInt32(this.pos, first | (second << 8) | (third << 16), true);
    this.pos = writeLineEnd(view, this.pos + 3);
  }

  #header(typeByte: number, n: number): void {
    if (this.end - this.pos < HEADER_BYTES) this.sink.makeRoom(this, HEADER_BYTES);
    this.pos = writeNumberLine(this.#view ??= viewOf(this.#bytes), this.pos, typeByte, n);
  }

  #lineEnd(): void {
    if (this.end - this.pos < 2) this.sink.makeRoom(this, 2);
    this.bytes[this.pos++] = CR;
    this.bytes[this.pos++] = LF;
  }

  /** Writes a line of any length, after making its text safe. */
  #line(typeByte: number, text: string): void {
    const safe = lineBreak.test(text) ? text.replaceAll(/[\r\n]/g, ' ') : text;
    if (safe.length <= SHORT_BYTES && isLatin1(safe)) {
      this.#shortLine(typeByte, safe);
      return;
    }
    const encoded = Buffer.from(safe, isLatin1(safe) ? 'latin1' : 'utf8');
    this.#type(typeByte);
    this.raw(encoded, 0, encoded.length);
    this.#lineEnd();
  }

  #shortLine(typeByte: number, text: string): void {
    this.#type(typeByte);
    this.#shortText(text);
    this.#lineEnd();
  }

  #type(typeByte: number): void {
    if (this.end - this.pos < 1) this.sink.makeRoom(this, 1);
    this.bytes[this.pos++] = typeByte;
  }

  /** Writes a text with characters up to 0xff that has at most SHORT_BYTES. */
  #shortText(text: string): void {
    const length = text.length;
    if (this.end - this.pos < length) this.sink.makeRoom(this, length);
    const bytes = this.bytes;
    const pos = this.pos;
    if (length > LOOPED_CHARACTERS) latin1Write.call(bytes, text, pos, length);
    else for (let i = 0; i < length; i++) bytes[pos + i] = text.charCodeAt(i);
    this.pos = pos + length;
  }
}

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    if (text.charCodeAt(i) > 0x7f) return false;
  }
  return true;
}

function isLatin1(text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    if (text.charCodeAt(i) > 0xff) return false;
  }
  return true;
}
