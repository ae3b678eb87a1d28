/** Parses what a query says about one field that is not TEXT: tags, ranges, comparisons, circles and `ismissing`. */
import type { Field } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { parseShape } from '../shapes.ts';
import { type Bound, circleOf, rangeOf } from './filters.ts';
import { errorAt, type Token } from './lexer.ts';
import { numberOf, type QueryReader } from './query-reader.ts';
import type { Syntax, Tag } from './syntax.ts';
import { vectorRange } from './vector-clauses.ts';

const none: Syntax = { kind: 'none' };
const lowest: Bound = { value: -Infinity, isExcluded: false };
const highest: Bound = { value: Infinity, isExcluded: false };
const shapePredicates = ['WITHIN', 'CONTAINS', 'INTERSECTS', 'DISJOINT'] as const;

/** Parses `{a | b}`. */
export function tagClause(reader: QueryReader, name: Token): Syntax {
  const tags: Tag[] = [];
  reader.expect('{');
  do tags.push(tag(reader));
  while (reader.accept('|'));
  // Dialect 1 does not insist on the closing brace.
  if (!reader.accept('}') && !reader.isFirstDialect) reader.fail();
  const field = reader.field(name, 'TAG');
  if (field === undefined) return none;
  if (tags.some(({ match }) => match.how === 'exact' && match.text === '')) requireIndexEmpty([field]);
  return { kind: 'tags', field: field.name, tags };
}

/** Parses `[min max]`, `[value]`, `[longitude latitude radius unit]`, `[WITHIN $shape]` or `[VECTOR_RANGE radius $vector]`. */
export function bracketClause(reader: QueryReader, name: Token): Syntax {
  reader.expect('[');
  reader.countTerms();
  if (reader.is('word') && !reader.isFirstDialect) {
    if (reader.isAtKeyword('VECTOR_RANGE')) return vectorRange(reader, name);
    const relation = shapePredicates.find((predicate) => reader.isAtKeyword(predicate));
    reader.next();
    if (relation === undefined) reader.fail();
    const field = reader.field(name, 'GEOSHAPE')!;
    const shape = parseShape(reader.parameter(reader.expect('parameter').text), field.isFlat);
    reader.scanned('');
    reader.expect(']');
    return { kind: 'shape', field: field.name, relation, shape };
  }
  const first = bound(reader);
  const second = reader.is(']') && !reader.isFirstDialect && !first.isExcluded ? first : bound(reader);
  if (reader.accept(']')) {
    const field = reader.field(name, 'NUMERIC');
    return field === undefined ? none : rangeOf(field.name, first, second);
  }
  const [radius, unit] = [reader.number(), reader.plainTerm()];
  reader.expect(']');
  const field = reader.field(name, 'GEO');
  return field === undefined ? none : circleOf(field.name, [first.value, second.value, radius], unit);
}

/** Parses `>= 1` and its like. */
export function comparisonClause(reader: QueryReader, name: Token): Syntax {
  const operator = reader.next().text;
  const limit = { value: reader.number(), isExcluded: operator.length === 1 };
  const range = rangeOf(reader.field(name, 'NUMERIC')!.name, operator[0] === '<' ? lowest : limit, operator[0] === '>' ? highest : limit);
  reader.countTerms();
  return operator === '!=' ? { kind: 'not', child: range } : range;
}

/** Parses `ismissing(@field)`. */
export function missingClause(reader: QueryReader): Syntax {
  reader.next();
  reader.expect('(');
  const name = reader.expect('field');
  reader.expect(')');
  reader.countTerms();
  const field = reader.field(name)!;
  if (!field.flags.includes('INDEXMISSING')) throw errorAt("'ismissing' requires defining the field with 'INDEXMISSING'", name);
  return { kind: 'missing', field: field.name };
}

export function requireIndexEmpty(fields: readonly Field[]): void {
  if (!fields.some(({ flags }) => flags.includes('INDEXEMPTY'))) throw new SearchError('Use `INDEXEMPTY` in field creation in order to index and query for empty strings');
}

function tag(reader: QueryReader): Tag {
  reader.countTerms();
  const pattern = reader.pattern();
  if (pattern !== undefined) return { match: pattern };
  if (reader.is('quoted')) return { match: { how: 'exact', text: reader.textOf(reader.next()) } };
  const words = [reader.plainTerm()];
  while (reader.isAtPlainTerm()) words.push(reader.plainTerm());
  return { match: { how: 'exact', text: words.join(' ') }, ...(words.length > 1 && { words }) };
}

function bound(reader: QueryReader): Bound {
  const isExcluded = reader.accept('(');
  if (!reader.is('parameter') || !reader.isAtPlainTerm()) return { value: reader.number(), isExcluded };
  // A parameter's value may have the parenthesis too.
  const token = reader.next();
  const text = reader.textOf(token);
  return { value: numberOf(text.replace(/^\(/, ''), token), isExcluded: isExcluded || text.startsWith('(') };
}
