/** Sketches of extreme shapes: a command that would hold its shard for long is refused, and what has been executed once is replayed. */
import { expect, test } from 'vitest';
import { tooCostly } from '../../../src/families/sketches/errors.ts';
import { isLong, longOnly } from '../../support/long-run.ts';
import { items, SketchBench } from './sketch-bench.ts';

const refusal = `-${tooCostly}\r\n`;
const longItem = 'x'.repeat(100_000);
const repeated = (key: string, count: number): string[] => Array.from({ length: count }, () => key);

test.each<[string, string[]]>([
  ['CMS.INITBYDIM k 1 65536', ['CMS.QUERY', 'k', longItem]],
  ['CMS.INITBYDIM k 1 65536', ['CMS.INCRBY', 'k', ...items(1000).flatMap((item) => [item, '1'])]],
  ['CMS.INITBYDIM k 100000 1', ['CMS.MERGE', 'k', '1000', ...repeated('k', 1000)]],
  ['TOPK.RESERVE k 1 1 65536 0.9', ['TOPK.COUNT', 'k', longItem]],
  ...longOnly<[string, string[]]>(['TOPK.RESERVE k 100000', ['TOPK.QUERY', 'k', ...items(1000)]]),
])('after %s a costly command is refused as a whole', (creation, command) => {
  const bench = new SketchBench();
  bench.run(creation);
  const before = bench.digest('k');
  expect(bench.run(command)).toBe(refusal);
  expect(bench.digest('k')).toBe(before);
});

test('a merge of count-min sketches may read more counters than it has steps, if it reads each once', () => {
  const bench = new SketchBench();
  const keys = items(18);
  for (const key of keys) bench.run(`CMS.INITBYDIM ${key} 1000000 1`);
  expect(bench.run(['CMS.MERGE', keys[0]!, '18', ...keys])).toBe('+OK\r\n');
});

test.runIf(isLong)('a costly merge of t-digests is refused as a whole', () => {
  const bench = new SketchBench();
  bench.run('TDIGEST.CREATE k COMPRESSION 1000000');
  bench.run(['TDIGEST.ADD', 'k', ...items(10_000, '')]);
  const before = bench.digest('k');
  expect(bench.run(['TDIGEST.MERGE', 'k', '1000', ...repeated('k', 1000)])).toBe(refusal);
  expect(bench.digest('k')).toBe(before);
  expect(bench.run('TDIGEST.MERGE k 3 k k k')).toBe('+OK\r\n');
});

test('a top-k sketch counts the items before the one that could wear its counts down for long', () => {
  const bench = new SketchBench();
  bench.run('TOPK.RESERVE k 1 1 5000 1');
  bench.effects();
  expect(bench.run('TOPK.INCRBY k a 5 b 100000 c 1')).toBe(`*2\r\n$-1\r\n${refusal}`);
  expect(bench.effects()).toEqual(['TOPK.INCRBY k a 5']);
  expect(bench.run('TOPK.RESERVE more 1000001')).toBe('-ERR Insufficient memory to create topk data structure\r\n');
});

test.each([
  ['CF.RESERVE k 510 BUCKETSIZE 255 MAXITERATIONS 65535 EXPANSION 0', ['CF.INSERT', 'k', 'ITEMS'], 1000],
  ['BF.RESERVE k 1e-200 1 EXPANSION 1', ['BF.MADD', 'k'], 5000],
])('after %s the items end with an error once they have taken too many steps', (creation, command, count) => {
  const bench = new SketchBench();
  bench.run(creation);
  const reply = bench.run([...command, ...items(count)]);
  expect(reply.indexOf(refusal)).toBe(reply.length - refusal.length);
  expect(Number.parseInt(reply.slice(1))).toBeLessThan(count);
});

test('what a log holds is executed whatever it takes', () => {
  const bench = new SketchBench();
  bench.run('TOPK.RESERVE k 1 1 5000 1');
  bench.nowMs = 0;
  expect(bench.run('TOPK.INCRBY k b 100000')).toBe('*1\r\n$-1\r\n');
  expect(bench.run('TOPK.RESERVE more 1000001')).toBe('+OK\r\n');
});
