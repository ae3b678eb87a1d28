/**
 * Splits a query into tokens, each the longest that fits. Punctuation without a meaning only separates. As in Redis, an error names the
 * offset of the token that does not fit and the text of the last token that has one.
 */
import { SearchError } from '../search-error.ts';

type Mark = '(' | ')' | '{' | '}' | '[' | ']' | '|' | '-' | '~' | '*' | '%' | ':' | ';' | '"' | '=>';

export interface Token {
  readonly kind: Mark | 'word' | 'number' | 'field' | 'parameter' | 'quoted' | 'wildcard' | 'comparison' | 'end';
  /** Without `@`, `$`, quotes and stars. Escapes are still in it. */
  readonly text: string;
  readonly offset: number;
  /** Where a word, number, parameter or quoted text has stars. */
  readonly affix?: 'prefix' | 'suffix' | 'infix';
}

const word = /(?:[\w\x80-\xff]|\\[\t-\r -/:-@[-`{-~])+/y;
const dottedName = /\w+(?:\.\w+)+/y;
const number = /-?\d+(?:\.\d+)?(?:e[+-]?\d+)?|[+-]?inf/iy;
/** In a range, and behind a comparison, a number may also have a plus sign or lack digits on one side of its point. */
const bound = /[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|[+-]?inf(?:inity)?/iy;
const doubleQuoted = /"(?:[^"\\]|\\[^])*"/y;
const singleQuoted = /'(?:[^'\\]|\\[^])*'/y;
const comparison = /[=!]=|[<>]=?/y;
const marks = '(){}[]|-~*%:;"';

export class Lexer {
  token: Token = { kind: 'end', text: '', offset: 0 };
  readonly #query: string;
  readonly #dialect: number;
  readonly #isField: (name: string) => boolean;
  #at = 0;
  #near = '';
  #isInRange = false;
  /** The quotes that have no partner in the rest of the query, which would be searched again for each escaped one. */
  #unpaired = '';

  constructor(query: string, dialect: number, isField: (name: string) => boolean) {
    this.#query = query;
    this.#dialect = dialect;
    this.#isField = isField;
    this.next();
  }

  /** Returns the current token, and moves behind it. */
  next(): Token {
    const { token } = this;
    let found: Token | undefined;
    while (this.#at < this.#query.length && (found = this.#read(this.#at)) === undefined) this.#at++;
    this.token = found ?? { kind: 'end', text: '', offset: token.offset };
    if (this.token.text !== '') this.#near = this.token.text;
    if (found?.kind === '[' || found?.kind === ']') this.#isInRange = found.kind === '[';
    return token;
  }

  is(kind: Token['kind']): boolean {
    return this.token.kind === kind;
  }

  accept(kind: Token['kind']): boolean {
    return this.is(kind) && this.next() !== undefined;
  }

  expect(kind: Token['kind']): Token {
    return this.is(kind) ? this.next() : this.fail();
  }

  /** Whether the text behind the current token begins with `character`, apart from white space. */
  isFollowedBy(character: string): boolean {
    let at = this.#at;
    while (this.#query.charCodeAt(at) <= 0x20) at++;
    return this.#query[at] === character;
  }

  fail(): never {
    throw errorAt('Syntax error', { offset: this.token.offset, text: this.#near });
  }

  #read(offset: number): Token | undefined {
    const query = this.#query;
    const first = query[offset]!;
    if (first === ' ') return undefined;
    if (query.startsWith('=>', offset)) return this.#take({ kind: '=>', text: query.slice(offset + 1, offset + 3), offset }, 2);
    if (first === '@') {
      // Redis wants the dots of a name escaped, which LangChain does not do.
      const dotted = this.#match(dottedName, offset + 1);
      const name = dotted !== '' && this.#isField(dotted) ? dotted : this.#match(word, offset + 1);
      return name === '' ? undefined : this.#take({ kind: 'field', text: name, offset }, name.length + 1);
    }
    if (this.#dialect > 1) {
      const operator = this.token.kind === 'field' ? this.#match(comparison, offset) : '';
      if (operator !== '') return this.#take({ kind: 'comparison', text: operator, offset }, operator.length);
      const pattern = query.startsWith("w'", offset) ? this.#quoted(offset + 1) : '';
      if (pattern !== '') return this.#take({ kind: 'wildcard', text: pattern.slice(1, -1), offset }, pattern.length + 1);
    }
    return this.#readTerm(offset) ?? (marks.includes(first) ? this.#take({ kind: first as Mark, text: '', offset }, 1) : undefined);
  }

  #readTerm(offset: number): Token | undefined {
    const hasLeadingStar = this.#query[offset] === '*';
    const start = hasLeadingStar ? offset + 1 : offset;
    const [kind, text, length] = this.#bareTerm(start);
    if (length === 0) return undefined;
    const hasTrailingStar = this.#query[start + length] === '*';
    const affix = hasLeadingStar ? (hasTrailingStar ? 'infix' : 'suffix') : hasTrailingStar ? 'prefix' : undefined;
    return this.#take({ kind, text, offset, ...(affix && { affix }) }, start - offset + length + Number(hasTrailingStar));
  }

  #bareTerm(start: number): [kind: Token['kind'], text: string, length: number] {
    const first = this.#query[start];
    if (first === '$') {
      const name = this.#match(word, start + 1);
      return ['parameter', name, name === '' ? 0 : name.length + 1];
    }
    if (first === '"' || first === "'") {
      const quoted = this.#dialect > 1 ? this.#quoted(start) : '';
      return ['quoted', quoted.slice(1, -1), quoted.length];
    }
    const digits = this.#match(this.#isInRange || this.token.kind === 'comparison' ? bound : number, start);
    const letters = this.#match(word, start);
    return digits.length >= letters.length ? ['number', digits, digits.length] : ['word', letters, letters.length];
  }

  #quoted(start: number): string {
    const quote = this.#query[start]!;
    if (this.#unpaired.includes(quote)) return '';
    const quoted = this.#match(quote === '"' ? doubleQuoted : singleQuoted, start);
    if (quoted === '') this.#unpaired += quote;
    return quoted;
  }

  #match(pattern: RegExp, at: number): string {
    pattern.lastIndex = at;
    return pattern.test(this.#query) ? this.#query.slice(at, pattern.lastIndex) : '';
  }

  #take(token: Token, length: number): Token {
    this.#at += length;
    return token;
  }
}

export function errorAt(problem: string, { offset, text }: Pick<Token, 'offset' | 'text'>): SearchError {
  return new SearchError(`${problem} at offset ${offset} near ${text.slice(0, 128)}`);
}

export function unescaped(text: string): string {
  return text.includes('\\') ? text.replaceAll(/\\([^a-zA-Z\d\x80-\xff])/g, '$1') : text;
}
