/**
 * Matches byte ranges against Redis's glob patterns, for KEYS, SCAN MATCH, CONFIG GET, PSUBSCRIBE and ACL.
 *
 *   *  any bytes, also none      ?  one byte      \x  the byte x
 *   [abc] [a-z] [^a]  one byte of the class, or outside it; \x inside stands for x, case kept
 *
 * The special cases are exactly those of Redis: a class without an end goes on to the end of the pattern; a range may be written
 * backwards; `-` accepts even `]` as the end of its range; bytes above 127 come before the others in a range (its char is
 * signed); only the empty pattern matches the empty text.
 *
 * Every element except `*` takes exactly one byte, so only the last `*` ever has to take one byte more. Nothing is allocated for that. But its time
 * is pattern × text, so once it has taken long, the stretch up to the next `*` is searched for in one pass (text-search.ts).
 */
import { findBytes, findElements, type Text } from './text-search.ts';

const STAR = 0x2a;
const QUESTION = 0x3f;
const OPEN = 0x5b;
const CLOSE = 0x5d;
const CARET = 0x5e;
const DASH = 0x2d;
const BACKSLASH = 0x5c;
/** The bytes of the pattern that attempts behind one star may read in vain. */
const wastedBytesMax = 16_384;
const pieceBytesMax = 1024;

/** Whether no text can make a pattern slow: it has no long run of stars, and no long stretch without one that has `?` or a class. */
export function isSimpleGlob(pattern: Uint8Array, offset: number, length: number): boolean {
  if (length <= pieceBytesMax) return true;
  for (let at = offset, end = offset + length; at < end;) {
    const from = at;
    let isLiteral = pattern[at] !== STAR;
    if (!isLiteral) at = skipStars(pattern, at, end);
    else for (; at < end && pattern[at] !== STAR; at = elementEnd(pattern, at, end)) isLiteral &&= pattern[at] !== QUESTION && pattern[at] !== OPEN;
    if (!isLiteral && at - from > pieceBytesMax) return false;
  }
  return true;
}

/** A pattern, which can be kept, or set again for each text. */
export class Glob {
  #pattern: Uint8Array = new Uint8Array(0);
  #start = 0;
  #end = 0;
  #ignoresCase = false;

  /** Sets the pattern to the `length` bytes from `offset`. `ignoresCase` makes ASCII letters equal in both cases. */
  of(pattern: Uint8Array, offset = 0, length = pattern.length, ignoresCase = false): this {
    this.#pattern = pattern;
    this.#start = offset;
    this.#end = offset + length;
    this.#ignoresCase = ignoresCase;
    return this;
  }

  /** Whether the pattern matches the whole text. */
  matches(text: Uint8Array, textOffset = 0, textLength = text.length): boolean {
    const pattern = this.#pattern;
    const patternEnd = this.#end;
    const ignoreCase = this.#ignoresCase;
    const textEnd = textOffset + textLength;
    if (textLength === 0) return patternEnd === this.#start;
    let at = textOffset;
    let next = this.#start;
    let afterStar = -1;
    let starText = 0;
    let wastedBytes = 0;
    for (;;) {
      if (next < patternEnd && pattern[next] === STAR) {
        next = skipStars(pattern, next, patternEnd);
        if (next === patternEnd) return true;
        afterStar = next;
        starText = at;
        wastedBytes = 0;
      }
      if (next < patternEnd && matchesByte(pattern, next, patternEnd, text[at]!, ignoreCase)) {
        next = elementEnd(pattern, next, patternEnd);
        at++;
      } else {
        if (afterStar < 0) return false;
        wastedBytes += (next < patternEnd ? elementEnd(pattern, next, patternEnd) : next) - afterStar;
        next = afterStar;
        at = ++starText;
        if (wastedBytes > wastedBytesMax) {
          while (next < patternEnd && pattern[next] !== STAR) next = elementEnd(pattern, next, patternEnd);
          at = this.#findStretch(afterStar, next, { bytes: text, from: at, to: textEnd });
          if (at < 0) return false;
        }
      }
      if (at === textEnd) return skipStars(pattern, next, patternEnd) === patternEnd;
    }
  }

  /** Returns the end of the first match of the elements from `start` to `end`, or -1. Those that end the pattern have to end the text. */
  #findStretch(start: number, end: number, text: Text): number {
    const pattern = this.#pattern;
    const ignoreCase = this.#ignoresCase;
    const starts = new Int32Array(Math.min(end - start, text.to - text.from));
    let count = 0;
    for (let at = start; at < end; at = elementEnd(pattern, at, this.#end)) {
      if (count === starts.length) return -1;
      starts[count++] = at - start;
    }
    const elements = starts.subarray(0, count);
    const accepts = (element: number, byte: number): boolean => matchesByte(pattern, start + elements[element]!, this.#end, byte, ignoreCase);
    if (end === this.#end) return elements.every((_, element) => accepts(element, text.bytes[text.to - count + element]!)) ? text.to : -1;
    if (elements.some((at) => pattern[start + at] === QUESTION || pattern[start + at] === OPEN)) return findElements(count, accepts, text);
    const literal = new Uint8Array(count).map((_, element) => pattern[elementEnd(pattern, start + elements[element]!, this.#end) - 1]!);
    return findBytes(literal, text, ignoreCase ? lowerCase : (byte) => byte);
  }
}

function skipStars(pattern: Uint8Array, start: number, end: number): number {
  let at = start;
  while (at < end && pattern[at] === STAR) at++;
  return at;
}

/** Whether the element at `at`, which is no star, matches `byte`. */
function matchesByte(pattern: Uint8Array, at: number, end: number, byte: number, ignoreCase: boolean): boolean {
  const first = pattern[at]!;
  if (first === QUESTION) return true;
  if (first === OPEN) return matchesClass(pattern, at + 1, end, byte, ignoreCase);
  return sameByte(first === BACKSLASH && at + 1 < end ? pattern[at + 1]! : first, byte, ignoreCase);
}

/** Whether the class matches `byte`. `start` is behind the opening bracket. */
function matchesClass(pattern: Uint8Array, start: number, end: number, byte: number, ignoreCase: boolean): boolean {
  const negated = start < end && pattern[start] === CARET;
  let found = false;
  let at = negated ? start + 1 : start;
  while (at < end && pattern[at] !== CLOSE) {
    const first = pattern[at]!;
    const left = end - at;
    if (first === BACKSLASH && left >= 2) found ||= pattern[at + 1] === byte;
    else if (isRange(pattern, at, end)) found ||= isWithin(byte, first, pattern[at + 2]!, ignoreCase);
    else found ||= sameByte(first, byte, ignoreCase);
    at = classMemberEnd(pattern, at, end);
  }
  return found !== negated;
}

/** Returns the position behind the element at `at`, which is no star. */
function elementEnd(pattern: Uint8Array, at: number, end: number): number {
  if (pattern[at] === BACKSLASH) return Math.min(at + 2, end);
  if (pattern[at] !== OPEN) return at + 1;
  let next = at + 1;
  if (next < end && pattern[next] === CARET) next++;
  while (next < end && pattern[next] !== CLOSE) next = classMemberEnd(pattern, next, end);
  return Math.min(next + 1, end);
}

function classMemberEnd(pattern: Uint8Array, at: number, end: number): number {
  if (pattern[at] === BACKSLASH && end - at >= 2) return at + 2;
  return isRange(pattern, at, end) ? at + 3 : at + 1;
}

function isRange(pattern: Uint8Array, at: number, end: number): boolean {
  return end - at >= 3 && pattern[at + 1] === DASH;
}

function isWithin(byte: number, from: number, to: number, ignoreCase: boolean): boolean {
  let least = Math.min(signedByte(from), signedByte(to));
  let greatest = Math.max(signedByte(from), signedByte(to));
  let wanted = signedByte(byte);
  if (ignoreCase) {
    least = lowerCase(least);
    greatest = lowerCase(greatest);
    wanted = lowerCase(wanted);
  }
  return wanted >= least && wanted <= greatest;
}

function sameByte(a: number, b: number, ignoreCase: boolean): boolean {
  return a === b || (ignoreCase && lowerCase(a) === lowerCase(b));
}

function signedByte(byte: number): number {
  return (byte << 24) >> 24;
}

function lowerCase(byte: number): number {
  return byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte;
}
