/**
 * Lua's patterns. A pattern is read once into its parts; what is wrong with it is a part, too, and only an error when
 * matching comes there, as in Lua.
 */
import { countBytes, countdown, countSteps, look } from './countdown.ts';
import { fault } from './lua-error.ts';

/** A part of a pattern. `set` has a 1 for each byte that fits. */
type Part =
  | { readonly kind: 'byte'; readonly set: Uint8Array; readonly repeat: '' | '*' | '+' | '-' | '?' }
  | { readonly kind: 'frontier'; readonly set: Uint8Array }
  | { readonly kind: 'balance'; readonly open: number; readonly close: number }
  | { readonly kind: 'again'; readonly capture: number }
  | { readonly kind: 'open' | 'position' | 'close' | 'end' }
  | { readonly kind: 'fault'; readonly text: string };

export interface Pattern {
  readonly isAnchored: boolean;
  readonly parts: readonly Part[];
}

const capturesMax = 32;
/** The lengths of captures that have none. */
const unfinished = -1;
const positionOnly = -2;
const cachedPatterns = 256;
/** The steps that it takes to read one character of a pattern. */
const stepsOfCharacter = 16;
const cache = new Map<string, Pattern>();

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
    while (this.#at < this.#text.length && parts.at(-1)?.kind !== 'fault') parts.push(this.#part());
    return { isAnchored, parts };
  }

  #part(): Part {
    const text = this.#text;
    const character = text[this.#at]!;
    if (character === '(') {
      this.#at++;
      if (text[this.#at] !== ')') return { kind: 'open' };
      this.#at++;
      return { kind: 'position' };
    }
    if (character === ')' || (character === '$' && this.#at === text.length - 1)) {
      this.#at++;
      return { kind: character === ')' ? 'close' : 'end' };
    }
    if (character === '%') {
      const special = this.#special(text[this.#at + 1]);
      if (special !== undefined) return special;
    }
    const set = this.#set();
    if (typeof set === 'string') return { kind: 'fault', text: set };
    const repeat = /[*+?-]/.exec(text[this.#at] ?? '')?.[0] ?? '';
    this.#at += repeat.length;
    return { kind: 'byte', set, repeat: repeat as '' };
  }

  /** Reads an item that only looks like a class: %b, %f, or the number of a capture. */
  #special(letter: string | undefined): Part | undefined {
    const text = this.#text;
    if (letter === 'b') {
      if (this.#at + 3 >= text.length) return { kind: 'fault', text: 'unbalanced pattern' };
      this.#at += 4;
      return { kind: 'balance', open: text.charCodeAt(this.#at - 2), close: text.charCodeAt(this.#at - 1) };
    }
    if (letter === 'f') {
      this.#at += 2;
      if (text[this.#at] !== '[') return { kind: 'fault', text: "missing '[' after '%f' in pattern" };
      const set = this.#set();
      return typeof set === 'string' ? { kind: 'fault', text: set } : { kind: 'frontier', set };
    }
    if (letter === undefined || !/\d/.test(letter)) return undefined;
    this.#at += 2;
    return { kind: 'again', capture: Number(letter) - 1 };
  }

  /** Returns the bytes that the next item fits, or what is wrong with it. */
  #set(): Uint8Array | string {
    const character = this.#text[this.#at++]!;
    if (character === '[') return this.#brackets();
    if (character === '.') return new Uint8Array(256).fill(1);
    if (character !== '%') return new Uint8Array(256).fill(1, character.charCodeAt(0), character.charCodeAt(0) + 1);
    if (this.#at === this.#text.length) return "malformed pattern (ends with '%')";
    const set = new Uint8Array(256);
    addClass(set, this.#text[this.#at++]!);
    return set;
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
        addClass(set, text[this.#at++]!);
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

/** Adds what a letter behind % stands for: its class, or in upper case all other bytes. Everything else stands for itself. */
function addClass(set: Uint8Array, letter: string): void {
  const members = classes[letter.toLowerCase()];
  if (members === undefined) {
    set[letter.charCodeAt(0)] = 1;
    return;
  }
  const isNegated = letter !== letter.toLowerCase();
  for (let byte = 0; byte < 256; byte++) if (members.test(String.fromCharCode(byte)) !== isNegated) set[byte] = 1;
}

/** One subject and what has been captured of it. */
export class Match {
  readonly #subject: string;
  readonly #parts: readonly Part[];
  readonly #starts: number[] = [];
  readonly #lengths: number[] = [];

  constructor(subject: string, { parts }: Pattern) {
    this.#subject = subject;
    this.#parts = parts;
  }

  /** Returns where a match that begins at `from` ends, or -1. */
  from(from: number): number {
    this.#starts.length = this.#lengths.length = 0;
    return this.#match(from, 0);
  }

  get captureCount(): number {
    return this.#starts.length;
  }

  capture(i: number): string | number {
    const [start, length] = [this.#starts[i], this.#lengths[i]];
    if (start === undefined) throw fault('invalid capture index');
    if (length === positionOnly) return start + 1;
    if (length === unfinished) throw fault('unfinished capture');
    return this.#subject.slice(start, start + length!);
  }

  #match(start: number, firstPart: number): number {
    const subject = this.#subject;
    let at = start;
    for (let i = firstPart; i < this.#parts.length; i++) {
      if (--countdown[0]! < 0) look();
      const part = this.#parts[i]!;
      switch (part.kind) {
        case 'byte': {
          if (part.repeat !== '') return this.#repeat(at, i, part.set, part.repeat);
          if (at >= subject.length || part.set[subject.charCodeAt(at)] === 0) return -1;
          at++;
          break;
        }
        case 'open': case 'position': return this.#open(at, i, part.kind === 'open' ? unfinished : positionOnly);
        case 'close': return this.#close(at, i);
        case 'end': {
          if (at !== subject.length) return -1;
          break;
        }
        case 'frontier': {
          const before = at === 0 ? 0 : subject.charCodeAt(at - 1);
          const after = at === subject.length ? 0 : subject.charCodeAt(at);
          if (part.set[before] === 1 || part.set[after] === 0) return -1;
          break;
        }
        case 'balance': {
          at = this.#balance(at, part.open, part.close);
          if (at < 0) return -1;
          break;
        }
        case 'again': {
          const text = this.#captured(part.capture);
          countBytes(text.length);
          if (!subject.startsWith(text, at)) return -1;
          at += text.length;
          break;
        }
        default: throw fault(part.text);
      }
    }
    return at;
  }

  #repeat(start: number, i: number, set: Uint8Array, repeat: string): number {
    const subject = this.#subject;
    const fits = (at: number): boolean => at < subject.length && set[subject.charCodeAt(at)] === 1;
    if (repeat === '-') {
      for (let at = start; ; at++) {
        const end = this.#match(at, i + 1);
        if (end >= 0 || !fits(at)) return end;
      }
    }
    const least = repeat === '+' ? start + 1 : start;
    const most = repeat === '?' ? start + 1 : subject.length;
    let at = start;
    while (at < most && fits(at)) at++;
    countBytes(at - start);
    // Nothing that follows can fail.
    if (i === this.#parts.length - 1) return at < least ? -1 : at;
    for (; at >= least; at--) {
      const end = this.#match(at, i + 1);
      if (end >= 0) return end;
    }
    return -1;
  }

  #open(at: number, i: number, length: number): number {
    if (this.#starts.length === capturesMax) throw fault('too many captures');
    this.#starts.push(at);
    this.#lengths.push(length);
    const end = this.#match(at, i + 1);
    if (end < 0) {
      this.#starts.pop();
      this.#lengths.pop();
    }
    return end;
  }

  #close(at: number, i: number): number {
    const capture = this.#lengths.lastIndexOf(unfinished);
    if (capture < 0) throw fault('invalid pattern capture');
    this.#lengths[capture] = at - this.#starts[capture]!;
    const end = this.#match(at, i + 1);
    if (end < 0) this.#lengths[capture] = unfinished;
    return end;
  }

  #balance(start: number, open: number, close: number): number {
    const subject = this.#subject;
    if (subject.charCodeAt(start) !== open) return -1;
    let depth = 1;
    for (let at = start + 1; at < subject.length; at++) {
      const byte = subject.charCodeAt(at);
      if (byte === close) {
        if (--depth > 0) continue;
        countBytes(at - start);
        return at + 1;
      } else if (byte === open) {
        depth++;
      }
    }
    countSteps(subject.length - start);
    return -1;
  }

  #captured(i: number): string {
    const [start, length] = [this.#starts[i], this.#lengths[i]];
    if (start === undefined || length === unfinished) throw fault('invalid capture index');
    return this.#subject.slice(start, start + Math.max(0, length!));
  }
}
