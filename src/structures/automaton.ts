/**
 * Tells whether a text matches a compiled regular expression. All ways through the expression are followed at once, so the time is at most the
 * product of their sizes. That can still be seconds, so the steps that are really taken come out of a budget.
 */
/** `consume` takes a character, `fork` goes on at `next` and at `other`, and `check` at `next` if the position has all Position bits in `other`. */
export const Op = { consume: 0, fork: 1, check: 2, match: 3, fail: 4 } as const;

/** What holds between two characters. `edge` is where a word begins or ends, and `looseEdge` is also at both ends of the text. */
export const Position = {
  lineStart: 1, lineEnd: 2, textStart: 4, textEnd: 8, edge: 16, inner: 32, looseEdge: 64, looseInner: 128, wordStart: 256, wordEnd: 512,
} as const;

export interface Program {
  readonly start: number;
  readonly ops: readonly number[];
  readonly next: readonly number[];
  readonly other: readonly number[];
  /** Whether a character is a code point of well-formed UTF-8, and not a byte. */
  readonly isUtf8: boolean;
  /** Whether the whole text has to match, and not any part. */
  readonly isWhole: boolean;
  readonly accepts: (instruction: number, character: number) => boolean;
}

/** A character takes one step, and each instruction that is followed takes `stepsPerInstruction`. */
export interface Budget {
  stepsLeft: number;
}

const stepsPerInstruction = 2;
const none = -1;
const newline = 0x0a;
const knownStartsMax = 32;
const isWordByte = Uint8Array.from({ length: 128 }, (_, byte) => Number(/\w/.test(String.fromCharCode(byte))));

export class Automaton {
  readonly #program: Program;
  /** The Position bits that the program asks about. */
  readonly #checked: number;
  /** The instructions to follow before the next character, and those behind it. */
  #open: Int32Array;
  #behind: Int32Array;
  #behindCount = 0;
  /** The round in which each instruction was followed last. */
  readonly #roundOf: Float64Array;
  #round = 0;
  /** Where a match that begins at an ASCII character is behind it, by position and character. Most characters end all alternatives at once. */
  readonly #starts = new Map<number, Int32Array>();

  constructor(program: Program) {
    const { ops, other } = program;
    this.#program = program;
    this.#checked = ops.reduce((bits, op, i) => (op === Op.check ? bits | other[i]! : bits), 0);
    this.#open = new Int32Array(3 * ops.length + 1);
    this.#behind = new Int32Array(3 * ops.length + 1);
    this.#roundOf = new Float64Array(ops.length);
  }

  /** Returns false also if the budget ends, which is below 0 then. */
  matches(bytes: Uint8Array, offset: number, length: number, budget: Budget): boolean {
    const { isUtf8, isWhole, start } = this.#program;
    const end = offset + length;
    this.#behind[0] = start;
    this.#behindCount = isWhole ? 1 : 0;
    for (let at = offset, before = none; ;) {
      if (--budget.stepsLeft < 0) return false;
      let character = at === end ? none : bytes[at++]!;
      if (isUtf8 && character >= 0xc0) {
        character &= 0xff >> (Math.clz32(~character << 24) + 1);
        while (at < end && (bytes[at]! & 0xc0) === 0x80) character = (character << 6) | (bytes[at++]! & 0x3f);
      }
      const position = this.#checked === 0 ? 0 : positionOf(before, character) & this.#checked;
      const count = this.#behindCount;
      const open = this.#behind;
      this.#behind = this.#open;
      this.#open = open;
      this.#behindCount = 0;
      if (count > 0 && this.#follow(count, position, character, budget)) return true;
      if (!isWhole && this.#begin(position, character, budget)) return true;
      if (character === none || (isWhole && this.#behindCount === 0)) return false;
      before = character;
    }
  }

  /** Begins a match at a character. Returns true if that is complete without it. */
  #begin(position: number, character: number, budget: Budget): boolean {
    const key = character >= 0 && character < 128 ? position * 128 + character : none;
    const known = this.#starts.get(key);
    if (known !== undefined) {
      for (let i = 0; i < known.length; i++) this.#behind[this.#behindCount++] = known[i]!;
      return false;
    }
    const from = this.#behindCount;
    this.#open[0] = this.#program.start;
    if (this.#follow(1, position, character, budget)) return true;
    if (key !== none && this.#behindCount - from <= knownStartsMax) this.#starts.set(key, this.#behind.slice(from, this.#behindCount));
    return false;
  }

  /** Follows the first `count` open instructions across one character. Returns true if one of them completes a match before it. */
  #follow(count: number, position: number, character: number, budget: Budget): boolean {
    const { ops, next, other, accepts, isWhole } = this.#program;
    const open = this.#open;
    const roundOf = this.#roundOf;
    const round = ++this.#round;
    let steps = 0;
    let isMatch = false;
    for (let top = count; top > 0 && !isMatch; steps++) {
      const i = open[--top]!;
      if (roundOf[i] === round) continue;
      roundOf[i] = round;
      const op = ops[i];
      if (op === Op.fork) open[top++] = other[i]!;
      if (op === Op.fork || (op === Op.check && (other[i]! & ~position) === 0)) open[top++] = next[i]!;
      else if (op === Op.consume && character !== none && accepts(i, character)) this.#behind[this.#behindCount++] = next[i]!;
      else if (op === Op.match) isMatch = !isWhole || character === none;
    }
    budget.stepsLeft -= steps * stepsPerInstruction;
    return isMatch;
  }
}

function positionOf(before: number, after: number): number {
  const followsWord = before >= 0 && before < 128 && isWordByte[before] === 1;
  const precedesWord = after >= 0 && after < 128 && isWordByte[after] === 1;
  let bits = followsWord === precedesWord ? Position.inner : Position.edge | (precedesWord ? Position.wordStart : Position.wordEnd);
  bits |= followsWord !== precedesWord || before === none || after === none ? Position.looseEdge : Position.looseInner;
  if (before === none || before === newline) bits |= Position.lineStart | (before === none ? Position.textStart : 0);
  if (after === none || after === newline) bits |= Position.lineEnd | (after === none ? Position.textEnd : 0);
  return bits;
}
