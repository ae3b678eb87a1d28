/** The rows that flow through the steps of an aggregation. */
import type { Value } from '../expression/values.ts';
import { bytesOf } from '../query/work.ts';

export interface Row {
  /** By the positions that the plan has given to the properties. */
  readonly values: (Value | undefined)[];
  /** What LOAD * has loaded: names and values by turns. */
  readonly content?: readonly string[] | undefined;
}

export type Batches = AsyncGenerator<Row[], void>;

/** The most rows that a step passes on at once. */
export const batchRowsMax = 1000;

export function rowBytes({ values, content }: Row): number {
  return bytesOf(values) + bytesOf(content);
}
