/** An index with more documents than a page holds, and steps that make a query of it slow. */
import type { Word } from '../../support/resp-client.ts';

export const create =
  'FT.CREATE i PREFIX 1 d: SCHEMA t TEXT g TAG n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2'.split(
    ' ',
  );
export const count = 4000;
export const vector = (value: number): Buffer => Buffer.from(Float32Array.of(value).buffer);
export const documents = Array.from({ length: count }, (_, n): Word[] => [
  'HSET',
  `d:${n}`,
  't',
  `word${n % 300} ${'filler '.repeat(n % 7)}${n % 11 === 0 ? 'running' : ''}`,
  'g',
  `g${n % 4}`,
  'n',
  n,
  'v',
  vector(n),
]);
export const slowSteps = Array.from({ length: 20 }, (_, i) => ['APPLY', `${'@n+'.repeat(700)}1`, 'AS', `a${i}`]).flat();
