/** Splits Lua's text into tokens. `type` is a reserved word or a symbol as it stands, or one of name, number, string, eof. */
import { LuaError } from './lua-error.ts';
import { parseNumber } from './number-text.ts';

const reserved = new Set(('and break do else elseif end false for function if in local nil not or repeat return then true until while').split(' '));
const symbol = /\.\.\.|==|~=|<=|>=|\.\.|[^]/y;
const blank = /[ \t\v\f]+/y;
const lineEnd = /\r\n?|\n\r?/y;
const restOfLine = /[^\r\n]*/y;
const lineEnds = /\r\n?|\n\r?/g;
const word = /[A-Za-z_][A-Za-z_0-9]*/y;
/** A NUL may stand where an exponent does: C's strchr finds it among any characters. The number ends before it. */
const numeral = /(?:\d|\.(?=\d))[\d.]*(?:[Ee\0][+\-\0]?)?[A-Za-z_0-9]*/y;
const plainText = /[^\\\n\r"']+/y;
const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', a: '\x07', b: '\b', f: '\f', v: '\v' };

interface Token {
  readonly type: string;
  /** The text of a name or a string. */
  readonly text: string;
  readonly number: number;
  /** The token as it is written. */
  readonly raw: string;
  readonly line: number;
}

export class Lexer {
  readonly #source: string;
  readonly #chunkName: string;
  #at = 0;
  #line = 1;
  #ahead: Token | undefined;
  #token: Token = { type: 'eof', text: '', number: 0, raw: '<eof>', line: 1 };
  /** The line on which the last token was. As in Lua, that is the next one's if `peek` has read it. */
  lastLine = 1;

  constructor(source: string, chunkName: string) {
    this.#source = source;
    this.#chunkName = chunkName;
    this.next();
  }

  get type(): string {
    return this.#token.type;
  }

  get text(): string {
    return this.#token.text;
  }

  get number(): number {
    return this.#token.number;
  }

  get line(): number {
    return this.#token.line;
  }

  next(): void {
    this.lastLine = (this.#ahead ?? this.#token).line;
    this.#token = this.#ahead ?? this.#scan();
    this.#ahead = undefined;
  }

  /** Returns the type of the token behind this one. */
  peek(): string {
    return (this.#ahead ??= this.#scan()).type;
  }

  /** Throws a syntax error at the token in hand. */
  fail(message: string): never {
    this.#fail(message, this.#token.raw);
  }

  /** Throws the error that the text is more than can be compiled. */
  failLimit(message: string): never {
    this.#fail(message, '');
  }

  #fail(message: string, near: string): never {
    const place = `${this.#chunkName}:${this.#line}`;
    throw new LuaError(`${place}: ${message}${near === '' || near === '\0' ? '' : ` near '${shown(near)}'`}`, place);
  }

  #scan(): Token {
    this.#skipBlank();
    const from = this.#at;
    const line = this.#line;
    const source = this.#source;
    const token = (type: string, text = '', number = 0): Token => ({ type, text, number, raw: source.slice(from, this.#at), line: this.#line });
    if (from >= source.length) return { type: 'eof', text: '', number: 0, raw: '<eof>', line };
    const name = this.#take(word);
    if (name !== '') return token(reserved.has(name) ? name : 'name', name);
    const digits = this.#take(numeral);
    if (digits !== '') {
      const value = parseNumber(cString(digits));
      return value === undefined ? this.#fail('malformed number', digits) : token('number', '', value);
    }
    const character = source[from]!;
    if (character === '"' || character === "'") {
      const text = this.#string(character);
      return { type: 'string', text, number: 0, raw: character + text + character, line: this.#line };
    }
    if (character === '[') {
      const level = this.#longLevel();
      if (level >= 0) return token('string', this.#longText(level, 'string'));
      if (source[from + 1] === '=') this.#fail('invalid long string delimiter', source.slice(from, from - level));
    }
    return token(this.#take(symbol));
  }

  #take(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#source);
    if (match === null) return '';
    this.#at = pattern.lastIndex;
    return match[0];
  }

  #skipBlank(): void {
    const source = this.#source;
    for (;;) {
      this.#take(blank);
      if (this.#take(lineEnd) !== '') {
        this.#line++;
      } else if (source.startsWith('--', this.#at)) {
        this.#at += 2;
        const level = source[this.#at] === '[' ? this.#longLevel() : -1;
        if (level >= 0) this.#longText(level, 'comment');
        else this.#take(restOfLine);
      } else {
        return;
      }
    }
  }

  /** Returns how many '=' the bracket in hand has. If a second '[' is missing, it is below zero by the characters that are there. */
  #longLevel(): number {
    let at = this.#at + 1;
    while (this.#source[at] === '=') at++;
    return this.#source[at] === '[' ? at - this.#at - 1 : this.#at - at;
  }

  #longText(level: number, what: string): string {
    const source = this.#source;
    const from = this.#at + level + 2;
    const close = `]${'='.repeat(level)}]`;
    const to = source.indexOf(close, from);
    const text = source.slice(from, to < 0 ? source.length : to).replaceAll(lineEnds, '\n');
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) this.#line++;
    if (to < 0) this.#fail(`unfinished long ${what}`, '<eof>');
    this.#at = to + close.length;
    return text.startsWith('\n') ? text.slice(1) : text;
  }

  #string(quote: string): string {
    let text = '';
    this.#at++;
    for (;;) {
      text += this.#take(plainText);
      const character = this.#source[this.#at];
      if (character === undefined) this.#fail('unfinished string', '<eof>');
      if (character === '\n' || character === '\r') this.#fail('unfinished string', quote + text);
      this.#at++;
      if (character === quote) return text;
      text += character === '\\' ? this.#escape(quote + text) : character;
    }
  }

  #escape(before: string): string {
    const source = this.#source;
    const digits = /^\d{1,3}/.exec(source.slice(this.#at, this.#at + 3))?.[0];
    if (digits !== undefined) {
      this.#at += digits.length;
      if (Number(digits) > 0xff) this.#fail('escape sequence too large', before);
      return String.fromCharCode(Number(digits));
    }
    const character = source[this.#at++];
    if (character === undefined) this.#fail('unfinished string', '<eof>');
    if (character !== '\n' && character !== '\r') return escapes[character] ?? character;
    this.#at--;
    this.#take(lineEnd);
    this.#line++;
    return '\n';
  }
}

/** Returns what an error shows of the text. Control characters are shown by their number where they stand alone. */
function shown(near: string): string {
  return near.length === 1 && near.charCodeAt(0) < 0x20 ? `char(${near.charCodeAt(0)})` : cString(near);
}

/** Returns the text up to its first NUL, where a string of C ends. */
function cString(text: string): string {
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
}
