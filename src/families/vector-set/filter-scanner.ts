/** Splits the text of a filter into its parts: values, the names of fields, and operators. */
import type { FilterValue } from './filter-value.ts';

export type FilterPart = { readonly value: FilterValue } | { readonly field: string } | { readonly operator: string };

/** The place in a filter's text from which on it makes no sense. */
export class FilterError extends Error {
  override readonly name = 'FilterError';
  readonly at: number;

  constructor(at: number) {
    super('a filter makes no sense');
    this.at = at;
  }
}

const space = /[ \t\n\v\f\r]*/y;
const number = /-?[\d.eE]+/y;
/** A text ends at its quote; what follows a backslash does not end it. */
const quoted = /(["'])((?:\\[^]|(?!\1)[^\\]|\\$)*)\1/y;
const unfinished = /["'][^]*/y;
const field = /\.([\w-]*)/y;
const signs = /[A-Za-z+\-*%/!()<>=|&]+/y;
const decimal = /^-?(?:\d+\.?\d*|\.\d+)(?:[eE]\d+)?$/;
/** The operators by their length, so that the longest that fits is found first. */
const operators = ['not', 'and', '**', '>=', '<=', '==', '!=', 'in', 'or', '&&', '||', '(', ')', '!', '*', '/', '%', '+', '-', '>', '<'];
const numberDigitsMax = 255;

export class FilterScanner {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Returns the next part, or undefined at the end. `mayBeSigned` tells whether a minus belongs to the number behind it. Throws FilterError. */
  next(mayBeSigned: boolean): FilterPart | undefined {
    this.#take(space);
    const [character = '', following = ''] = this.#text.slice(this.#at, this.#at + 2);
    if (character === '') return undefined;
    const isNumber = isDigit(character) || (mayBeSigned && character === '-' && isDigit(following));
    if (isNumber) return { value: this.#number() };
    if (character === '"' || character === "'") return { value: this.#quoted() };
    if (character === '[') return { value: this.#list() };
    if (character === '.') return { field: this.#take(field)![1]! };
    return this.#word();
  }

  #word(): FilterPart {
    const start = this.#at;
    const word = this.#take(signs)?.[0] ?? '';
    if (word === 'null') return { value: null };
    const operator = operators.find((each) => word.startsWith(each));
    if (operator === undefined) throw new FilterError(this.#at);
    this.#at = start + operator.length;
    return { operator };
  }

  #number(): number {
    const digits = this.#take(number)![0];
    if (digits.length > numberDigitsMax || !decimal.test(digits)) throw new FilterError(this.#at);
    return Number(digits);
  }

  #quoted(): string {
    const found = this.#take(quoted);
    if (found === null) {
      this.#take(unfinished);
      throw new FilterError(this.#at);
    }
    return found[2]!;
  }

  #list(): FilterValue {
    const elements: FilterValue[] = [];
    this.#at++;
    for (;;) {
      this.#take(space);
      const character = this.#text[this.#at] ?? '';
      if (character === ']') break;
      if (isDigit(character) || character === '-') elements.push(this.#number());
      else if (character === '"' || character === "'") elements.push(this.#quoted());
      else throw new FilterError(this.#at);
      this.#take(space);
      if (this.#text[this.#at] === ']') break;
      if (this.#text[this.#at] !== ',') throw new FilterError(this.#at);
      this.#at++;
    }
    this.#at++;
    return elements;
  }

  #take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text);
    if (found !== null) this.#at = pattern.lastIndex;
    return found;
  }
}

function isDigit(character: string): boolean {
  return character >= '0' && character <= '9';
}
