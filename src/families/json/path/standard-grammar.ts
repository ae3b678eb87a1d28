/** Parses JSONPath as RFC 9535 defines it. Redis's bare names and its operator `=~` are allowed too, so that both can be mixed. */
import {
  all, isSingular, joined, nameSelector, numberLiteral, type Operand, type Operator, type Query, type Segment, type Selector, type Test,
} from './query.ts';
import { bareNameCharacters, filterNesting, Scanner } from './scanner.ts';

const whiteSpace = /[ \t\n\r]*/y;
const bareName = new RegExp(`[${bareNameCharacters}\\x80-\\xff]+`, 'y');
// oxlint-disable-next-line no-control-regex
const quoted = /"(?:[^"\\\0-\x1f]|\\[^'])*"|'(?:[^'\\\0-\x1f]|\\[^"])*'/y;
const integer = /-?[1-9]\d*|0/y;
const decimal = /-?(?:[1-9]\d*|0)(?:\.\d+)?(?:[eE][-+]?\d+)?/y;
const operator = /[<>]=?|[=!]=|=~/y;
const word = /true|false|null/y;
const valueFunction = /(?:length|count|value)\(/y;
const testFunction = /(?:match|search)\(/y;

/** Returns the segments of a path, or undefined if it is none. */
export function parseStandard(text: string): readonly Segment[] | undefined {
  try {
    return new StandardGrammar(text).parse();
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Its methods throw SyntaxError. */
class StandardGrammar extends Scanner {
  parse(): readonly Segment[] {
    const query = this.#query();
    return need(query?.isAbsolute === true && this.at === this.text.length && query.segments);
  }

  #query(): Query | undefined {
    const isAbsolute = this.accept('$');
    if (!isAbsolute && !this.accept('@')) return undefined;
    const segments: Segment[] = [];
    for (let segment = this.#segment(); segment !== undefined; segment = this.#segment()) segments.push(segment);
    return { kind: 'query', isAbsolute, segments };
  }

  #segment(): Segment | undefined {
    const isRecursive = this.#token('..');
    if (isRecursive ? this.accept('[') : this.#token('[')) return { isRecursive, selectors: this.#selectors() };
    if (!isRecursive && !this.#token('.')) return undefined;
    return { isRecursive, selectors: [this.accept('*') ? all : nameSelector(need(this.read(bareName)))] };
  }

  #selectors(): Selector[] {
    const selectors = this.#list(',', () => this.#selector());
    need(this.#token(']'));
    return selectors;
  }

  #selector(): Selector {
    if (this.accept('*')) return all;
    if (this.accept('?')) return { kind: 'filter', test: this.nested(filterNesting, () => this.#test()) };
    const name = this.#string();
    if (name !== undefined) return nameSelector(name);
    const start = this.#integer();
    if (!this.#token(':')) return { kind: 'index', index: need(start) };
    const end = this.#integer();
    return { kind: 'slice', start, end, step: (this.#token(':') ? this.#integer() : undefined) ?? 1 };
  }

  #test(): Test {
    return joined('or', this.#list('||', () => joined('and', this.#list('&&', () => this.#basicTest()))));
  }

  #basicTest(): Test {
    const isNegated = this.accept('!');
    this.read(whiteSpace);
    const test = this.#group() ?? this.#patternTest() ?? this.#comparison(isNegated);
    return isNegated ? { kind: 'not', test } : test;
  }

  #group(): Test | undefined {
    return this.accept('(') ? this.#closed(() => this.#test()) : undefined;
  }

  #patternTest(): Test | undefined {
    const name = this.read(testFunction)?.slice(0, -1) as Operator | undefined;
    if (name === undefined) return undefined;
    const [left, right, ...more] = this.#closed(() => this.#list(',', () => singular(this.#operand())));
    need(more.length === 0);
    return { kind: 'compare', operator: name, left: left!, right: need(right) };
  }

  #comparison(isNegated: boolean): Test {
    const left = this.#operand();
    this.read(whiteSpace);
    const sign = isNegated ? undefined : this.read(operator) as Operator | undefined;
    if (sign === undefined) return { kind: 'exists', operand: need(left.kind === 'query' && left) };
    return { kind: 'compare', operator: sign, left: singular(left), right: singular(this.#operand()) };
  }

  #operand(): Operand {
    this.read(whiteSpace);
    const name = this.read(valueFunction)?.slice(0, -1) as 'length' | 'count' | 'value' | undefined;
    if (name === undefined) return this.#query() ?? this.#literal();
    const of = this.#closed(() => this.#operand());
    return name === 'length' ? { kind: name, of: singular(of) } : { kind: name, of: need(of.kind === 'query' && of) };
  }

  #literal(): Operand {
    const number = this.read(decimal);
    if (number !== undefined) return numberLiteral(number);
    return { kind: 'literal', value: this.#string() ?? JSON.parse(need(this.read(word))) as boolean | null };
  }

  #integer(): number | undefined {
    this.read(whiteSpace);
    const digits = this.read(integer);
    return digits === undefined ? undefined : need(Number.isSafeInteger(Number(digits)) && Number(digits));
  }

  #string(): string | undefined {
    const token = this.read(quoted);
    if (token === undefined) return undefined;
    const escaped = token.slice(1, -1).replaceAll(/\\.|"/gs, (part) => (part === "\\'" ? "'" : part === '"' ? '\\"' : part));
    const text = JSON.parse(`"${Buffer.from(escaped, 'latin1').toString()}"`) as string;
    need(text.isWellFormed());
    return Buffer.from(text).toString('latin1');
  }

  /** Parses what stands before a closing parenthesis. */
  #closed<Result>(parse: () => Result): Result {
    const result = this.nested(1, parse);
    need(this.#token(')'));
    return result;
  }

  #list<Item>(separator: string, parse: () => Item): Item[] {
    const items: Item[] = [];
    do {
      this.read(whiteSpace);
      items.push(parse());
    } while (this.#token(separator));
    return items;
  }

  /** Passes white space and a token, or neither. */
  #token(token: string): boolean {
    const start = this.at;
    this.read(whiteSpace);
    if (this.accept(token)) return true;
    this.at = start;
    return false;
  }
}

function singular(operand: Operand): Operand {
  return need((operand.kind !== 'query' || isSingular(operand.segments)) && operand);
}

function need<Value>(value: Value | false | undefined): Value {
  if (value === false || value === undefined) throw new SyntaxError('not a path of RFC 9535');
  return value;
}
