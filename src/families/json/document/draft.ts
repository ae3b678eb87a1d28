/**
 * Parses JSON from clients and files into a draft (text.ts), before anything in a document changes. Errors have the words, lines and
 * columns that Redis gives.
 */
import { isUtf8 } from 'node:buffer';
import { INT64_MIN } from '../../../base/int64.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import { JsonError, notUtf8 } from '../errors.ts';
import { exactDigits, readDouble, rounded } from './numbers.ts';
import { TextBuffer } from './text-buffer.ts';
import {
  backslash, closeArray, closeObject, colon, comma, depthMax, escapedCharacters, escapeLetters, Form, isDigit, letterE, letterF, letterN,
  letterT, letterU, minus, openArray, openObject, point, quote, textBytesMax, zero,
} from './text.ts';

const nothing = new Uint8Array(0);
const endOfText = -1;
const lineFeed = 0x0a;
const plus = 0x2b;
const lowerCaseBit = 0x20;
const uint64Max = 2n ** 64n - 1n;
/** A number without an exponent that has at most so many characters is finite and, unless it is zero, no zero as a double. */
const plainNumberBytesMax = 40;
/** Files may hold deeper documents than clients may send: Valkey allows more than Redis. */
export const storedDepthMax = 256;
const floatNames = { [Form.float16]: 'F16', [Form.bfloat16]: 'BF16', [Form.float32]: 'F32' } as Record<number, string>;

export class Draft extends TextBuffer {
  /** The deepest nesting of what was parsed since `clear`. */
  depth = 0;
  /** The number of containers that have to become nodes. */
  nodeCount = 0;
  /** The number of elements and members that those containers have. */
  slotCount = 0;
  /** The form that arrays of numbers get (FPHA), or 0. */
  floatForm = 0;
  /** Whether the text is from a file. It may be deeper then, and its packed arrays open with their form. */
  isStored = false;
  #source: Uint8Array = nothing;
  #start = 0;
  #at = 0;
  #end = 0;
  /** All bytes of the strings, joined by OR. */
  #stringBits = 0;
  /** A hash of the string that was parsed last. */
  #hash = 0;
  /** The hashes of the names of the open objects. */
  readonly #names: number[] = [];
  #nameCount = 0;

  override clear(): void {
    super.clear();
    this.depth = 0;
    this.nodeCount = this.slotCount = 0;
    this.floatForm = 0;
    this.isStored = false;
    this.#source = nothing;
  }

  /** Adds the value in `length` bytes from `offset`, behind a comma if there is one already. Throws JsonError. */
  parse(source: Uint8Array, offset: number, length: number): void {
    this.#source = source;
    this.#start = this.#at = offset;
    this.#end = offset + length;
    this.#stringBits = 0;
    this.#nameCount = 0;
    if (this.length > 0) this.byte(comma);
    // Only numbers become longer, so all other bytes are written without a check.
    this.reserve(length);
    this.#value(0, false);
    if (this.#peek() !== endOfText) this.#failAtNext('trailing characters');
    if (this.#stringBits >= 0x80) this.#expectUtf8();
    this.terminate();
  }

  /** `goesToSlot` tells that the value is an element of a node, where the text of a double is not kept. */
  #value(depth: number, goesToSlot: boolean): void {
    const byte = this.#peek();
    if (byte === quote) this.#string();
    else if (isDigit(byte) || byte === minus) this.#number(goesToSlot);
    else if (byte === openObject) this.#object(depth + 1);
    else if (byte === openArray) this.#array(depth + 1, this.floatForm);
    else if (byte === letterT) this.#word('true');
    else if (byte === letterF) this.#word('false');
    else if (byte === letterN) this.#word('null');
    else if (this.isStored && byte >= Form.float16 && byte <= Form.float32) this.#array(depth + 1, byte);
    else this.#failAtNext(byte === endOfText ? 'EOF while parsing a value' : 'expected value');
  }

  #array(depth: number, floatForm: number): void {
    const start = this.length;
    const nodesBefore = this.nodeCount;
    let form = this.#open(depth, closeArray, 'a list') ? floatForm : 0;
    let outOfRangeAt = 0;
    let count = 0;
    for (let hasMore = this.#peek() !== closeArray; hasMore; hasMore = this.#separator(closeArray, 'a list')) {
      const element = this.length;
      count++;
      this.#value(depth, form !== 0 || element - start > textBytesMax);
      if (form === 0) continue;
      this.terminate();
      if (!isNumberAt(this.bytes, element)) form = 0;
      else if (form !== Form.doubles && !Number.isFinite(rounded(form, readDouble(this.bytes, element)))) outOfRangeAt ||= this.#at + 1;
    }
    if (form !== 0 && outOfRangeAt !== 0) this.#fail(`value out of range for ${floatNames[form]}`, outOfRangeAt);
    this.#pass();
    const isNode = this.nodeCount > nodesBefore || this.length - start > textBytesMax;
    // Numbers before an element of another type were parsed for slots.
    if (form !== 0 || isNode || (floatForm !== 0 && isNumberAt(this.bytes, start + 1)))
      this.#makeNode(start, form || Form.array, count);
  }

  #object(depth: number): void {
    const start = this.length;
    const nodesBefore = this.nodeCount;
    const firstName = this.#nameCount;
    let mayRepeat = false;
    let count = 0;
    for (let hasMore = this.#open(depth, closeObject, 'an object'); hasMore; hasMore = this.#separator(closeObject, 'an object')) {
      if (this.#peek() !== quote) this.#failAtNext('key must be a string');
      this.#string();
      count++;
      if (this.length - start <= textBytesMax && !this.#addName(firstName)) mayRepeat = true;
      const byte = this.#peek();
      if (byte !== colon) this.#failAtNext(byte === endOfText ? 'EOF while parsing an object' : 'expected `:`');
      this.#pass();
      this.#value(depth, false);
    }
    this.#pass();
    this.#nameCount = firstName;
    // A node keeps the first place and the last value of a repeated name.
    if (mayRepeat || this.nodeCount > nodesBefore || this.length - start > textBytesMax)
      this.#makeNode(start, Form.object, count);
  }

  /** Records the name that was parsed last. Returns false if the object may have it already. */
  #addName(firstName: number): boolean {
    const names = this.#names;
    const hash = this.#hash;
    for (let i = firstName; i < this.#nameCount; i++) if (names[i] === hash) return false;
    names[this.#nameCount++] = hash;
    return true;
  }

  #makeNode(start: number, form: number, slotCount: number): void {
    this.bytes[start] = form;
    this.slotCount += slotCount;
    this.nodeCount++;
  }

  /** Passes an opening bracket. Returns whether the container has anything in it. */
  #open(depth: number, closer: number, what: string): boolean {
    if (depth > (this.isStored ? storedDepthMax : depthMax)) this.#failAtNext('recursion limit exceeded');
    if (depth > this.depth) this.depth = depth;
    this.bytes[this.length++] = closer === closeArray ? openArray : openObject;
    this.#at++;
    const byte = this.#peek();
    if (byte === endOfText) this.#failAtNext(`EOF while parsing ${what}`);
    return byte !== closer;
  }

  /** Passes a comma and returns true, or returns false before the closing bracket. */
  #separator(closer: number, what: string): boolean {
    const byte = this.#peek();
    if (byte === closer) return false;
    if (byte !== comma) this.#failAtNext(byte === endOfText ? `EOF while parsing ${what}` : `expected \`,\` or \`${String.fromCharCode(closer)}\``);
    this.#pass();
    const next = this.#peek();
    if (next === closer || next === endOfText) this.#failAtNext(next === closer ? 'trailing comma' : 'EOF while parsing a value');
    return true;
  }

  #word(word: string): void {
    for (let i = 0; i < word.length; i++) {
      if (this.#at === this.#end) this.#failAtNext('EOF while parsing a value');
      if (this.#source[this.#at] !== word.charCodeAt(i)) this.#failAtNext('expected ident');
      this.#pass();
    }
  }

  #string(): void {
    const source = this.#source;
    const end = this.#end;
    let { bytes, length } = this;
    let at = this.#at + 1;
    let bits = 0;
    let hash = 0;
    bytes[length++] = quote;
    for (;;) {
      if (at === end) this.#fail('EOF while parsing a string', at);
      const byte = source[at++]!;
      if (byte === quote) break;
      if (byte === backslash) {
        const from = this.length = length;
        at = this.#escape(at);
        ({ bytes, length } = this);
        for (let i = from; i < length; i++) hash = (Math.imul(hash, 131) + bytes[i]!) | 0;
        continue;
      }
      if (byte < 0x20) this.#fail('control character (\\u0000-\\u001F) found while parsing a string', at);
      bytes[length++] = byte;
      bits |= byte;
      hash = (Math.imul(hash, 131) + byte) | 0;
    }
    bytes[length] = quote;
    this.length = length + 1;
    this.#at = at;
    this.#stringBits |= bits;
    this.#hash = hash;
  }

  /** Adds the character of the escape whose letter is at `at`. Returns the position behind it. */
  #escape(at: number): number {
    if (at === this.#end) this.#fail('EOF while parsing a string', at);
    if (this.#source[at] === letterU) return this.#unicodeEscape(at + 1);
    const letter = String.fromCharCode(this.#source[at]!);
    const character = letter === '/' ? letter : escapedCharacters[escapeLetters.indexOf(letter)];
    if (character === undefined) this.#fail('invalid escape', at + 1);
    this.character(character.charCodeAt(0));
    return at + 1;
  }

  #unicodeEscape(digitsAt: number): number {
    let code = this.#hexDigits(digitsAt);
    let at = digitsAt + 4;
    if (isLowSurrogate(code)) this.#fail('lone leading surrogate in hex escape', at);
    if (code >= 0xd800 && code < 0xdc00) {
      for (const expected of [backslash, letterU]) {
        if (at === this.#end) this.#fail('EOF while parsing a string', at);
        if (this.#source[at++] !== expected) this.#fail('unexpected end of hex escape', at);
      }
      const low = this.#hexDigits(at);
      at += 4;
      if (!isLowSurrogate(low)) this.#fail('lone leading surrogate in hex escape', at);
      code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
    }
    if (code < 0x80) this.character(code);
    else this.#utf8(code);
    return at;
  }

  #utf8(code: number): void {
    const following = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    this.byte(((0xff80 >> following) & 0xff) | (code >> (6 * following)));
    for (let i = following - 1; i >= 0; i--) this.byte(0x80 | ((code >> (6 * i)) & 0x3f));
  }

  #hexDigits(at: number): number {
    if (at + 4 > this.#end) this.#fail('EOF while parsing a string', this.#end);
    let code = 0;
    for (let i = at; i < at + 4; i++) {
      const byte = this.#source[i]!;
      const letter = (byte | lowerCaseBit) - 0x61;
      if (!isDigit(byte) && (letter < 0 || letter > 5)) this.#fail('invalid escape', at + 4);
      code = code * 16 + (isDigit(byte) ? byte - zero : letter + 10);
    }
    return code;
  }

  #number(goesToSlot: boolean): void {
    const source = this.#source;
    const start = this.#at;
    const first = source[start] === minus ? start + 1 : start;
    const wholeEnd = this.#digits(first);
    if (source[first] === zero && wholeEnd > first + 1) this.#fail('invalid number', first + 2);
    const fractionEnd = this.#byteAt(wholeEnd) === point ? this.#digits(wholeEnd + 1) : wholeEnd;
    let end = fractionEnd;
    if ((this.#byteAt(end) | lowerCaseBit) === letterE) {
      const sign = this.#byteAt(end + 1);
      end = this.#digits(sign === plus || sign === minus ? end + 2 : end + 1);
    }
    this.#at = end;
    const isKept = end === wholeEnd
      ? end - first <= exactDigits && (first === start || source[first] !== zero)
      : end === fractionEnd && (goesToSlot ? end - first <= plainNumberBytesMax : isShortest(source, first, wholeEnd, end));
    if (!isKept) {
      this.#rewriteNumber(latin1(source, start, end - start), end === wholeEnd);
      return;
    }
    const { bytes } = this;
    let { length } = this;
    for (let at = start; at < end; at++) bytes[length++] = source[at]!;
    this.length = length;
  }

  #rewriteNumber(text: string, isInteger: boolean): void {
    const exact = isInteger && text.length <= plainNumberBytesMax && text !== '-0' ? BigInt(text) : undefined;
    if (exact !== undefined && exact >= INT64_MIN && exact <= uint64Max) {
      this.latin1(text);
      return;
    }
    const value = Number(text);
    if (!Number.isFinite(value)) this.#fail('number out of range', this.#at);
    this.double(value);
    this.reserve(this.#end - this.#at);
  }

  /** Returns the position behind one or more digits. */
  #digits(from: number): number {
    let at = from;
    while (isDigit(this.#byteAt(at))) at++;
    if (at === from) this.#fail(at === this.#end ? 'EOF while parsing a value' : 'invalid number', at + 1);
    return at;
  }

  #byteAt(at: number): number {
    return at < this.#end ? this.#source[at]! : endOfText;
  }

  /** Skips white space and returns the next byte. */
  #peek(): number {
    let byte = this.#byteAt(this.#at);
    while (byte <= 0x20 && (byte === 0x20 || byte === lineFeed || byte === 0x0d || byte === 0x09)) byte = this.#byteAt(++this.#at);
    return byte;
  }

  /** Takes the next byte over as it is. */
  #pass(): void {
    this.bytes[this.length++] = this.#source[this.#at++]!;
  }

  #expectUtf8(): void {
    if (!isUtf8(this.#source.subarray(this.#start, this.#end))) throw new JsonError(notUtf8);
  }

  #failAtNext(problem: string): never {
    this.#fail(problem, this.#at + 1);
  }

  /** Reports a problem with the byte before `behind`. */
  #fail(problem: string, behind: number): never {
    this.#expectUtf8();
    const read = this.#source.subarray(this.#start, Math.min(behind, this.#end));
    let line = 1;
    for (let i = 0; i < read.length; i++) if (read[i] === lineFeed) line++;
    throw new JsonError(`${problem} at line ${line} column ${read.length - 1 - read.lastIndexOf(lineFeed)}`);
  }
}

function isLowSurrogate(code: number): boolean {
  return code >= 0xdc00 && code <= 0xdfff;
}

function isNumberAt(bytes: Uint8Array, at: number): boolean {
  return isDigit(bytes[at]!) || bytes[at] === minus;
}

/** Whether the digits [first, end), whose point is at `pointAt`, can be seen to be the canonical text of their double. */
function isShortest(source: Uint8Array, first: number, pointAt: number, end: number): boolean {
  if (end - first > exactDigits + 1 || (source[end - 1] === zero && end > pointAt + 2)) return false;
  if (source[first] !== zero) return true;
  // A number below 0.00001 gets an exponent.
  let at = pointAt + 1;
  while (at < end && source[at] === zero) at++;
  return at - pointAt <= 5;
}
