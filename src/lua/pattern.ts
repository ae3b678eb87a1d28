/**
 * Lua's patterns. A pattern is read once into its parts; what is wrong with it is a part, too, and only an error when
 * matching comes there, as in Lua.
 */
import { countSteps } from './countdown.ts';

/** The first five are a byte of a set: once, and with `*`, `+`, `-` and `?` behind it. */
export const Kind = {
  once: 0, longest: 1, atLeastOnce: 2, shortest: 3, optional: 4,
  frontier: 5, balance: 6, again: 7, open: 8, position: 9, close: 10, end: 11, fault: 12,
} as const;
export type Kind = (typeof Kind)[keyof typeof Kind];

/** A part of a pattern. All kinds have one shape, so that the matcher reads them without a look-up. */
export interface Part {
  readonly kind: Kind;
  /** Has a 1 for each byte that fits. */
  readonly set: Uint8Array;
  /** The two characters of %b, the digit of a capture, or what is wrong. */
  readonly text: string;
  /** Has a 1 for each byte with which the pattern from here on may begin; undefined if it may do without one. */
  firstBytes: Uint8Array | undefined;
}

export interface Pattern {
  readonly isAnchored: boolean;
  readonly parts: readonly Part[];
  /** The text with which each match begins, which may be empty. */
  readonly prefix: string;
}

export const capturesMax = 32;
const cachedPatterns = 256;
/** The steps that it takes to read one character of a pattern. */
const stepsOfCharacter = 16;
const cache = new Map<string, Pattern>();
const repeats = '*+-?';
const anyByte = new Uint8Array(256).fill(1);
/** The sets of single characters and of classes, by how they are written. Scripts put ids into patterns. */
const sharedSets = new Map<string, Uint8Array>();

const classes: Readonly<Record<string, RegExp>> = {
  a: /[A-Za-z]/, c: /[^ -~\x80-\xff]/, d: /\d/, l: /[a-z]/, p: /[!-/:-@[-`{-~]/, s: /[ \t-\r]/, u: /[A-Z]/, w: /[A-Za-z\d]/, x: /[\dA-Fa-f]/, z: /\0/,
};

export function patternOf(text: string): Pattern {
  let pattern = cache.get(text);
  if (pattern === undefined) {
    countSteps(text.length * stepsOfCharacter);
    pattern = new PatternReader(text).read();
    if (cache.size === cachedPatterns) cache.clear();
    cache.set(text, pattern);
  }
  return pattern;
}

class PatternReader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  read(): Pattern {
    const isAnchored = this.#text.startsWith('^');
    if (isAnchored) this.#at++;
    const parts: Part[] = [];
    while (this.#at < this.#text.length && parts.at(-1)?.kind !== Kind.fault) parts.push(this.#part());
    // A place may be skipped only if matching would meet no error there.
    if (!haveSoundCaptures(parts)) return { isAnchored, parts, prefix: '' };
    let following: Uint8Array | undefined;
    for (const part of parts.toReversed()) following = part.firstBytes = firstBytesOf(part, following);
    return { isAnchored, parts, prefix: prefixOf(parts) };
  }

  #part(): Part {
    const text = this.#text;
    const character = text[this.#at]!;
    if (character === '(') {
      this.#at++;
      if (text[this.#at] !== ')') return partOf(Kind.open);
      this.#at++;
      return partOf(Kind.position);
    }
    if (character === ')' || (character === '$' && this.#at === text.length - 1)) {
      this.#at++;
      return partOf(character === ')' ? Kind.close : Kind.end);
    }
    if (character === '%') {
      const special = this.#special(text[this.#at + 1]);
      if (special !== undefined) return special;
    }
    const set = this.#set();
    if (typeof set === 'string') return partOf(Kind.fault, set);
    const kind = (this.#at < text.length ? repeats.indexOf(text[this.#at]!) + 1 : Kind.once) as Kind;
    if (kind !== Kind.once) this.#at++;
    return partOf(kind, '', set);
  }

  /** Reads an item that only looks like a class: %b, %f, or the number of a capture. */
  #special(letter: string | undefined): Part | undefined {
    const text = this.#text;
    if (letter === 'b') {
      if (this.#at + 3 >= text.length) return partOf(Kind.fault, 'unbalanced pattern');
      this.#at += 4;
      return partOf(Kind.balance, text.slice(this.#at - 2, this.#at), sharedSet(text[this.#at - 2]!));
    }
    if (letter === 'f') {
      this.#at += 2;
      if (text[this.#at] !== '[') return partOf(Kind.fault, "missing '[' after '%f' in pattern");
      const set = this.#set();
      return typeof set === 'string' ? partOf(Kind.fault, set) : partOf(Kind.frontier, '', set);
    }
    if (letter === undefined || !/\d/.test(letter)) return undefined;
    this.#at += 2;
    return partOf(Kind.again, letter);
  }

  /** Returns the bytes that the next item fits, or what is wrong with it. */
  #set(): Uint8Array | string {
    const character = this.#text[this.#at++]!;
    if (character === '[') return this.#brackets();
    if (character === '.') return anyByte;
    if (character !== '%') return sharedSet(character);
    if (this.#at === this.#text.length) return "malformed pattern (ends with '%')";
    return sharedSet(`%${this.#text[this.#at++]!}`);
  }

  #brackets(): Uint8Array | string {
    const text = this.#text;
    const missing = "malformed pattern (missing ']')";
    const set = new Uint8Array(256);
    const isNegated = text[this.#at] === '^';
    if (isNegated) this.#at++;
    let isFirst = true;
    while (isFirst || text[this.#at] !== ']') {
      isFirst = false;
      if (this.#at >= text.length) return missing;
      const character = text[this.#at++]!;
      if (character === '%') {
        if (this.#at === text.length) return missing;
        addAll(set, sharedSet(`%${text[this.#at++]!}`));
      } else if (text[this.#at] === '-' && this.#at + 1 < text.length && text[this.#at + 1] !== ']') {
        const last = text.charCodeAt(this.#at + 1);
        if (last >= character.charCodeAt(0)) set.fill(1, character.charCodeAt(0), last + 1);
        this.#at += 2;
      } else {
        set[character.charCodeAt(0)] = 1;
      }
    }
    this.#at++;
    return isNegated ? set.map((fits) => 1 - fits) : set;
  }
}

function partOf(kind: Kind, text = '', set: Uint8Array = anyByte): Part {
  return { kind, set, text, firstBytes: undefined };
}

/**
 * Returns the set of a character, or of % and a letter: its class, or in upper case all other bytes. Any other
 * character behind % stands for itself.
 */
function sharedSet(written: string): Uint8Array {
  const known = sharedSets.get(written);
  if (known !== undefined) return known;
  const set = new Uint8Array(256);
  const letter = written.at(-1)!;
  const members = written.length === 1 ? undefined : classes[letter.toLowerCase()];
  const isNegated = letter !== letter.toLowerCase();
  if (members === undefined) set[letter.charCodeAt(0)] = 1;
  else for (let byte = 0; byte < 256; byte++) set[byte] = Number(members.test(String.fromCharCode(byte)) !== isNegated);
  sharedSets.set(written, set);
  return set;
}

function addAll(set: Uint8Array, others: Uint8Array): Uint8Array {
  for (let byte = 0; byte < 256; byte++) set[byte]! |= others[byte]!;
  return set;
}

/** Whether opening and closing the captures cannot fail. */
function haveSoundCaptures(parts: readonly Part[]): boolean {
  let [count, openCount] = [0, 0];
  for (const { kind } of parts) {
    if (kind === Kind.open || kind === Kind.position) count++;
    if (kind === Kind.open) openCount++;
    if (kind === Kind.close && --openCount < 0) return false;
  }
  return count <= capturesMax;
}

function isCaptureMark(kind: Kind): boolean {
  return kind === Kind.open || kind === Kind.position || kind === Kind.close;
}

/** `following` are the first bytes of the next part. */
function firstBytesOf({ kind, set }: Part, following: Uint8Array | undefined): Uint8Array | undefined {
  if (kind === Kind.once || kind === Kind.atLeastOnce || kind === Kind.balance) return set;
  if (kind <= Kind.optional) return following && addAll(set.slice(), following);
  return isCaptureMark(kind) ? following : undefined;
}

function prefixOf(parts: readonly Part[]): string {
  let prefix = '';
  for (const { kind, set } of parts) {
    if (isCaptureMark(kind)) continue;
    const byte = set.indexOf(1);
    if (kind !== Kind.once || byte < 0 || set.includes(1, byte + 1)) break;
    prefix += String.fromCharCode(byte);
  }
  return prefix;
}
