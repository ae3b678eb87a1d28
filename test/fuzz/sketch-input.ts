/**
 * Damaged payloads of all five sketches, and damaged chunks of both filters. What is refused changes nothing. What is accepted answers
 * every command, can be saved and loaded, and is made again by its effects. No memory is lost either way.
 */
import assert from 'node:assert/strict';
import type { Random } from '../../src/base/random.ts';
import { Setting } from '../../src/channel/control.ts';
import { type Item, itemsOf, payloadOf } from '../families/sketches/payloads.ts';
import { items, SketchBench } from '../families/sketches/sketch-bench.ts';
import type { FuzzTarget } from './fuzz-target.ts';

const some = items(40).join(' ');
const numbers = items(90, '').join(' ');
const kinds = [
  { filter: 'BF', make: ['BF.RESERVE k 0.1 8', `BF.MADD k ${some}`], use: [`BF.MADD k ${numbers}`, 'BF.EXISTS k a', 'BF.INFO k', 'BF.DEBUG k', 'BF.SCANDUMP k 0'] },
  {
    filter: 'CF', make: ['CF.RESERVE k 8 EXPANSION 2', `CF.INSERT k ITEMS ${some}`],
    use: [`CF.INSERT k ITEMS ${numbers}`, 'CF.COUNT k 1', 'CF.DEL k item1', 'CF.COMPACT k', 'CF.INFO k', 'CF.SCANDUMP k 0'],
  },
  { make: ['CMS.INITBYDIM k 5 3', 'CMS.INCRBY k a 7'], use: ['CMS.INCRBY k a 9 b 4294967295', 'CMS.QUERY k a', 'CMS.MERGE k 2 k k', 'CMS.INFO k'] },
  { make: ['TOPK.RESERVE k 4 3 2 0.9', `TOPK.ADD k ${some}`], use: [`TOPK.ADD k ${numbers}`, 'TOPK.INCRBY k a 1000', 'TOPK.COUNT k a', 'TOPK.LIST k WITHCOUNT'] },
  {
    make: ['TDIGEST.CREATE k COMPRESSION 10', `TDIGEST.ADD k ${numbers}`],
    use: [
      'TDIGEST.QUANTILE k 0 0.3 1', 'TDIGEST.RANK k -1 0 7 88.5', 'TDIGEST.REVRANK k 0 1e308', 'TDIGEST.CDF k 5', 'TDIGEST.BYRANK k 3',
      'TDIGEST.TRIMMED_MEAN k 0.1 0.9', `TDIGEST.ADD k ${numbers}`, 'TDIGEST.MERGE k 1 k', 'TDIGEST.INFO k',
    ],
  },
];
const integers = [0n, 1n, 2n, 3n, 63n, 64n, 255n, 256n, 65_535n, 2n ** 31n, 2n ** 32n, 2n ** 40n, 2n ** 52n - 1n, 2n ** 53n - 1n, 2n ** 63n, 2n ** 64n - 1n];
const doubles = [0, -0, 1, -1, 0.5, 5e-324, 2 ** 53, 1e308, -1e308, Infinity, -Infinity, Number.NaN];

let benches: [SketchBench, SketchBench] | undefined;
const counts = { accepted: 0, refused: 0 };

export const sketchInputTarget: FuzzTarget = {
  name: 'sketch-input',
  run(random) {
    const [bench, replica] = (benches ??= [new SketchBench(), new SketchBench()]);
    bench.control.settings[Setting.maxmemory] = 2 ** 22;
    const { filter, make, use } = pick(random, kinds);
    for (const line of make) bench.run(line);
    const commands = filter !== undefined && random.below(2) === 0 ? damagedChunks(random, bench, filter) : [['RESTORE', 'k', '0', damagedPayload(random, bench.dump('k'))]];
    bench.run('DEL k');
    for (const command of commands) tryCommand(bench, command);
    if (bench.read('EXISTS k') === 1) {
      for (const line of use) bench.run(line);
      assert.equal(bench.run(['RESTORE', 'again', '0', bench.dump('k')]), '+OK\r\n');
    }
    replica.replay(bench.takeEffects());
    assert.equal(replica.digest('k'), bench.digest('k'));
    bench.checkAndFlush();
    replica.checkAndFlush();
  },
  summary: () => `${counts.accepted} accepted, ${counts.refused} refused`,
};

function tryCommand(bench: SketchBench, command: readonly (string | Buffer)[]): void {
  const state = (): unknown[] => [bench.digest('k'), bench.effectCount, bench.keyspaces[0]!.arena.usedBytes];
  const before = state();
  const isRefused = bench.run(command).startsWith('-');
  if (isRefused) assert.deepEqual(state(), before);
  counts[isRefused ? 'refused' : 'accepted']++;
}

function damagedChunks(random: Random, bench: SketchBench, filter: string): (string | Buffer)[][] {
  return bench.chunks(filter, 'k').map(([cursor, chunk]) => [
    `${filter}.LOADCHUNK`, 'k', random.below(8) === 0 ? String(BigInt(cursor) + pick(random, integers) - 2n) : cursor, damagedBytes(random, chunk),
  ]);
}

function damagedPayload(random: Random, payload: Buffer): Buffer {
  const { id, items: all } = itemsOf(payload);
  if (random.below(4) === 0) return Buffer.concat([damagedBytes(random, payload.subarray(0, -10)), payloadOf(id, []).subarray(-10)]);
  for (let left = 1 + random.below(2); left > 0; left--) {
    const at = random.below(all.length);
    all[at] = damagedItem(random, all[at]!);
  }
  return payloadOf(random.below(8) === 0 ? id - BigInt(random.below(5)) : id, all);
}

function damagedItem(random: Random, item: Item): Item {
  if (typeof item === 'bigint') return pick(random, integers);
  return typeof item === 'number' ? pick(random, doubles) : damagedBytes(random, item);
}

function damagedBytes(random: Random, bytes: Buffer): Buffer {
  const how = random.below(8);
  if (how === 0) return bytes.subarray(0, random.below(bytes.length));
  if (how === 1) return Buffer.concat([bytes, Buffer.alloc(1 + random.below(60))]);
  const copy = Buffer.from(bytes);
  copy[random.below(copy.length)] = pick(random, [0, 1, 255, random.below(256)]);
  return copy;
}

function pick<T>(random: Random, choices: readonly T[]): T {
  return choices[random.below(choices.length)]!;
}
