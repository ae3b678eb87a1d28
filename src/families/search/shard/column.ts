/** The columns of an index. */
import type { Documents } from './document.ts';
import { valueOfPoint } from './number-lists.ts';
import type { VectorIndex } from './vector-index.ts';

/** A field whose values documents have as doubles. */
export interface Column {
  readonly number: number;
  readonly field: number;
  readonly isGeo: boolean;
  /** The root of its list of numbers; 0 if it has none. */
  readonly list: number;
  readonly vectors: VectorIndex | undefined;
}

/** Returns the values under which a document is in a column's list, each once. */
export function listedValuesOf(documents: Documents, document: number, { number, isGeo, list }: Column): number[] {
  if (list === 0) return [];
  const own = documents.valuesOf(document, number);
  const values = isGeo ? own.flatMap((longitude, i) => (i % 2 === 0 ? valueOfPoint(longitude, own[i + 1]!) : [])) : own;
  return values.length > 1 ? [...new Set(values)] : values;
}
