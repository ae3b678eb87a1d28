/** Parses `=> [KNN ...]` and `[VECTOR_RANGE ...]` with their options. */
import type { Nearest, VectorRange } from '../query-tree.ts';
import { elementBytes, fieldNamed, type VectorField } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { type Attribute, attributeList, isAtAttributes, meaningOf } from './attributes.ts';
import type { Token } from './lexer.ts';
import { resultsMax } from './limits.ts';
import { printNumber, readCount, readNumber } from './numbers.ts';
import type { QueryReader } from './query-reader.ts';

const problem = 'Error parsing vector similarity';

/** Parses from the arrow on. */
export function nearestClause(reader: QueryReader): Nearest {
  reader.expect('=>');
  reader.expect('[');
  if (!reader.isAtKeyword('KNN')) reader.fail();
  reader.next();
  const count = reader.number();
  if (!Number.isInteger(count) || count < 0) throw new SearchError(`Invalid numeric value (${printNumber(count)}) for the count of KNN`);
  if (count > resultsMax) throw new SearchError(`${problem} query: query KNN K parameter is too large, must not exceed ${resultsMax}`);
  const field = reader.field(reader.expect('field'), 'VECTOR')!;
  let nearest: Nearest = { field: field.name, vector: vectorOf(reader, field), count, as: `__${field.name}_score` };
  const options: Attribute[] = [];
  while (reader.is('word')) options.push([reader.next().text.toLowerCase(), reader.plainTerm()]);
  reader.expect(']');
  for (const option of isAtAttributes(reader) ? [...options, ...attributeList(reader)] : options) nearest = { ...nearest, ...nearestOption(option) };
  addDistance(reader, nearest.as);
  return nearest;
}

/** Parses from the keyword on. */
export function vectorRange(reader: QueryReader, name: Token): VectorRange {
  reader.next();
  reader.scanned('');
  const field = reader.field(name, 'VECTOR')!;
  const radius = reader.number();
  if (radius < 0) throw new SearchError(`${problem} query: negative radius (${printNumber(radius)}) given in a range query`);
  let range: VectorRange = { kind: 'vector-range', field: field.name, vector: vectorOf(reader, field), radius: Math.min(radius, Number.MAX_VALUE) };
  reader.expect(']');
  for (const [option, value] of isAtAttributes(reader) ? attributeList(reader) : []) {
    if (option === 'yield_distance_as') range = { ...range, as: value };
    else if (option === 'epsilon') requirePositive(readNumber(value));
    else range = { ...range, ...meaningOf([option, value]) };
  }
  if (range.as !== undefined) addDistance(reader, range.as);
  return range;
}

/** BATCH_SIZE, SHARD_K_RATIO, SEARCH_BUFFER_CAPACITY and USE_SEARCH_HISTORY only tune Redis's search, and have no effect. */
export function nearestOption([name, value]: Attribute): Partial<Nearest> {
  switch (name) {
    case 'as':
    case 'yield_distance_as':
      return { as: value };
    case 'ef_runtime':
    case 'search_window_size':
      return { efRuntime: Math.min(requirePositive(readCount(value)), resultsMax) };
    case 'hybrid_policy':
      if (!/^(adhoc_bf|batches)$/i.test(value)) throw new SearchError(`${problem} parameters: invalid hybrid policy was given`);
      return { isExact: value.toLowerCase() === 'adhoc_bf' };
    case 'use_search_history':
      if (!/^(on|off|auto)$/i.test(value)) throw new SearchError(`${problem} parameters: Invalid value was given`);
      return {};
    case 'search_buffer_capacity':
    case 'batch_size':
    case 'shard_k_ratio':
      requirePositive(readNumber(value));
      return {};
    default:
      throw new SearchError(`${problem} parameters: Invalid option`);
  }
}

function requirePositive(value: number): number {
  if (!(value > 0)) throw new SearchError(`${problem} parameters: Invalid value was given`);
  return value;
}

function vectorOf(reader: QueryReader, field: VectorField): string {
  return checkedVector(reader.blob(reader.expect('parameter').text), field);
}

export function checkedVector(vector: string, { dimension, elementType }: VectorField): string {
  const bytes = dimension * elementBytes[elementType];
  if (vector.length !== bytes) throw new SearchError(`${problem} query: query vector blob size (${vector.length}) does not match index's expected size (${bytes}).`);
  return vector;
}

function addDistance({ index, distances }: QueryReader, name: string): void {
  if (fieldNamed(index, name) !== undefined) throw new SearchError(`Property \`${name}\` already exists in schema`);
  if (distances.includes(name)) throw new SearchError(`Property \`${name}\` specified more than once`);
  distances.push(name);
}
