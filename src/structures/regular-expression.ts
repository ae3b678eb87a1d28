/**
 * Extended regular expressions of POSIX over bytes, with the additions of the library TRE that Redis uses: `\w`, `\s`, `\d`, `\b`, `\<`, `\>`,
 * `\x41`, `\Q...\E`, `(?:...)` and `(?i)`, but no approximate matching. They only tell whether a text holds a match. All ways
 * through the expression are followed at once, so a match takes time in proportion to the text and the expression, whatever they are.
 */
const Op = { bytes: 0, fork: 1, jump: 2, start: 3, end: 4, edge: 5, inner: 6, wordStart: 7, wordEnd: 8, match: 9 } as const;
const instructionsMax = 20_000;
const repeatMax = 255;
const classes: Readonly<Record<string, RegExp>> = {
  alpha: /[a-z]/i, digit: /\d/, alnum: /[a-z\d]/i, upper: /[A-Z]/, lower: /[a-z]/, space: /[\t-\r ]/, blank: /[\t ]/, punct: /[!-/:-@[-`{-~]/,
  print: /[ -~]/, graph: /[!-~]/, cntrl: /[^ -~\u0080-\u00ff]/, xdigit: /[\da-f]/i,
};
const escapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f', a: '\x07', e: '\x1b' };
const assertions: Readonly<Record<string, number>> = { b: Op.edge, B: Op.inner, '<': Op.wordStart, '>': Op.wordEnd };
const word = setOf((char) => /\w/.test(char));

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
  /** Where forks and jumps lead. */
  readonly #first: number[] = [];
  readonly #second: number[] = [];
  readonly #sets: (Uint8Array | undefined)[] = [];
  /** The instructions that wait for the next byte, and at which position each was reached last. */
  #waiting: number[] = [];
  readonly #reachedAt: number[] = [];
  /** The text that is looked through, which begins at #from in #bytes. */
  #bytes: Uint8Array = new Uint8Array(0);
  #from = 0;
  #end = 0;

  /** Throws ExpressionError. */
  constructor(pattern: Uint8Array, ignoresCase = false) {
    this.#text = Buffer.from(pattern.buffer, pattern.byteOffset, pattern.length).toString('latin1');
    this.#ignoresCase = ignoresCase;
    const whole = this.#alternatives();
    if (this.#referenceMax > this.#groupCount) throw new ExpressionError('Invalid back reference');
    whole();
    this.#add(Op.match);
  }

  /** Such an expression is well formed, but cannot be matched. */
  get hasBackReference(): boolean {
    return this.#referenceMax >= 0;
  }

  matches(bytes: Uint8Array, offset = 0, length = bytes.length): boolean {
    this.#reachedAt.length = 0;
    this.#waiting = [];
    this.#bytes = bytes;
    this.#from = offset;
    this.#end = offset + length;
    for (let at = offset; ; at++) {
      const waiting = this.#waiting;
      this.#waiting = [];
      const isMatch = waiting.some((i) => this.#sets[i]![bytes[at - 1]!] === 1 && this.#reach(i + 1, at));
      if (isMatch || this.#reach(0, at)) return true;
      if (at === this.#end) return false;
    }
  }

  /** Follows what needs no byte from instruction `start` on; true if that is a match. */
  #reach(start: number, at: number): boolean {
    const open = [start];
    const [followsWord, precedesWord] = [this.#isWord(at - 1), this.#isWord(at)];
    // As in TRE, both ends of the text are edges whatever stands there.
    const isEdge = followsWord !== precedesWord || at === this.#from || at === this.#end;
    for (let i = open.pop(); i !== undefined; i = open.pop()) {
      if (this.#reachedAt[i] === at) continue;
      this.#reachedAt[i] = at;
      switch (this.#ops[i]) {
        case Op.match: return true;
        case Op.bytes: this.#waiting.push(i); break;
        case Op.fork: open.push(this.#second[i]!, this.#first[i]!); break;
        case Op.jump: open.push(this.#first[i]!); break;
        case Op.start: if (at === this.#from) open.push(i + 1); break;
        case Op.end: if (at === this.#end) open.push(i + 1); break;
        case Op.edge: if (isEdge) open.push(i + 1); break;
        case Op.wordStart: if (!followsWord && precedesWord) open.push(i + 1); break;
        case Op.wordEnd: if (followsWord && !precedesWord) open.push(i + 1); break;
        default: if (!isEdge) open.push(i + 1);
      }
    }
    return false;
  }

  #isWord(at: number): boolean {
    return at >= this.#from && at < this.#end && word[this.#bytes[at]!] === 1;
  }

  #add(op: number, set?: Uint8Array): number {
    if (this.#ops.length === instructionsMax) throw new ExpressionError('Out of memory');
    this.#sets.push(set);
    this.#first.push(0);
    this.#second.push(0);
    return this.#ops.push(op) - 1;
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
      const jump = this.#add(Op.jump);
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
      for (let left = least; left > 0; left--) atom();
      if (most === Infinity) {
        const fork = this.#add(Op.fork);
        atom();
        this.#first[this.#add(Op.jump)] = fork;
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
      case '.': return this.#one(setOf(() => true));
      case '^': return () => { this.#add(Op.start); };
      case '$': return () => { this.#add(Op.end); };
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
    if (char in assertions) return () => { this.#add(assertions[char]!); };
    if (char === 'x') return this.#hexadecimal();
    if (char === 'Q') return this.#quoted();
    if (/[wsd]/i.test(char)) {
      const pattern = { w: /\w/, s: classes['space']!, d: /\d/ }[char.toLowerCase()]!;
      return this.#one(setOf((other) => pattern.test(other) === (char === char.toLowerCase())));
    }
    return this.#literal(escapes[char] ?? char);
  }

  /** Reads up to two digits, or any number in braces. */
  #hexadecimal(): Part {
    const [whole, inBraces, plain] = /^(?:\{([\da-f]*)\}|(?!\{)([\da-f]{0,2}))/i.exec(this.#text.slice(this.#at)) ?? [];
    if (whole === undefined) throw new ExpressionError("Missing '}'");
    this.#at += whole.length;
    const code = Number.parseInt(`0${inBraces ?? plain}`, 16);
    return this.#one(setOf((_, byte) => byte === code));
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
    return this.#one(setOf((other) => other === char));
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
    return () => { this.#add(Op.bytes, cased); };
  }

  #withBothCases(set: Uint8Array): Uint8Array {
    if (!this.#ignoresCase) return set;
    return setOf((char, byte) => set[byte] === 1 || (/[a-z]/i.test(char) && set[byte ^ 0x20] === 1));
  }
}

function nothing(): void {}

function setOf(has: (char: string, byte: number) => boolean): Uint8Array {
  return Uint8Array.from({ length: 256 }, (_, byte) => (has(String.fromCharCode(byte), byte) ? 1 : 0));
}
