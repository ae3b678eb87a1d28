/** DUMP sends a large value in parts. */
import { expect, test } from 'vitest';
import { keySlot } from '../../../../src/base/crc16.ts';
import { dumpValue } from '../../../../src/persistence/rdb/value-codec.ts';
import { CommandBench } from '../command-bench.ts';

const key = Buffer.from('k');
const element = (i: number): string => String(i).padEnd(i % 3 === 0 ? 100_000 : 30_000, 'x');

test.each<[string, (i: number) => string[]]>([
  ['string', (i) => ['APPEND', 'k', element(i)]],
  ['list', (i) => ['RPUSH', 'k', element(i), String(i)]],
  ['set', (i) => ['SADD', 'k', element(i), String(i)]],
  ['hash', (i) => ['HSETEX', 'k', 'EX', '100', 'FIELDS', '1', String(i), element(i)]],
  ['sorted set', (i) => ['ZADD', 'k', String(i), element(i)]],
  ['stream', (i) => ['XADD', 'k', '*', 'f', element(i)]],
])('the parts of a %s are its payload', (_, commandOf) => {
  const bench = new CommandBench();
  for (let i = 0; i < 100; i++) bench.run(commandOf(i));
  const keyspace = bench.keyspaces[0]!;
  const payload = dumpValue(keyspace, keyspace.find(0, keySlot(key, 0, 1), key, 0, 1)).toString('latin1');
  expect(payload.length).toBeGreaterThan(5_000_000);
  expect(bench.run('DUMP k') === `$${payload.length}\r\n${payload}\r\n`).toBe(true);
});
