/** The values that example calls work on, each in two sizes. Element number `i` of a collection is called `m<i>`. */
import { createHash } from 'node:crypto';
import type { Word } from '../support/resp-client.ts';

export interface Size {
  readonly name: 'small' | 'large';
  /** The elements of a collection, those that a call names together, and the bytes of a string. */
  readonly elements: number;
  readonly named: number;
  readonly bytes: number;
}

export const small: Size = { name: 'small', elements: 10, named: 3, bytes: 32 };
export const large: Size = { name: 'large', elements: 1000, named: 50, bytes: 65_536 };

/** Returns the commands that make a value under `key`. `ids` are the numbers of its elements. */
type Maker = (key: string, ids: readonly number[], size: Size) => Word[][];

const members = (ids: readonly number[]): string[] => ids.map((i) => `m${i}`);
const hash: Maker = (key, ids) => [['HSET', key, ...ids.flatMap((i) => [`m${i}`, `value${i}`])]];

const makers: Readonly<Record<string, Maker>> = {
  number: (key) => [['SET', key, 100]],
  string: (key, ids, { bytes }) => [['SET', key, randomBytes(bytes, ids[0])]],
  text: (key, ids) => [['SET', key, randomBytes(ids.length, ids[0]).toString('hex')]],
  zeros: (key, _, { bytes }) => [['SETBIT', key, bytes * 8 - 1, 1]],
  hll: (key, ids) => [['PFADD', key, ...members(ids)]],
  list: (key, ids) => [['RPUSH', key, ...members(ids)]],
  numbers: (key, ids) => [['RPUSH', key, ...ids.map((i) => (i * 7919) % 10_007)]],
  hash,
  expiring: (key, ids, size) => [...hash(key, ids, size), ['HEXPIRE', key, 1e6, 'FIELDS', ids.length, ...members(ids)]],
  set: (key, ids) => [['SADD', key, ...members(ids)]],
  zset: (key, ids) => [['ZADD', key, ...ids.flatMap((i) => [i, `m${i}`])]],
  words: (key, ids) => [['ZADD', key, ...ids.flatMap((i) => [0, `m${i}`])]],
  geo: (key, ids) => [['GEOADD', key, ...ids.flatMap((i) => [`13.${i}`, `52.${i}`, `m${i}`])]],
  stream: (key, ids) => [
    ...ids.map((i) => ['XADD', key, `${i}-1`, 'field', `value${i}`]),
    ['XGROUP', 'CREATE', key, 'idle', 0],
    ['XGROUP', 'CREATE', key, 'busy', 0],
    ['XREADGROUP', 'GROUP', 'busy', 'worker', 'STREAMS', key, '>'],
  ],
  array: (key, ids) => [['ARINSERT', key, ...members(ids)]],
  paths: (key, ids) => ids.map((i) => ['PHSET', key, `/m${i}`, 'FIELDS', 1, 'field', `value${i}`]),
  json: (key, _, size) => [['JSON.SET', key, '$', documentOf(size)]],
  bloom: (key, ids) => [
    ['BF.RESERVE', key, 0.01, ids.length * 4],
    ['BF.MADD', key, ...members(ids)],
  ],
  cuckoo: (key, ids) => [['CF.INSERT', key, 'CAPACITY', ids.length * 8, 'ITEMS', ...members(ids)]],
  cms: (key, ids) => [
    ['CMS.INITBYDIM', key, ids.length, 4],
    ['CMS.INCRBY', key, ...ids.flatMap((i) => [`m${i}`, 1])],
  ],
  topk: (key, ids, { named }) => [
    ['TOPK.RESERVE', key, named],
    ['TOPK.ADD', key, ...members(ids)],
  ],
  digest: (key, ids) => [
    ['TDIGEST.CREATE', key],
    ['TDIGEST.ADD', key, ...ids],
  ],
  series: (key, ids) => [
    ['TS.CREATE', key, 'DUPLICATE_POLICY', 'LAST', 'LABELS', 'kind', 'example'],
    ['TS.MADD', ...ids.flatMap((i) => [key, i + 1, i / 4])],
  ],
  vectors: (key, ids) => ids.map((i) => ['VADD', key, 'VALUES', 3, Math.sin(i), Math.cos(i), i % 7, `m${i}`]),
  suggestions: (key, ids) => ids.map((i) => ['FT.SUGADD', key, `m${i}`, i + 1]),
};

/**
 * Returns the commands that make a value, such as `hash`, under `key`. With a 2 behind its name, the value has half of
 * those elements, and as many others. `new` is no value.
 */
export function commandsToMake(value: string, key: string, size: Size): Word[][] {
  const first = value.endsWith('2') ? size.elements / 2 : 0;
  const ids = Array.from({ length: size.elements }, (_, i) => first + i);
  return value.startsWith('new') ? [] : makers[value.replace(/2$/, '')]!(key, ids, size);
}

export function documentOf({ elements }: Size): string {
  const list = Array.from({ length: elements }, (_, i) => i);
  const named = Object.fromEntries(list.map((i) => [`m${i}`, `value${i}`]));
  return JSON.stringify({ name: 'example', active: true, count: 1, list, members: named });
}

export function randomBytes(length: number, seed = 0): Buffer {
  return createHash('shake128', { outputLength: length }).update(String(seed)).digest();
}
