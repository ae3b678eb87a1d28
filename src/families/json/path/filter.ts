/**
 * Decides the tests of filters. Redis differs from RFC 9535 in three things: a query with several matches passes a comparison if one
 * of them does, two missing values are not equal, and false is less than true.
 */
import { TextBuffer } from '../document/text-buffer.ts';
import { JsonType } from '../document/text.ts';
import type { Ref, Values } from '../document/values.ts';
import { equalsText, writeValue } from '../document/writer.ts';
import { compilePattern } from './patterns.ts';
import type { Operand, Operator, Scalar, Test } from './query.ts';
import type { Search } from './search.ts';

/** An array or object is only read if it is compared with another. */
type Term = Scalar | { readonly container: Ref };

/** The bytes of text that take about as long as one step of a search. */
const bytesPerStep = 16;
/** The steps that an instruction of a regular expression takes to compile. */
const stepsPerInstruction = 8;
const text = new TextBuffer();

export class Filter {
  readonly #search: Search;
  readonly #values: Values;

  constructor(search: Search) {
    this.#search = search;
    this.#values = search.values;
  }

  passes(test: Test, current: Ref): boolean {
    this.#search.spend(1);
    switch (test.kind) {
      case 'or': return test.tests.some((part) => this.passes(part, current));
      case 'and': return test.tests.every((part) => this.passes(part, current));
      case 'not': return !this.passes(test.test, current);
      case 'exists': return test.operand.kind !== 'query' || this.#search.select(test.operand, current).length > 0;
      default: return this.#holds(test.operator, this.#terms(test.left, current), this.#terms(test.right, current));
    }
  }

  #holds(operator: Operator, left: readonly Term[], right: readonly Term[]): boolean {
    if (operator === '!=') return !this.#holds('==', left, right);
    if (this.#search.isStandard && left.length + right.length === 0) return operator === '==' || operator === '<=' || operator === '>=';
    this.#search.spend(left.length * right.length);
    return left.some((a) => right.some((b) => this.#compare(operator, a, b)));
  }

  #compare(operator: Operator, a: Term, b: Term): boolean {
    switch (operator) {
      case '==': return this.#isEqual(a, b);
      case '<': return this.#isLess(a, b);
      case '>': return this.#isLess(b, a);
      case '<=': return this.#isLess(a, b) || this.#isEqual(a, b);
      case '>=': return this.#isLess(b, a) || this.#isEqual(a, b);
      default: return typeof a === 'string' && typeof b === 'string' && this.#isMatch(operator, a, b);
    }
  }

  #isLess(a: Term, b: Term): boolean {
    if (isNumber(a) && isNumber(b)) return a < b;
    if (typeof a === 'string' && typeof b === 'string') return a < b;
    return !this.#search.isStandard && a === false && b === true;
  }

  #isEqual(a: Term, b: Term): boolean {
    if (isNumber(a) && isNumber(b)) return a <= b && a >= b;
    if (!isContainer(a) || !isContainer(b)) return a === b;
    const values = this.#values;
    if (values.count(a.container) !== values.count(b.container)) return false;
    writeValue(text, values, b.container);
    try {
      this.#search.spend(Math.ceil(text.length / bytesPerStep));
      return a.container === b.container || equalsText(values, a.container, text.bytes, 0, false);
    } finally {
      text.clear();
    }
  }

  #isMatch(operator: Operator, subject: string, source: string): boolean {
    const pattern = compilePattern(source, operator, (instructions) => this.#search.spend(instructions * stepsPerInstruction));
    if (pattern === null) return false;
    const isMatch = pattern.matches(Buffer.from(subject, 'latin1'), 0, subject.length, this.#search.budget);
    this.#search.spend(1);
    return isMatch;
  }

  #terms(operand: Operand, current: Ref): Term[] {
    switch (operand.kind) {
      case 'literal': return [operand.value];
      case 'query': return this.#search.select(operand, current).map((ref) => this.#term(ref));
      case 'length': return this.#terms(operand.of, current).flatMap((term) => this.#length(term));
      default: {
        const refs = this.#search.select(operand.of, current);
        if (operand.kind === 'count') return [refs.length];
        return refs.length === 1 ? [this.#term(refs[0]!)] : [];
      }
    }
  }

  #term(ref: Ref): Term {
    const values = this.#values;
    switch (values.type(ref)) {
      case JsonType.null: return null;
      case JsonType.boolean: return values.boolean(ref);
      case JsonType.integer: return values.integer(ref);
      case JsonType.number: return values.double(ref);
      case JsonType.string:
        this.#search.spend(Math.floor(values.stringBytes(ref) / bytesPerStep));
        return values.string(ref);
      default: return { container: ref };
    }
  }

  #length(term: Term): number[] {
    if (isContainer(term)) return [this.#values.count(term.container)];
    // Each character has one byte that is no continuation byte.
    return typeof term === 'string' ? [term.replaceAll(/[\x80-\xbf]/g, '').length] : [];
  }
}

function isNumber(term: Term): term is number | bigint {
  return typeof term === 'number' || typeof term === 'bigint';
}

function isContainer(term: Term): term is { container: Ref } {
  return typeof term === 'object' && term !== null;
}
