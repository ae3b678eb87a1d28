/** The tokens of a query together with what they refer to: fields, parameters and stop words. It counts them against the limits. */
import type { TermMatch } from '../query-tree.ts';
import { type Field, fieldNamed, type IndexDefinition } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { defaultStopWords } from '../text/words.ts';
import { errorAt, Lexer, type Token, unescaped } from './lexer.ts';
import { patternBytesMax, queryBytesMax, scansMax, termsMax, wordsMax } from './limits.ts';
import { readNumber } from './numbers.ts';

export interface QuerySettings {
  readonly dialect: number;
  readonly parameters: ReadonlyMap<string, string>;
  readonly keepsStopWords: boolean;
  readonly language?: string;
}

const defaultStopWordSet: ReadonlySet<string> = new Set(defaultStopWords);

export class QueryReader extends Lexer {
  readonly index: IndexDefinition;
  readonly isFirstDialect: boolean;
  readonly stopWords: ReadonlySet<string>;
  readonly language: string;
  readonly distances: string[] = [];
  readonly #parameters: ReadonlyMap<string, string>;
  #bytes: number;
  #terms = 0;
  #words = 0;
  #scans = 0;

  constructor(query: string, index: IndexDefinition, { dialect, parameters, keepsStopWords, language = index.language }: QuerySettings) {
    super(query.length > queryBytesMax ? tooLong() : query, dialect, (name) => fieldNamed(index, name) !== undefined);
    this.index = index;
    this.language = language;
    this.isFirstDialect = dialect === 1;
    this.stopWords = keepsStopWords || index.stopWords !== undefined ? new Set(keepsStopWords ? [] : index.stopWords) : defaultStopWordSet;
    this.#parameters = parameters;
    this.#bytes = query.length;
  }

  /** Whether the current token is a word, a number or a parameter without stars. */
  isAtPlainTerm(): boolean {
    return this.token.affix === undefined && (this.is('word') || this.is('number') || (this.is('parameter') && !this.isFirstDialect));
  }

  isAtKeyword(keyword: string): boolean {
    return this.is('word') && this.token.text.length === keyword.length && this.token.text.toUpperCase() === keyword;
  }

  /** Reads a plain term, and returns its text or the parameter's value. */
  plainTerm(): string {
    return this.isAtPlainTerm() ? this.textOf(this.next()) : this.fail();
  }

  /** Reads a term with stars, or a wildcard. Returns undefined at any other token. */
  pattern(): TermMatch | undefined {
    const { token } = this;
    if (token.affix === undefined && token.kind !== 'wildcard') return undefined;
    if (token.kind === 'parameter' && this.isFirstDialect) this.fail();
    this.next();
    if (token.affix !== undefined) return { how: token.affix, text: this.scanned(this.textOf(token)) };
    return { how: 'wildcard', text: this.scanned(/^\$\w+$/.test(token.text) ? this.parameter(token.text.slice(1)) : token.text) };
  }

  number(): number {
    const isNegated = !this.isFirstDialect && this.isFollowedBy('$') && this.accept('-');
    if (this.is('word') || !this.isAtPlainTerm()) this.fail();
    const token = this.next();
    return numberOf(this.textOf(token), token) * (isNegated ? -1 : 1);
  }

  textOf({ kind, text }: Token): string {
    return kind === 'parameter' ? this.parameter(text) : unescaped(text);
  }

  parameter(name: string): string {
    const value = this.blob(name);
    if ((this.#bytes += value.length) > queryBytesMax) tooLong();
    return value;
  }

  /** Returns a parameter whose length the caller checks. */
  blob(name: string): string {
    const value = this.#parameters.get(name);
    if (value === undefined) throw new SearchError(`No such parameter \`${name}\``);
    return value;
  }

  /** Returns the field that a token names. In dialect 1 one that is unknown, or of another type, finds nothing and is undefined. */
  field<Type extends Field['type']>(token: Token, type?: Type): (Field & { readonly type: Type }) | undefined {
    const field = fieldNamed(this.index, unescaped(token.text));
    if (field !== undefined && (type === undefined || field.type === type)) return field as Field & { readonly type: Type };
    if (this.isFirstDialect) return undefined;
    throw errorAt(field === undefined ? 'Unknown field' : `Expected a ${type} field`, token);
  }

  countTerms(count = 1): void {
    if ((this.#terms += count) > termsMax) throw new SearchError(`Query has more than ${termsMax} terms`);
  }

  countWord(): void {
    if (++this.#words > wordsMax) throw new SearchError(`Query has more than ${wordsMax} words`);
  }

  /** Counts a pattern, and returns it. */
  scanned(pattern: string): string {
    if (++this.#scans > scansMax) throw new SearchError(`Query has more than ${scansMax} patterns, fuzzy terms and vector ranges`);
    if (pattern.length > patternBytesMax) throw new SearchError(`Query has a pattern or fuzzy term of more than ${patternBytesMax} bytes`);
    return pattern;
  }
}

/** Returns the number in the text of a token, which may be a parameter's value. */
export function numberOf(text: string, token: Token): number {
  const value = readNumber(text);
  if (Number.isNaN(value)) throw new SearchError(`Invalid numeric value (${text.slice(0, 128)}) for parameter \`${token.text}\``);
  return value;
}

function tooLong(): never {
  throw new SearchError(`Query is longer than ${queryBytesMax} bytes`);
}
