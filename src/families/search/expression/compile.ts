/** Compiles the expressions of APPLY and FILTER to closures, by precedence climbing. */
import { errorAt, unescaped } from '../query/lexer.ts';
import { depthMax, expressionBytesMax, readStringBytesMax } from '../query/limits.ts';
import { readNumber } from '../query/numbers.ts';
import { SearchError } from '../search-error.ts';
import { functions } from './functions.ts';
import { areEqual, compareStrictly, isTrue, toNumber, type Value } from './values.ts';

export type Expression<Row> = (row: Row) => Value;
/** Returns how a property is read from a row, in which it may be absent. Throws if there is no such property. */
export type Binder<Row> = (name: string) => (row: Row) => Value | undefined;
export type ValueOf = (name: string) => string | number | undefined;

interface Token {
  readonly kind: (typeof tokenKinds)[number] | 'end';
  readonly text: string;
  readonly offset: number;
}

interface Operator {
  readonly precedence: number;
  /** The right operand is evaluated on demand. */
  apply<Row>(left: Value, right: Expression<Row>, row: Row): Value;
}

/** The groups of `tokenPattern`. */
const tokenKinds = ['number', 'property', 'name', 'string', 'mark'] as const;
const tokenPattern =
  /\s*(?:((?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|inf\b)|@((?:[\w\x80-\xff]|\\[^])+)|([a-z_]\w*)|("(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*')|([=!<>]=|&&|\|\||\S))/iy;

const comparing = (test: (a: Value, b: Value) => boolean): Operator => ({ precedence: 3, apply: (left, right, row) => Number(test(left, right(row))) });
const computing = (precedence: number, compute: (a: number, b: number) => number): Operator =>
  ({ precedence, apply: (left, right, row) => compute(operand(left), operand(right(row))) });

const powerPrecedence = 6;
const operators = new Map<string, Operator>([
  ['||', { precedence: 1, apply: (left, right, row) => Number(isTrue(left) || isTrue(right(row))) }],
  ['&&', { precedence: 2, apply: (left, right, row) => Number(isTrue(left) && isTrue(right(row))) }],
  ['==', comparing(areEqual)],
  ['!=', comparing((a, b) => !areEqual(a, b))],
  ['<', comparing((a, b) => compareStrictly(a, b) < 0)],
  ['<=', comparing((a, b) => compareStrictly(a, b) <= 0)],
  ['>', comparing((a, b) => compareStrictly(a, b) > 0)],
  ['>=', comparing((a, b) => compareStrictly(a, b) >= 0)],
  ['+', computing(4, (a, b) => a + b)],
  ['-', computing(4, (a, b) => a - b)],
  ['*', computing(5, (a, b) => a * b)],
  ['/', computing(5, (a, b) => (b === 0 ? NaN : a / b))],
  ['%', computing(5, (a, b) => a % b)],
  // C's `pow` is 1 in two cases where JavaScript's is NaN.
  ['^', computing(powerPrecedence, (a, b) => (a === 1 || (a === -1 && Math.abs(b) === Infinity) ? 1 : a ** b))],
]);

export function compileExpression<Row>(text: string, bind: Binder<Row>): Expression<Row> {
  if (text.length > expressionBytesMax) throw new SearchError(`Expression is longer than ${expressionBytesMax} bytes`);
  return new Compiler(text, bind).whole();
}

/** Compiles the FILTER of an index. A document for which it cannot be evaluated does not pass. */
export function compileFilter(text: string): (valueOf: ValueOf) => boolean {
  const expression = compileExpression<ValueOf>(text, (name) => (valueOf) => valueOf(name));
  return (valueOf) => {
    try {
      return isTrue(expression(valueOf));
    } catch (error) {
      if (error instanceof SearchError) return false;
      throw error;
    }
  };
}

class Compiler<Row> {
  readonly #text: string;
  readonly #bind: Binder<Row>;
  #token: Token = { kind: 'end', text: '', offset: 0 };
  #at = 0;
  #depth = 0;
  /** The strings that functions have read in the running evaluation. */
  #readBytes = 0;

  constructor(text: string, bind: Binder<Row>) {
    this.#text = text;
    this.#bind = bind;
    this.#next();
  }

  whole(): Expression<Row> {
    const expression = this.#binary(0);
    if (this.#token.kind !== 'end') this.#fail();
    return (row) => {
      this.#readBytes = 0;
      return expression(row);
    };
  }

  /** A chain of operators is evaluated in a loop, so that its length takes no stack. */
  #binary(precedenceMin: number): Expression<Row> {
    if (++this.#depth > depthMax) throw new SearchError(`Expression is nested more than ${depthMax} levels deep`);
    const first = this.#unary();
    const steps: [Operator, Expression<Row>][] = [];
    for (;;) {
      const operator = this.#token.kind === 'mark' ? operators.get(this.#token.text) : undefined;
      if (operator === undefined || operator.precedence < precedenceMin) break;
      this.#next();
      steps.push([operator, this.#binary(Math.min(operator.precedence + 1, powerPrecedence))]);
    }
    this.#depth--;
    return steps.length === 0 ? first : (row) => steps.reduce((left: Value, [operator, right]) => operator.apply(left, right, row), first(row));
  }

  #unary(): Expression<Row> {
    const mark = ['!', '-', '+', '('].find((each) => this.#accept(each));
    if (mark === undefined) return this.#atom();
    const inner = this.#binary(mark === '(' ? 0 : Infinity);
    if (mark === '!') return (row) => Number(!isTrue(inner(row)));
    if (mark !== '(') return (row) => operand(inner(row)) * (mark === '-' ? -1 : 1);
    this.#expect(')');
    return inner;
  }

  #atom(): Expression<Row> {
    if (this.#token.kind === 'mark' || this.#token.kind === 'end') this.#fail();
    const { kind, text } = this.#next();
    if (kind === 'property') return this.#property(unescaped(text));
    if (kind === 'name' && this.#accept('(')) return this.#call(text.toLowerCase());
    if (kind === 'name' && text.toUpperCase() !== 'NULL') throw new SearchError(`Unknown symbol '${text}'`);
    const value = kind === 'name' ? null : kind === 'number' ? readNumber(text) : unescaped(text.slice(1, -1));
    return () => value;
  }

  #property(name: string): Expression<Row> {
    const read = this.#bind(name);
    return (row) => {
      const value = read(row);
      if (value === undefined) throw new SearchError(`Could not find the value for a parameter name, consider using EXISTS if applicable for ${name}`);
      return value;
    };
  }

  #call(name: string): Expression<Row> {
    if (name === 'exists') return this.#exists();
    const known = name === 'case' ? { argumentsMin: 3, argumentsMax: 3 } : functions.get(name);
    if (known === undefined) throw new SearchError(`Unknown function name '${name}'`);
    const operands = [this.#binary(0)];
    while (this.#accept(',')) operands.push(this.#binary(0));
    this.#expect(')');
    if (operands.length < known.argumentsMin || operands.length > known.argumentsMax) throw new SearchError(`Invalid number of arguments for function '${name}'`);
    if ('apply' in known) return (row) => known.apply(operands.map((each) => this.#counted(each(row))), name);
    return (row) => operands[isTrue(operands[0]!(row)) ? 1 : 2]!(row);
  }

  #counted(value: Value): Value {
    if (typeof value === 'string' && (this.#readBytes += value.length) > readStringBytesMax) {
      throw new SearchError(`Expression reads more than ${readStringBytesMax} bytes of strings for one row`);
    }
    return value;
  }

  #exists(): Expression<Row> {
    const read = this.#token.kind === 'property' ? this.#bind(unescaped(this.#next().text)) : this.#binary(0);
    this.#expect(')');
    return (row) => Number((read(row) ?? null) !== null);
  }

  #next(): Token {
    const token = this.#token;
    tokenPattern.lastIndex = this.#at;
    const match = tokenPattern.exec(this.#text);
    if (match === null) {
      this.#token = { ...token, kind: 'end' };
    } else {
      const group = match.findIndex((text, i) => i > 0 && text !== undefined);
      this.#at = tokenPattern.lastIndex;
      this.#token = { kind: tokenKinds[group - 1]!, text: match[group]!, offset: this.#at - match[0].trimStart().length };
    }
    return token;
  }

  #accept(mark: string): boolean {
    return this.#token.kind === 'mark' && this.#token.text === mark && this.#next() !== undefined;
  }

  #expect(mark: string): void {
    if (!this.#accept(mark)) this.#fail();
  }

  #fail(): never {
    throw errorAt('Syntax error', { ...this.#token, text: `'${this.#token.text}'` });
  }
}

function operand(value: Value): number {
  const number = toNumber(value);
  if (number === undefined) throw new SearchError('Invalid numeric value');
  return number;
}
