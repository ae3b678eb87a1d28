/** Indexes give memory back when most of their documents are deleted, and answer as before. */
import { expect, test } from 'vitest';
import { Clock } from '../../../src/base/clock.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { parseCreate } from '../../../src/families/search/definitions/parse.ts';
import { planSearch } from '../../../src/families/search/query/search-plan.ts';
import type { HitPage } from '../../../src/families/search/query-tree.ts';
import type { IndexFigures } from '../../../src/families/search/questions.ts';
import { Scheduler } from '../../../src/families/search/shard/scheduler.ts';
import { KeyMover } from '../../../src/keyspace/key-mover.ts';
import { BlockMover } from '../../../src/memory/block-mover.ts';
import { sized } from '../../support/long-run.ts';
import { CommandBench } from '../../unit/commands/command-bench.ts';
import { piecesOf } from '../../unit/shard/steps.ts';

const field = (name: string, algorithm: string, dimension: number): string =>
  `${name} VECTOR ${algorithm} TYPE FLOAT32 DIM ${dimension} DISTANCE_METRIC COSINE`;
const graph = 'HNSW 10 M 4 EF_CONSTRUCTION 8';
const vectorFields = [field('flat', 'FLAT 6', 8), field('short', graph, 8), field('long', graph, 128)];
const schema = `PREFIX 1 d SCHEMA text TEXT tag TAG n NUMERIC place GEO ${vectorFields.join(' ')}`;
const definitionOf = (name: string) => parseCreate(`${name} ${schema}`.split(' '));
const vectorOf = (i: number, length: number): Buffer =>
  Buffer.from(Float32Array.from({ length }, (_, at) => Math.sin((i + 1) * (at + 1))).buffer);

class Rig {
  readonly bench = new CommandBench({ shards: 1, maxBytes: 2 ** 28 });
  readonly keyspace = this.bench.keyspaces[0]!;
  readonly scheduler: Scheduler;
  readonly #definition = definitionOf('i');
  #writeCount = 0;

  constructor() {
    const { control, stats } = this.bench;
    const clock = Object.assign(new Clock(), { now: () => this.bench.nowMs });
    control.settings[Setting.defragThresholdLower] = 10;
    control.settings[Setting.defragPercentMax] = 100;
    control.definitions.replace([this.#definition]);
    this.scheduler = new Scheduler({ keyspace: this.keyspace, control, stats, clock });
    this.settle();
  }

  write(name: string, key: string, ...rest: (string | Buffer)[]): void {
    const bytes = Buffer.from(key);
    this.bench.run([name, key, ...rest]);
    this.bench.takeEffects();
    this.keyspace.changedKeys.add(keySlot(bytes, 0, bytes.length), bytes, 0, bytes.length, ++this.#writeCount);
  }

  add(i: number): void {
    const text = `all own${i} some${i % 97} own${i} next${i >> 4} last${i} ${'all '.repeat(40)}`;
    const vectors = ['flat', vectorOf(i, 8), 'short', vectorOf(i, 8), 'long', vectorOf(i, 128)];
    this.write('HSET', `d${i}`, 'text', text, 'tag', `t${i}`, 'n', `${i}`, 'place', `${i % 90},1`, ...vectors);
    if (i % 3 === 0) this.write('EXPIRE', `d${i}`, '1000');
  }

  settle(): void {
    while (this.scheduler.step(piecesOf(50)));
  }

  /** Does what the shard's compaction does. */
  passOverKeys(): void {
    const keys = new KeyMover(this.keyspace, new BlockMover(this.keyspace.arena));
    while (keys.step());
    this.bench.stats.add(Counter.defragSinceMs, 1);
  }

  ask<Value>(question: object): Value {
    const answers: unknown[] = [];
    this.scheduler.ask({ id: 1, search: 1, timeoutMs: Infinity, ...question }, (answer) => answers.push(answer));
    while (answers.length === 0) this.scheduler.step(piecesOf(4));
    return (answers[0] as { value: Value }).value;
  }

  search(query: string, ...words: string[]): [total: number, ...keys: string[]] {
    const { request } = planSearch(this.#definition, [query, ...words, 'NOCONTENT', 'DIALECT', '2']);
    const { total, hits } = this.ask<HitPage>({ kind: 'search', request });
    return [total, ...hits.map(({ key }) => key)];
  }

  /** Returns the replies to searches of all kinds that are about one document. */
  answersAbout(i: number): unknown[] {
    const phrases = [`"all own${i} some${i % 97} own${i} next${i >> 4} last${i} all"`, `"last${i} own${i}"`];
    const queries = [...phrases, `own${i}*`, `some${i % 97}`, `@tag:{t${i}}`, `@n:[${i} +inf]`, '*'];
    const nearest = Object.entries({ flat: 8, short: 8, long: 128 }).map(([name, length]) =>
      this.search(`*=>[KNN 3 @${name} $v]`, 'PARAMS', '2', 'v', vectorOf(i, length).toString('latin1')),
    );
    return [...[...queries, `@place:[${i % 90} 1 1 km]`].map((query) => this.search(query)), ...nearest];
  }
}

test('an index shrinks after nine in ten documents are deleted, and goes on working', () => {
  const [rig, random] = [new Rig(), new Random(1)];
  const { arena } = rig.keyspace;
  const all = Array.from({ length: sized(3000, 20_000) }, (_, i) => i);
  const kept = new Set(all.filter(() => random.below(10) === 0));
  for (const i of all) rig.add(i);
  rig.settle();
  for (const i of all) if (!kept.has(i)) rig.write('DEL', `d${i}`);
  rig.settle();
  const asked = [...kept].filter((_, at) => at % 10 === 0);
  const before = asked.map((i) => rig.answersAbout(i));
  expect(before[0]!.slice(0, 2)).toEqual([[1, `d${asked[0]}`], [0]]);

  rig.passOverKeys();
  const { fragmentedBytes } = arena;
  expect(fragmentedBytes).toBeGreaterThan(2 * arena.usedBytes);
  // Searches come between the pieces of the walk.
  expect(asked.map((i) => rig.answersAbout(i))).toEqual(before);
  rig.settle();
  expect(arena.fragmentedBytes).toBeLessThan(fragmentedBytes / 8);
  expect(asked.map((i) => rig.answersAbout(i))).toEqual(before);

  rig.bench.nowMs += 1_000_001;
  expect(rig.search('*')[0]).toBe([...kept].filter((i) => i % 3 !== 0).length);
  for (const i of kept) rig.write('DEL', `d${i}`);
  rig.settle();
  const figures = rig.ask<IndexFigures>({ kind: 'figures', index: 'i' });
  expect(figures).toMatchObject({ documentCount: 0, termCount: 0, recordCount: 0, vectorBytes: 0 });
  rig.bench.control.definitions.replace([]);
  rig.settle();
  rig.bench.checkAndFlush();
});

test('an empty index takes no buffer, and little of the arena', () => {
  const rig = new Rig();
  const bytes = (): number => process.memoryUsage().arrayBuffers + rig.keyspace.arena.usedBytes;
  const before = bytes();
  rig.bench.control.definitions.replace(Array.from({ length: 200 }, (_, i) => definitionOf(`i${i}`)));
  rig.settle();
  expect((bytes() - before) / 200).toBeLessThan(5000);
});
