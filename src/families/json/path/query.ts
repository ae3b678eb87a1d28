/** What a path is once it is parsed. Names and strings have one character for each byte of their UTF-8. */
import type { Int64 } from '../../../base/int64.ts';

export type Selector =
  /** `name` is escaped, as documents keep it. */
  | { readonly kind: 'name'; readonly name: Uint8Array }
  | { readonly kind: 'index'; readonly index: number }
  | { readonly kind: 'slice'; readonly start: number | undefined; readonly end: number | undefined; readonly step: number }
  | { readonly kind: 'all' }
  | { readonly kind: 'filter'; readonly test: Test };

export interface Segment {
  /** Whether the selectors also apply to everything below a value (`..`). */
  readonly isRecursive: boolean;
  readonly selectors: readonly Selector[];
}

export type Scalar = null | boolean | Int64 | string;

export interface Query {
  readonly kind: 'query';
  /** Whether it begins at `$` and not at `@`. */
  readonly isAbsolute: boolean;
  readonly segments: readonly Segment[];
}

export type Operand =
  | Query
  | { readonly kind: 'literal'; readonly value: Scalar }
  | { readonly kind: 'length'; readonly of: Operand }
  | { readonly kind: 'count' | 'value'; readonly of: Query };

export type Operator = '==' | '!=' | '<' | '<=' | '>' | '>=' | '=~' | 'match' | 'search';

export type Test =
  | { readonly kind: 'or' | 'and'; readonly tests: readonly Test[] }
  | { readonly kind: 'not'; readonly test: Test }
  | { readonly kind: 'exists'; readonly operand: Operand }
  | { readonly kind: 'compare'; readonly operator: Operator; readonly left: Operand; readonly right: Operand };

export interface Path {
  readonly segments: readonly Segment[];
  /** Whether replies tell of one match and not of all. */
  readonly isLegacy: boolean;
  /** Whether only RFC 9535 allows the path, so that its rules count where Redis has others. */
  readonly isStandard: boolean;
  /** The length of its text. */
  readonly length: number;
}

export const all: Selector = { kind: 'all' };

export function nameSelector(name: string): Selector {
  return { kind: 'name', name: Uint8Array.from(Buffer.from(JSON.stringify(name).slice(1, -1), 'latin1')) };
}

/** Whether each segment names one member or element, so that there is at most one match. */
export function isSingular(segments: readonly Segment[]): boolean {
  return segments.every(({ isRecursive, selectors }) => !isRecursive && selectors.length === 1 && ['name', 'index'].includes(selectors[0]!.kind));
}

/** Returns the number of a literal, exactly if it is an integer of up to 64 bits. */
export function numberLiteral(text: string): Operand {
  const value = Number(text);
  return { kind: 'literal', value: Number.isSafeInteger(value) || !/^-?\d{1,20}$/.test(text) ? value : BigInt(text) };
}

export function joined(kind: 'or' | 'and', tests: readonly Test[]): Test {
  return tests.length === 1 ? tests[0]! : { kind, tests };
}
