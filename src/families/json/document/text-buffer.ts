/** A growing buffer in which text is put together. Commands share a few, so that they allocate nothing. */
import { copyBytes } from '../../../base/copy-bytes.ts';
import { writeInteger } from '../../../base/decimal.ts';
import type { Int64 } from '../../../base/int64.ts';
import { freeReplaced } from '../../../base/spare-memory.ts';
import { WordCopier } from '../../../base/word-copier.ts';
import { JsonError, replyTooLarge } from '../errors.ts';
import { doubleText } from './numbers.ts';
import { backslash, escapedCharacters, escapeLetters, quote } from './text.ts';

const initialBytes = 4096;
/** A larger buffer is given up after its command. */
const keptBytesMax = 2 ** 20;
const integerBytesMax = 17;

export class TextBuffer {
  bytes = new Uint8Array(initialBytes);
  length = 0;
  /** Text beyond about this length throws JsonError. */
  bytesMax = Infinity;
  #copier = new WordCopier();

  /** The former bytes must not be read afterwards, nor after the buffer has grown. */
  clear(): void {
    this.length = 0;
    if (this.bytes.length <= keptBytesMax) return;
    freeReplaced(this.bytes);
    this.bytes = new Uint8Array(initialBytes);
    // The copier refers to the last arrays that it has seen.
    this.#copier = new WordCopier();
  }

  /** Makes room for `count` more bytes and one behind them. */
  reserve(count: number): void {
    if (this.length + count >= this.bytes.length) this.#grow(this.length + count + 1);
  }

  /** Puts a byte behind the text at which a number ends. */
  terminate(): void {
    this.bytes[this.length] = 0;
  }

  byte(byte: number): void {
    this.reserve(1);
    this.bytes[this.length++] = byte;
  }

  copy(source: Uint8Array, at: number, end: number): void {
    this.reserve(end - at);
    this.#copier.copy(this.bytes, this.length, source, at, end - at);
    this.length += end - at;
  }

  /** Adds one byte for each character. */
  latin1(text: string): void {
    this.reserve(text.length);
    const { bytes, length } = this;
    for (let i = 0; i < text.length; i++) bytes[length + i] = text.charCodeAt(i);
    this.length += text.length;
  }

  integer(value: Int64): void {
    this.reserve(integerBytesMax);
    if (typeof value === 'number') this.length = writeInteger(this.bytes, this.length, value);
    else this.latin1(String(value));
  }

  double(value: number): void {
    this.latin1(doubleText(value));
  }

  /** Adds the bytes [at, end) as a string, with quotes and escapes. */
  string(source: Uint8Array, at: number, end: number): void {
    this.byte(quote);
    for (let next = at; next < end; next++) this.character(source[next]!);
    this.byte(quote);
  }

  /** Adds a byte of a string, escaped if it has to be. */
  character(byte: number): void {
    if (byte >= 0x20 && byte !== quote && byte !== backslash) {
      this.byte(byte);
      return;
    }
    const letter = escapeLetters[escapedCharacters.indexOf(String.fromCharCode(byte))];
    this.latin1(`\\${letter ?? `u${byte.toString(16).padStart(4, '0')}`}`);
  }

  #grow(neededBytes: number): void {
    if (neededBytes > this.bytesMax) throw new JsonError(replyTooLarge);
    const larger = new Uint8Array(Math.min(Math.max(neededBytes, this.bytes.length * 2), this.bytesMax));
    copyBytes(larger, 0, this.bytes, 0, this.length);
    freeReplaced(this.bytes);
    this.bytes = larger;
  }
}
