/** Values of every form that compaction covers, and ways to leave their memory sparse. */
import { Random } from '../../../src/base/random.ts';
import { Sha1Digest } from '../../../src/base/sha1-digest.ts';
import { addValue } from '../../../src/commands/server/debug/value-digest.ts';
import type { CommandBench, DatasetEntry } from '../commands/command-bench.ts';

/** Returns the command lines that add element `i` to a key. */
export type Form = (key: string, i: number) => string[];

const text = (i: number, length: number): string => `${i}-`.padEnd(length, 'abcdefg'[i % 7]);

export const forms = {
  'short strings': (key, i) => [`SET ${key}:${i} ${text(i, 100)} EX 1000`],
  'long strings': (key, i) => (i % 50 > 0 ? [] : [`SETRANGE ${key}:${i} ${i % 100 === 0 ? 5000 : 40_000} ${i}`]),
  'small collections': (key, i) => [[`HSET ${key}:${i} f ${i}`, `SADD ${key}:${i} ${i}`, `ZADD ${key}:${i} 1 ${i}`, `RPUSH ${key}:${i} ${i}`][i % 4]!],
  'lists': (key, i) => [`RPUSH ${key} ${text(i, 100)}`],
  'hashes': (key, i) => [`HSET ${key} f${i} ${text(i, i % 20 === 0 ? 2500 : 80)}`],
  'hashes with fields that expire': (key, i) => [`HSETEX ${key} EX ${1000 + (i % 3)} FIELDS 1 f${i} ${text(i, 80)}`],
  'sets': (key, i) => [`SADD ${key} ${text(i, 80)}`],
  'sorted sets': (key, i) => [`ZADD ${key} ${i % 50} ${text(i, 80)}`],
  'streams': (key, i) => [
    ...(i === 0 ? [`XGROUP CREATE ${key} g 0 MKSTREAM`] : []),
    `XADD ${key} ${1 + (i >> 3)}-${i} f ${text(i, 80)}`,
    `XREADGROUP GROUP g c${i % 2} CLAIM 1000 STREAMS ${key} >`,
  ],
  'JSON documents': (key, i) => [
    ...(i % 15 === 0 ? [`JSON.SET ${key}:${i} $ '{"list":[1.5,true],"long":"${text(i, 1200)}"}'`] : []),
    `JSON.SET ${key}:${i - (i % 15)} $.f${i} '"${text(i, i % 20)}"'`,
    `JSON.ARRAPPEND ${key}:${i - (i % 15)} $.list '{"a":"${text(i, 100)}"}'`,
  ],
  'time series': (key, i) => [
    `TS.ADD ${key} ${i} ${Math.sin(i)} CHUNK_SIZE 48`,
    ...(i % 10 === 0 ? [`TS.CREATE ${key}:${i}`, `TS.CREATERULE ${key} ${key}:${i} AGGREGATION sum 100`] : []),
  ],
  'vector sets': (key, i) => [
    `VADD ${key} REDUCE 2 VALUES 3 ${Math.sin(i)} ${Math.cos(3 * i)} 1 e${i} EF 10 SETATTR '{"n":${i}}' M 4`,
  ],
} satisfies Record<string, Form>;

export function contentOf(bench: CommandBench): DatasetEntry[] {
  return bench.dataset((keyspace, entry) => addValue(new Sha1Digest(), keyspace, entry).hex());
}

export function mustRun(bench: CommandBench, lines: readonly string[]): void {
  for (const line of lines) {
    const reply = bench.run(line);
    if (reply.startsWith('-')) throw new Error(`${line}: ${reply}`);
  }
  bench.takeEffects();
}

/** Stores strings, and deletes each with the chance `deletedShare`. */
export function thinOut(bench: CommandBench, count: number, valueBytes: number, deletedShare: number): void {
  const random = new Random(valueBytes);
  const keys = Array.from({ length: count }, (_, i) => `${valueBytes}:${i}`);
  mustRun(bench, keys.map((key) => `SETRANGE ${key} ${valueBytes - key.length} ${key}`));
  mustRun(bench, keys.filter(() => random.float() < deletedShare).map((key) => `DEL ${key}`));
}
