/**
 * Commands of time series with words in wrong places, and damaged payloads. What is rejected changes nothing. Whatever comes about is made
 * again by its effects when each key is replayed alone, and survives DUMP and RESTORE. No memory is lost.
 */
import assert from 'node:assert/strict';
import type { Random } from '../../src/base/random.ts';
import { aggregators } from '../../src/families/time-series/family.ts';
import { SeriesBench } from '../families/time-series/series-bench.ts';
import type { FuzzTarget } from './fuzz-target.ts';

const keys = ['a', 'b', 'c', 'd', 'e'];
const settings = 'RETENTION time|CHUNK_SIZE 48|ENCODING UNCOMPRESSED|DUPLICATE_POLICY policy|IGNORE time value|LABELS label label';
const ranges = 'LATEST|FILTER_BY_TS time time|FILTER_BY_VALUE value value|COUNT time|ALIGN time|AGGREGATION aggregator,aggregator time EMPTY|AGGREGATION aggregator time';
/** Each is the words that a command needs, and options of which it gets some. */
const forms = [
  ['TS.CREATE key', settings], ['TS.ALTER key', settings], ['TS.ADD key time value', `${settings}|ON_DUPLICATE policy`], ['TS.ADD key time value'],
  ['TS.MADD key time value key time value key time value'], ['TS.INCRBY key value TIMESTAMP time', settings], ['TS.DECRBY key value TIMESTAMP time'],
  ['TS.DEL key time time'], ['TS.CREATERULE key key AGGREGATION aggregator time', 'time'], ['TS.CREATERULE key key AGGREGATION aggregator 20'],
  ['TS.DELETERULE key key'], ['TS.GET key', 'LATEST'], ['TS.INFO key', 'DEBUG'], ['TS.RANGE key time +', ranges], ['TS.REVRANGE key - time', ranges],
  ['TS.MRANGE - + COUNT 50', ranges, 'FILTER filter filter GROUPBY label REDUCE aggregator'], ['TS.MREVRANGE time + COUNT 50', `${ranges}|WITHLABELS`, 'FILTER filter'],
  ['TS.MGET', 'LATEST|SELECTED_LABELS label', 'FILTER filter'], ['TS.QUERYINDEX filter filter'], ['RENAME key key'], ['COPY key key REPLACE'], ['DEL key'],
];
const oddWords = [
  '', '-', '+', '*', '-1', '0', 'nan', 'inf', '1e308', '-1e308', '9007199254740991', '9007199254740992', '9223372036854775807', 'LABELS', 'COUNT', 'FILTER',
  'EMPTY', 'AGGREGATION', 'BUCKETTIMESTAMP', 'TIMESTAMP', 'GROUPBY', '=', 'x=(', 'x!=(,)', '\xff\0',
];

let benches: [SeriesBench, SeriesBench] | undefined;
const counts = { accepted: 0, rejected: 0, payloads: 0 };

export const timeSeriesTarget: FuzzTarget = {
  name: 'time-series',
  run(random) {
    const [bench, replayed] = (benches ??= [new SeriesBench(), new SeriesBench({ shards: 2 })]);
    for (let left = 80; left > 0; left--) execute(bench, commandOf(random));
    const key = pick(random, keys);
    const payload = bench.runBytes(['DUMP', key]);
    if (payload.length > 20) restoreDamaged(bench, random, key, payload.subarray(payload.indexOf('\n') + 1, -2));
    // The AOF of each shard is replayed at its own pace.
    const effects = bench.takeEffects().filter(({ words }) => words.length > 1);
    replayed.replay(effects.toSorted((a, b) => Buffer.compare(a.words[1]!, b.words[1]!)));
    assert.deepEqual(replayed.digests(keys), bench.digests(keys), 'the effects make the same data');
    bench.checkAndFlush();
    replayed.checkAndFlush();
  },
  summary: () => `${counts.accepted} commands accepted, ${counts.rejected} rejected, ${counts.payloads} damaged payloads accepted`,
};

function execute(bench: SeriesBench, words: readonly (string | Buffer)[]): boolean {
  const [before, effectCount] = [bench.digests(keys), bench.effectCount];
  const isRejected = bench.run(words).startsWith('-');
  counts[isRejected ? 'rejected' : 'accepted']++;
  if (isRejected) assert.deepEqual([bench.digests(keys), bench.effectCount], [before, effectCount], `${words.join(' ')} changes nothing`);
  return !isRejected;
}

function restoreDamaged(bench: SeriesBench, random: Random, key: string, payload: Buffer): void {
  const before = bench.digests([key]);
  assert.equal(bench.run(['RESTORE', key, '0', payload, 'REPLACE']), '+OK\r\n');
  assert.deepEqual(bench.digests([key]), before, 'a payload has the whole series');
  for (let left = 8; left > 0; left--) {
    // A checksum of zeros is not checked.
    const damaged = Buffer.from(payload).fill(0, payload.length - 8);
    damaged[10 + random.below(damaged.length - 20)] = pick(random, [0, 1, 2, 0x3f, 0x7f, 0x80, 0x81, 0xff, random.below(256)]);
    if (!execute(bench, ['RESTORE', key, '0', damaged, 'REPLACE'])) continue;
    counts.payloads++;
    for (const line of ['TS.RANGE key - + LATEST', 'TS.ADD key 150 1', 'TS.INCRBY key 1', 'TS.DEL key 20 90', 'TS.INFO key DEBUG', 'DUMP key']) {
      execute(bench, line.replace('key', key).split(' '));
    }
  }
}

function commandOf(random: Random): string[] {
  const [head, options = '', tail = ''] = pick(random, forms);
  const line = [head, ...options.split('|').filter(() => random.below(4) === 0), tail].join(' ');
  const fillers: Record<string, () => unknown> = {
    key: () => pick(random, keys), time: () => random.below(200), value: () => pick(random, [1, 2.5, -7.25, 'nan', 1e308, random.below(1000) / 7]),
    policy: () => pick(random, ['BLOCK', 'LAST', 'FIRST', 'MIN', 'MAX', 'SUM']), label: () => pick(random, ['x', 'y']), aggregator: () => pick(random, aggregators),
    filter: () => pick(random, ['x=x', 'x=(x,y)', 'y=x', 'x!=y', 'y=', 'x!=']),
  };
  const words = line.replaceAll(/\b[a-z]+\b/g, (name) => String(fillers[name]!())).trim().split(/ +/);
  if (random.below(5) > 0 || !head!.startsWith('TS.') || words.length < 3) return words;
  const at = 2 + random.below(words.length - 2);
  return pick(random, [words.with(at, pick(random, oddWords)), words.toSpliced(at, 1), words.slice(0, at)]);
}

function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)]!;
}
