/**
 * Extended regular expressions of POSIX over bytes, with the additions of the library TRE that Redis uses: `\w`, `\s`, `\d`, `\b`, `\<`, `\>`,
 * `\x41`, `\Q...\E`, `(?:...)` and `(?i)`, but no approximate matching. They only tell whether a text holds a match, which
 * automaton.ts finds out.
 */
import { Automaton, type Budget, Op, Position } from './automaton.ts';

const instructionsMax = 20_000;
/** Repetitions of nothing make no instructions, so they are counted too. */
const repetitionsMax = 100_000;
const repeatMax = 255;
const classes: Readonly<Record<string, RegExp>> = {
  alpha: /[a-z]/i, digit: /\d/, alnum: /[a-z\d]/i, upper: /[A-Z]/, lower: /[a-z]/, space: /[\t-\r ]/, blank: /[\t ]/, punct: /[!-/:-@[-`{-~]/,
  print: /[ -~]/, graph: /[!-~]/, cntrl: /[^ -~\u0080-\u00ff]/, xdigit: /[\da-f]/i,
};
const escapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f', a: '\x07', e: '\x1b' };
/** As in TRE, both ends of the text are edges whatever stands there. */
const assertions: Readonly<Record<string, number>> = { b: Position.looseEdge, B: Position.looseInner, '<': Position.wordStart, '>': Position.wordEnd };
const anyByte = setOf(() => true);
const escapedClasses = new Map([...'wsdWSD'].map((letter) => {
  const pattern = { w: /\w/, s: classes['space']!, d: /\d/ }[letter.toLowerCase()]!;
  return [letter, setOf((char) => pattern.test(char) === (letter === letter.toLowerCase()))];
}));

/** Says in a few words what is wrong with an expression. */
export class ExpressionError extends Error {}

/** Appends the instructions of a part of the expression. */
type Part = () => void;

export class RegularExpression {
  readonly #text: string;
  #ignoresCase: boolean;
  #at = 0;
  /** The number of groups that have begun, and of those that are open at #at. */
  #groupCount = 0;
  #depth = 0;
  /** The greatest number of a group that is referred to; -1 for none. */
  #referenceMax = -1;
  readonly #ops: number[] = [];
  /** What a Program has as `next` and `other`. A jump is a check of nothing. */
  readonly #first: number[] = [];
  readonly #second: number[] = [];
  readonly #sets: (Uint8Array | undefined)[] = [];
  #repetitions = 0;
  readonly #automaton: Automaton;

  /** Throws ExpressionError. */
  constructor(pattern: Uint8Array, ignoresCase = false) {
    this.#text = Buffer.from(pattern.buffer, pattern.byteOffset, pattern.length).toString('latin1');
    this.#ignoresCase = ignoresCase;
    const whole = this.#alternatives();
    if (this.#referenceMax > this.#groupCount) throw new ExpressionError('Invalid back reference');
    whole();
    this.#add(Op.match);
    const sets = this.#sets;
    this.#automaton = new Automaton({
      start: 0, ops: this.#ops, next: this.#first, other: this.#second, isUtf8: false, isWhole: false, accepts: (i, byte) => sets[i]![byte] === 1,
    });
  }

  /** Such an expression is well formed, but cannot be matched. */
  get hasBackReference(): boolean {
    return this.#referenceMax >= 0;
  }

  /** Returns false also if the budget ends, which is below 0 then. */
  matches(bytes: Uint8Array, offset = 0, length = bytes.length, budget: Budget = { stepsLeft: Infinity }): boolean {
    return this.#automaton.matches(bytes, offset, length, budget);
  }

  #add(op: number, set?: Uint8Array): number {
    if (this.#ops.length === instructionsMax) throw new ExpressionError('Out of memory');
    this.#sets.push(set);
    this.#first.push(this.#ops.length + 1);
    this.#second.push(0);
    return this.#ops.push(op) - 1;
  }

  #check(position: number): Part {
    return () => { this.#second[this.#add(Op.check)] = position; };
  }

  #alternatives(): Part {
    const branch = this.#branch();
    if (this.#text[this.#at] !== '|') return branch;
    this.#at++;
    const others = this.#alternatives();
    return () => {
      const fork = this.#add(Op.fork);
      this.#first[fork] = fork + 1;
      branch();
      const jump = this.#add(Op.check);
      this.#second[fork] = jump + 1;
      others();
      this.#first[jump] = this.#ops.length;
    };
  }

  #branch(): Part {
    const parts: Part[] = [];
    const ends = this.#depth > 0 ? '|)' : '|';
    while (this.#at < this.#text.length && !ends.includes(this.#text[this.#at]!)) parts.push(this.#repeated(this.#atom()));
    return () => { for (const part of parts) part(); };
  }

  #repeated(atom: Part): Part {
    const repetition = this.#repetition();
    if (repetition === undefined) return atom;
    const [least, most] = repetition;
    // A question mark asks for the shortest match, which is there whenever any is.
    if (this.#text[this.#at] === '?') this.#at++;
    else if (this.#text[this.#at] === '*' || this.#text[this.#at] === '+') throw new ExpressionError('Invalid use of repetition operators');
    return this.#repeated(() => {
      this.#repetitions += 1 + least;
      if (this.#repetitions > repetitionsMax) throw new ExpressionError('Out of memory');
      for (let left = least; left > 0; left--) atom();
      if (most === Infinity) {
        const fork = this.#add(Op.fork);
        atom();
        this.#first[this.#add(Op.check)] = fork;
        this.#first[fork] = fork + 1;
        this.#second[fork] = this.#ops.length;
        return;
      }
      const forks = Array.from({ length: most - least }, () => {
        const fork = this.#add(Op.fork);
        atom();
        return fork;
      });
      for (const fork of forks) {
        this.#first[fork] = fork + 1;
        this.#second[fork] = this.#ops.length;
      }
    });
  }

  #repetition(): readonly [number, number] | undefined {
    const sign = this.#text[this.#at];
    if (sign === '{') return this.#bounds();
    if (sign !== '*' && sign !== '+' && sign !== '?') return undefined;
    this.#at++;
    return [sign === '+' ? 1 : 0, sign === '?' ? 1 : Infinity];
  }

  #bounds(): readonly [number, number] {
    const [whole = '', first = '', comma, second = ''] = /^\{(\d*)(,?)(\d*)/.exec(this.#text.slice(this.#at)) ?? [];
    const least = Number(first);
    const most = comma === '' ? least : second === '' ? Infinity : Number(second);
    if (most >= least && Math.max(least, Number(second)) > repeatMax) throw new ExpressionError(`Maximum repetition in {} larger than ${repeatMax}`);
    this.#at += whole.length;
    if (most >= least && this.#at === this.#text.length) throw new ExpressionError("Missing '}'");
    if (most < least || whole === '{' || this.#text[this.#at++] !== '}') throw new ExpressionError('Invalid contents of {}');
    return [least, most];
  }

  #atom(): Part {
    const char = this.#text[this.#at++]!;
    switch (char) {
      case '(': return this.#text[this.#at] === '?' ? this.#extension() : this.#group(true);
      case '[': return this.#one(this.#bracket());
      case '.': return this.#one(anyByte);
      case '^': return this.#check(Position.textStart);
      case '$': return this.#check(Position.textEnd);
      case '\\': return this.#escape();
      case '*': case '+': case '?': case '{':
        // What it repeats is empty.
        this.#at--;
        return nothing;
      default: return this.#literal(char);
    }
  }

  #group(isCounted: boolean): Part {
    const ignoredCase = this.#ignoresCase;
    if (isCounted) this.#groupCount++;
    this.#depth++;
    const group = this.#alternatives();
    if (this.#text[this.#at++] !== ')') throw new ExpressionError("Missing ')'");
    this.#depth--;
    this.#ignoresCase = ignoredCase;
    return group;
  }

  /** Reads a comment `(?#...)`, options for a group `(?i:...)`, or options for the rest of the enclosing one `(?-i)`. */
  #extension(): Part {
    const [whole, on = '', off = '', end] = /^\?([inrU]*)([-inrU]*)(:|\)|#[^)]*\))/.exec(this.#text.slice(this.#at)) ?? [];
    if (whole === undefined) throw new ExpressionError('Invalid regexp');
    this.#at += whole.length;
    const ignoredCase = this.#ignoresCase;
    this.#ignoresCase = !off.includes('i') && (ignoredCase || on.includes('i'));
    const part = end === ':' ? this.#group(false) : this.#alternatives();
    this.#ignoresCase = ignoredCase;
    return part;
  }

  #escape(): Part {
    const char = this.#text[this.#at++];
    if (char === undefined) throw new ExpressionError('Trailing backslash');
    if (/\d/.test(char)) {
      this.#referenceMax = Math.max(this.#referenceMax, Number(char));
      return nothing;
    }
    if (char in assertions) return this.#check(assertions[char]!);
    if (char === 'x') return this.#hexadecimal();
    if (char === 'Q') return this.#quoted();
    if (escapedClasses.has(char)) return this.#one(escapedClasses.get(char)!);
    return this.#literal(escapes[char] ?? char);
  }

  /** Reads up to two digits, or any number in braces. */
  #hexadecimal(): Part {
    const [whole, inBraces, plain] = /^(?:\{([\da-f]*)\}|(?!\{)([\da-f]{0,2}))/i.exec(this.#text.slice(this.#at)) ?? [];
    if (whole === undefined) throw new ExpressionError("Missing '}'");
    this.#at += whole.length;
    const code = Number.parseInt(`0${inBraces ?? plain}`, 16);
    return this.#one(new Uint8Array(256).fill(1, code, code + 1));
  }

  /** Reads a text that stands for itself, up to `\E`. A repetition after that repeats nothing. */
  #quoted(): Part {
    const [text = ''] = this.#text.slice(this.#at).split('\\E', 1);
    this.#at = Math.min(this.#text.length, this.#at + text.length + 2);
    const parts = [...text].map((char) => this.#literal(char));
    this.#repeated(nothing);
    return () => { for (const part of parts) part(); };
  }

  #literal(char: string): Part {
    return this.#one(new Uint8Array(256).fill(1, char.charCodeAt(0), char.charCodeAt(0) + 1));
  }

  #bracket(): Uint8Array {
    const isNegated = this.#text[this.#at] === '^';
    if (isNegated) this.#at++;
    const set = new Uint8Array(256);
    for (let isFirst = true; isFirst || this.#text[this.#at] !== ']'; isFirst = false) {
      if (this.#text.startsWith('[.', this.#at) || this.#text.startsWith('[=', this.#at)) throw new ExpressionError('Unknown collating element');
      const named = this.#text.startsWith('[:', this.#at) ? /^\[:([^:]*)(:.?)?/s.exec(this.#text.slice(this.#at)) : null;
      if (named !== null) {
        const pattern = Object.hasOwn(classes, named[1]!) ? classes[named[1]!] : undefined;
        if (pattern === undefined || named[2] === undefined) throw new ExpressionError('Unknown character class name');
        this.#at += named[0].length;
        for (let byte = 0; byte < 256; byte++) if (pattern.test(String.fromCharCode(byte))) set[byte] = 1;
        continue;
      }
      const first = this.#byteOfBracket();
      const isRange = this.#text[this.#at] === '-' && this.#text[this.#at + 1] !== ']';
      if (isRange) this.#at++;
      const last = isRange ? this.#byteOfBracket() : first;
      if (last < first) throw new ExpressionError('Invalid character range');
      set.fill(1, first, last + 1);
    }
    this.#at++;
    const cased = this.#withBothCases(set);
    return isNegated ? cased.map((has) => 1 - has) : cased;
  }

  #byteOfBracket(): number {
    if (this.#at >= this.#text.length) throw new ExpressionError("Missing ']'");
    return this.#text.charCodeAt(this.#at++);
  }

  #one(set: Uint8Array): Part {
    const cased = this.#withBothCases(set);
    return () => { this.#add(Op.consume, cased); };
  }

  #withBothCases(set: Uint8Array): Uint8Array {
    if (!this.#ignoresCase) return set;
    const cased = set.slice();
    for (let upper = 0x41; upper <= 0x5a; upper++) cased[upper] = cased[upper | 0x20] = set[upper]! | set[upper | 0x20]!;
    return cased;
  }
}

function nothing(): void {}

function setOf(has: (char: string) => boolean): Uint8Array {
  return Uint8Array.from({ length: 256 }, (_, byte) => (has(String.fromCharCode(byte)) ? 1 : 0));
}
