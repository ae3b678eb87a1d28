/**
 * Reads single fields of a JSON object in bytes without making the object. It reads no more of the text than it has to, and is as lenient as
 * Redis about the rest. Numbers, texts, lists of them, true (1), false (0) and null are known; of `\u` escapes only the backslash goes.
 */
import type { FilterValue } from './filter-value.ts';

const quote = 0x22;
const backslash = 0x5c;
const colon = 0x3a;
const comma = 0x2c;
const openBrace = 0x7b;
const closeBrace = 0x7d;
const openBracket = 0x5b;
const closeBracket = 0x5d;
const literals: readonly (readonly [text: string, value: FilterValue])[] = [['true', 1], ['false', 0], ['null', null]];
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const numberForm = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?$/;
const numberLengthMax = 255;
const nestingMax = 64;

export class JsonFields {
  #bytes: Uint8Array = new Uint8Array(0);
  #at = 0;
  #end = 0;

  /** Returns the value of the first field with a name, or undefined if there is none that filters know. */
  read(bytes: Uint8Array, offset: number, length: number, name: Uint8Array): FilterValue | undefined {
    this.#bytes = bytes;
    this.#at = offset;
    this.#end = offset + length;
    return name.length > 0 && this.#seek(name) ? this.#value(0) : undefined;
  }

  /** Goes to the value of a field. */
  #seek(name: Uint8Array): boolean {
    if (this.#next() !== openBrace) return false;
    do {
      this.#at++;
      if (this.#next() !== quote) return false;
      const start = this.#at + 1;
      if (!this.#skipText()) return false;
      const isWanted = this.#isName(start, this.#at - 1, name);
      if (this.#next() !== colon) return false;
      this.#at++;
      if (this.#next() < 0) return false;
      if (isWanted) return true;
      if (!this.#skipValue()) return false;
    } while (this.#next() === comma);
    return false;
  }

  /** Skips white space. Returns the byte behind it, or -1 at the end. */
  #next(): number {
    while (this.#at < this.#end && isSpace(this.#bytes[this.#at]!)) this.#at++;
    return this.#at < this.#end ? this.#bytes[this.#at]! : -1;
  }

  #isName(start: number, end: number, name: Uint8Array): boolean {
    if (end - start !== name.length) return false;
    for (let i = 0; i < name.length; i++) if (this.#bytes[start + i] !== name[i]) return false;
    return true;
  }

  #skipText(): boolean {
    for (this.#at++; this.#at < this.#end; this.#at++) {
      const byte = this.#bytes[this.#at]!;
      if (byte === backslash) this.#at++;
      else if (byte === quote) {
        this.#at++;
        return true;
      }
    }
    return false;
  }

  #skipValue(): boolean {
    const first = this.#bytes[this.#at]!;
    if (first === quote) return this.#skipText();
    if (first === openBrace) return this.#skipNested(openBrace, closeBrace);
    if (first === openBracket) return this.#skipNested(openBracket, closeBracket);
    return this.#takeLiteral() !== undefined || this.#takeNumber() !== '';
  }

  #skipNested(open: number, close: number): boolean {
    let depth = 0;
    while (this.#at < this.#end) {
      const byte = this.#bytes[this.#at]!;
      if (byte === quote) {
        if (!this.#skipText()) return false;
        continue;
      }
      this.#at++;
      if (byte === open) depth++;
      else if (byte === close && --depth === 0) return true;
    }
    return false;
  }

  #value(depth: number): FilterValue | undefined {
    const first = this.#next();
    if (first === quote) return this.#text();
    if (first === openBracket) return depth < nestingMax ? this.#list(depth + 1) : undefined;
    const literal = this.#takeLiteral();
    if (literal !== undefined) return this.#isDelimited() ? literal : undefined;
    if (first === 0x2e) return undefined;
    const digits = this.#takeNumber();
    return digits.length <= numberLengthMax && numberForm.test(digits) ? Number(digits) : undefined;
  }

  #text(): string | undefined {
    const start = this.#at + 1;
    if (!this.#skipText()) return undefined;
    const raw = Buffer.from(this.#bytes.buffer, this.#bytes.byteOffset + start, this.#at - 1 - start).toString('latin1');
    return raw.includes('\\') ? raw.replaceAll(/\\([^])/g, (_, character: string) => escapes[character] ?? character) : raw;
  }

  #list(depth: number): FilterValue | undefined {
    const elements: FilterValue[] = [];
    this.#at++;
    if (this.#next() === closeBracket) {
      this.#at++;
      return elements;
    }
    for (;;) {
      const element = this.#value(depth);
      if (element === undefined) return undefined;
      elements.push(element);
      const behind = this.#next();
      this.#at++;
      if (behind === closeBracket) return elements;
      if (behind !== comma) return undefined;
    }
  }

  #takeLiteral(): FilterValue | undefined {
    for (const [text, value] of literals) {
      let length = 0;
      while (length < text.length && this.#at + length < this.#end && this.#bytes[this.#at + length] === text.charCodeAt(length)) length++;
      if (length < text.length) continue;
      this.#at += length;
      return value;
    }
    return undefined;
  }

  #isDelimited(): boolean {
    if (this.#at >= this.#end) return true;
    const byte = this.#bytes[this.#at]!;
    return isSpace(byte) || byte === comma || byte === closeBracket || byte === closeBrace;
  }

  #takeNumber(): string {
    const start = this.#at;
    while (this.#at < this.#end && isNumeric(this.#bytes[this.#at]!)) this.#at++;
    return String.fromCharCode(...this.#bytes.subarray(start, Math.min(this.#at, start + numberLengthMax + 1)));
  }
}

function isSpace(byte: number): boolean {
  return byte === 0x20 || (byte >= 0x09 && byte <= 0x0d);
}

/** Whether a byte is a digit or one of `+ - . e E`. */
function isNumeric(byte: number): boolean {
  return (byte >= 0x30 && byte <= 0x39) || byte === 0x2b || byte === 0x2d || byte === 0x2e || byte === 0x65 || byte === 0x45;
}
