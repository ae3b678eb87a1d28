/**
 * The FILTER of VSIM: an expression about the fields of an element's attribute, which is a JSON object. It is compiled once a command, into
 * steps for a stack of values. An element is passed over if a field is missing or of a kind that filters do not know.
 */
import { JsonFields } from './json-fields.ts';
import { FilterError, type FilterPart, FilterScanner } from './filter-scanner.ts';
import { areEqual, contains, type FilterValue, isTrue, toNumber } from './filter-value.ts';

interface Operator {
  /** The higher, the closer it binds. */
  readonly strength: number;
  /** An operator with one operand is given it as `b`. */
  readonly operands: 1 | 2;
  readonly apply: (a: FilterValue, b: FilterValue) => FilterValue;
}

const arithmetic = (strength: number, apply: (a: number, b: number) => number): Operator =>
  ({ strength, operands: 2, apply: (a, b) => apply(toNumber(a), toNumber(b)) });
const judging = (strength: number, apply: (a: FilterValue, b: FilterValue) => boolean): Operator =>
  ({ strength, operands: 2, apply: (a, b) => (apply(a, b) ? 1 : 0) });
const not: Operator = { strength: 6, operands: 1, apply: (_, b) => (isTrue(b) ? 0 : 1) };
const and = judging(1, (a, b) => isTrue(a) && isTrue(b));
const or = judging(0, (a, b) => isTrue(a) || isTrue(b));
const power = arithmetic(5, (a, b) => a ** b);

const operators: Readonly<Record<string, Operator>> = {
  '!': not, not, '**': power,
  '*': arithmetic(4, (a, b) => a * b),
  '/': arithmetic(4, (a, b) => a / b),
  '%': arithmetic(4, (a, b) => a % b),
  '+': arithmetic(3, (a, b) => a + b),
  '-': arithmetic(3, (a, b) => a - b),
  '>': judging(2, (a, b) => toNumber(a) > toNumber(b)),
  '>=': judging(2, (a, b) => toNumber(a) >= toNumber(b)),
  '<': judging(2, (a, b) => toNumber(a) < toNumber(b)),
  '<=': judging(2, (a, b) => toNumber(a) <= toNumber(b)),
  '==': judging(2, areEqual),
  '!=': judging(2, (a, b) => !areEqual(a, b)),
  in: judging(2, (a, b) => contains(b, a)),
  and, '&&': and, or, '||': or,
};

type Step = { readonly value: FilterValue } | { readonly field: Uint8Array } | { readonly operator: Operator };

export class Filter {
  readonly #steps: readonly Step[];
  readonly #fields = new JsonFields();
  readonly #stack: FilterValue[] = [];

  /** Compiles an expression of one character a byte. Throws FilterError. */
  constructor(text: string) {
    this.#steps = compile(text);
  }

  /** Whether an attribute meets the filter. */
  accepts(bytes: Uint8Array, offset: number, length: number): boolean {
    const stack = this.#stack;
    stack.length = 0;
    for (const step of this.#steps) {
      if ('value' in step) {
        stack.push(step.value);
      } else if ('field' in step) {
        const value = this.#fields.read(bytes, offset, length, step.field);
        if (value === undefined) return false;
        stack.push(value);
      } else {
        const b = stack.pop()!;
        const a = step.operator.operands === 2 ? stack.pop()! : null;
        stack.push(step.operator.apply(a, b));
      }
    }
    return isTrue(stack[0]!);
  }
}

/** Orders the parts so that each operator comes behind its operands (Dijkstra's shunting-yard algorithm). */
function compile(text: string): readonly Step[] {
  const scanner = new FilterScanner(text);
  const steps: Step[] = [];
  const waiting: (Operator | '(')[] = [];
  let values = 0;
  const settle = (operator: Operator | '(' | undefined): void => {
    if (operator === undefined || operator === '(' || values < operator.operands) throw new FilterError(0);
    steps.push({ operator });
    values += 1 - operator.operands;
  };
  let last: FilterPart | undefined;
  for (let part = scanner.next(true); part !== undefined; part = scanner.next(isOperator(last) && last.operator !== ')')) {
    last = part;
    if (!isOperator(part)) {
      steps.push('field' in part ? { field: Buffer.from(part.field, 'latin1') } : part);
      values++;
    } else if (part.operator === '(') {
      waiting.push('(');
    } else if (part.operator === ')') {
      while (waiting.at(-1) !== '(') settle(waiting.pop());
      waiting.pop();
    } else {
      const operator = operators[part.operator]!;
      while (comesFirst(waiting.at(-1), operator)) settle(waiting.pop());
      waiting.push(operator);
    }
  }
  while (waiting.length > 0) settle(waiting.pop());
  if (values !== 1) throw new FilterError(0);
  return steps;
}

/** Whether an operator that waits for its operands is applied before a later one. */
function comesFirst(earlier: Operator | '(' | undefined, later: Operator): boolean {
  if (earlier === undefined || earlier === '(' || later === not) return false;
  return earlier.strength > later.strength || (earlier.strength === later.strength && later !== power);
}

function isOperator(part: FilterPart | undefined): part is { readonly operator: string } {
  return part !== undefined && 'operator' in part;
}
