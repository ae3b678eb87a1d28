/**
 * What small values take, in used_memory. A user's data that fits `maxmemory` has to fit after an upgrade too: a size
 * that grows needs a step in docs/upgrade-steps.md.
 */
import { expect, test } from 'vitest';
import { CommandBench } from '../commands/command-bench.ts';

/** Each command with the mean of its bytes, over keys of 8 to 15 bytes. */
const sizes = {
  'SET @ 12345': 32,
  'SET @ a-value-of-20-bytes.': 47,
  'SET @ a-value-of-20-bytes. EX 100': 55,
  'HSET @ name value': 55,
  'HSETEX @ EX 100 FIELDS 1 name value': 63,
  'RPUSH @ one two': 55,
  'SADD @ 1 2': 47,
  'SADD @ one two': 55,
  'ZADD @ 1 one 2 two': 55,
  'XADD @ 1-1 name value': 351,
  'PFADD @ one two': 51,
  'JSON.SET @ $ [1,true]': 63,
  'TS.ADD @ 1 1': 238,
  'BF.RESERVE @ 0.01 100 EXPANSION 2': 295,
  'CF.RESERVE @ 100 BUCKETSIZE 2 MAXITERATIONS 20 EXPANSION 1': 231,
  'CMS.INITBYDIM @ 10 2': 167,
  'TOPK.RESERVE @ 3': 647,
  'TDIGEST.CREATE @': 127,
  'VADD @ VALUES 2 1 0 one': 327,
  'ARSET @ 0 one': 71,
  'FT.SUGADD @ one 1': 135,
};

test('small values of each type keep their sizes', () => {
  const bench = new CommandBench();
  const keys = Array.from({ length: 8 }, (_, i) => 'k'.repeat(8 + i));
  const meanBytes = (command: string): number => {
    bench.run('FLUSHALL');
    for (const key of keys) expect(bench.run(command.replace('@', key))).not.toMatch(/^-/);
    return keys.reduce((sum, key) => sum + Number(bench.run(['MEMORY', 'USAGE', key]).slice(1)), 0) / keys.length;
  };
  expect(Object.fromEntries(Object.keys(sizes).map((command) => [command, meanBytes(command)]))).toEqual(sizes);
});
