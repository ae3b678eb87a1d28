/** Keys change between the moment at which a search finds them and that at which it reads them. Hits, order and values still fit together. A question waits only for what it needs. */
import { expect, test } from 'vitest';
import type { Clock } from '../../../src/base/clock.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { Setting, SlotMark } from '../../../src/channel/control.ts';
import { planAggregation } from '../../../src/families/search/aggregate/aggregate-plan.ts';
import { parseCreate } from '../../../src/families/search/definitions/parse.ts';
import { planSearch } from '../../../src/families/search/query/search-plan.ts';
import type { Hit, HitPage, SearchRequest, Statistics } from '../../../src/families/search/query-tree.ts';
import type { Answer, IndexFigures } from '../../../src/families/search/questions.ts';
import { Scheduler } from '../../../src/families/search/shard/scheduler.ts';
import { roundsOf } from '../../support/long-run.ts';
import { seed } from '../../unit/base/seed.ts';
import { CommandBench } from '../../unit/commands/command-bench.ts';
import { piecesOf } from '../../unit/shard/steps.ts';

const definition = parseCreate('i PREFIX 1 d SCHEMA owner TAG rank NUMERIC name TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2'.split(' '));
const vector = (x: number): Buffer => Buffer.from(Float32Array.of(x).buffer);
const searching = (...words: string[]): SearchRequest => planSearch(definition, [...words, 'DIALECT', '2']).request;
const fieldOf = ({ content }: Hit, name: string): string => content![content!.indexOf(name) + 1]!;

/** One shard with its index. Its clock runs so fast that a step does one piece of a search. */
class Rig {
  readonly bench = new CommandBench({ shards: 1 });
  readonly keyspace = this.bench.keyspaces[0]!;
  readonly scheduler: Scheduler;
  #writeCount = 0;

  constructor(count: number, definitions = [definition]) {
    let uptimeMs = 0;
    const clock = { now: () => this.bench.nowMs, uptimeMs: () => uptimeMs += 0.5 } as unknown as Clock;
    this.bench.control.definitions.replace(definitions);
    this.scheduler = new Scheduler({ keyspace: this.keyspace, control: this.bench.control, clock });
    this.scheduler.step(piecesOf(4));
    for (let i = 0; i < count; i++) this.write('HSET', `d${i}`, 'owner', 'ann', 'rank', `${i}`, 'name', `red n${1000 + i}`, 'v', vector(i));
    this.settle();
  }

  write(name: string, key: string, ...rest: (string | Buffer)[]): void {
    this.bench.run([name, key, ...rest]);
    this.keyspace.changedKeys.add(keySlot(Buffer.from(key), 0, key.length), Buffer.from(key), 0, key.length, ++this.#writeCount);
  }

  settle(): void {
    while (this.scheduler.step(piecesOf(4)));
  }

  /** Calls `between` after each step until the answer comes. */
  ask(question: object, between: (step: number) => void = () => undefined): Answer {
    const answers: Answer[] = [];
    this.scheduler.ask({ id: 1, search: 1, timeoutMs: Infinity, ...question }, (given) => answers.push(given as Answer));
    for (let step = 0; answers.length === 0; step++) {
      this.scheduler.step(piecesOf(4));
      between(step);
    }
    return answers[0]!;
  }

  figuresOf(index: string, waitMs = Infinity): IndexFigures {
    return (this.ask({ kind: 'figures', index, waitMs }) as { value: IndexFigures }).value;
  }

  search(request: SearchRequest, between?: (step: number) => void, statistics?: Statistics): { total: number; hits: Hit[] } {
    const pages = [(this.ask({ kind: 'search', request, statistics }, between) as { value: HitPage }).value];
    while (!pages.at(-1)!.isLast) pages.push((this.ask({ kind: 'page' }, (step) => between?.(step + 1)) as { value: HitPage }).value);
    return { total: pages.at(-1)!.total, hits: pages.flatMap(({ hits }) => hits) };
  }

  /** Searches, and makes changes once the index is being read. */
  searchBeside(request: SearchRequest, ...writes: [string, string, ...(string | Buffer)[]][]): { total: number; keys: string[]; hits: Hit[] } {
    const { total, hits } = this.search(request, (step) => { if (step === 0) for (const words of writes) this.write(...words); });
    return { total, keys: hits.map(({ key }) => key), hits };
  }
}

test('a key that no longer matches gives way to the next, one that still does stays, and one with another rank moves', () => {
  const { total, keys, hits } = new Rig(20).searchBeside(searching('@owner:{ann}', 'SORTBY', 'rank', 'LIMIT', '0', '5'),
    ['HSET', 'd0', 'owner', 'bob'], ['DEL', 'd1'], ['HSET', 'd2', 'note', 'new'], ['HSET', 'd3', 'rank', '5.5'], ['HSET', 'd4', 'rank', '-1'], ['HSET', 'd6', 'rank', '99']);
  expect([total, keys]).toEqual([18, ['d4', 'd2', 'd5', 'd3', 'd7']]);
  expect([hits.map(({ sortKey }) => sortKey), fieldOf(hits[1]!, 'note')]).toEqual([[-1, 2, 5, 5.5, 7], 'new']);
});

test('the last key of a migrated slot stays hidden from a search that began before its deletion', () => {
  const rig = new Rig(3);
  const { slotMarks, settings } = rig.bench.control;
  slotMarks[keySlot(Buffer.from('d0'), 0, 2)] = SlotMark.hidden;
  settings[Setting.hasHiddenSlots] = 1;
  const { total } = rig.search(searching('red|n100*', 'LIMIT', '0', '0'), (step) => {
    if (step > 0) return;
    rig.write('DEL', 'd0');
    settings[Setting.hasHiddenSlots] = 0;
  });
  expect(total).toBe(2);
});

test('a change of another field leaves the score, and a change of the text gives that of the new one', () => {
  const rig = new Rig(3);
  const [{ score }] = rig.search(searching('red')).hits as [Hit];
  const { keys, hits } = rig.searchBeside(searching('red'), ['HSET', 'd0', 'rank', '7'], ['HSET', 'd2', 'name', 'red red']);
  expect([keys, hits[1]!.score, hits[0]!.score > score]).toEqual([['d2', 'd0', 'd1'], score, true]);
});

test('KNN gives the distance of the vector that it returns, and none that has moved away', () => {
  const request = searching('@owner:{ann}=>[KNN 4 @v $v AS d]', 'PARAMS', '2', 'v', vector(0).toString('latin1'), 'SORTBY', 'd');
  const { hits } = new Rig(20).searchBeside(request, ['HSET', 'd0', 'v', vector(2.5)], ['HSET', 'd1', 'v', vector(50)], ['HSET', 'd3', 'note', 'new']);
  expect(hits.map(({ key, distances }) => [key, distances!['d']])).toEqual([['d2', 4], ['d0', 6.25], ['d3', 9]]);
});

test('a negated pattern excludes terms that are newer than the statistics', () => {
  const rig = new Rig(3);
  const request = searching('-@owner:{bo*}');
  const { value: statistics } = rig.ask({ kind: 'survey', request }) as { value: Statistics };
  rig.write('HSET', 'd0', 'owner', 'bob');
  expect(rig.search(request, undefined, statistics).hits.map(({ key }) => key).toSorted()).toEqual(['d1', 'd2']);
  expect(rig.searchBeside(request, ['HSET', 'd1', 'owner', 'boris']).keys).toEqual(['d2']);
});

test('a later page has no key whose matching field has expired', () => {
  const rig = new Rig(300);
  rig.write('HPEXPIRE', 'd299', '1000', 'FIELDS', '1', 'owner');
  rig.ask({ kind: 'search', request: searching('@owner:{ann}', 'SORTBY', 'rank', 'LIMIT', '0', '300') });
  rig.bench.nowMs += 2000;
  expect((rig.ask({ kind: 'page' }) as { value: HitPage }).value.hits.at(-1)!.key).toBe('d298');
});

test('a search that ends at any step leaves nothing in the arena', () => {
  const rig = new Rig(2);
  for (let timeoutMs = 0.5, isAnswered = false; !isAnswered; timeoutMs += 0.5) {
    const before = rig.keyspace.arena.usedBytes;
    isAnswered = 'value' in rig.ask({ kind: 'search', request: searching('red'), timeoutMs }, () => rig.write('HSET', 'd0', 'owner', 'ann'));
    rig.settle();
    expect(rig.keyspace.arena.usedBytes).toBe(before);
  }
});

test(`a question waits only for the writes to its own index (TEST_SEED=${seed})`, () => {
  const random = new Random(seed);
  const names = ['a', 'b', 'ab'];
  const rig = new Rig(0, names.map((name) => parseCreate(`${name} PREFIX 1 ${name} SCHEMA n NUMERIC`.split(' '))));
  const keys = new Set<string>();
  const write = (key: string): void => rig.write('HSET', key, 'n', `${keys.add(key).size}`);
  for (let i = 0; i < 1000; i++) write(`a${i}`);
  write('b0');
  expect(rig.figuresOf('b').documentCount).toBe(1);
  expect(rig.figuresOf('a', 0).documentCount).toBeLessThan(50);
  for (let round = 0; round < roundsOf(300); round++) {
    for (let left = random.below(30); left > 0; left--) write(`${names[random.below(3)]}${random.below(2000)}`);
    const name = names[random.below(3)]!;
    expect(rig.figuresOf(name).documentCount).toBe([...keys].filter((key) => key.startsWith(name)).length);
  }
});

test('a graph is built after the keys are indexed, and until then only its own TIMEOUT ends a search by a vector', () => {
  const graphed = parseCreate('i PREFIX 1 d SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2'.split(' '));
  const rig = new Rig(0, [graphed]);
  for (let i = 0; i < 1100; i++) rig.write('HSET', `d${i}`, 'v', vector(i));
  expect(rig.figuresOf('i').unlinkedCount).toBeGreaterThan(1095);
  for (const query of ['*=>[KNN 1 @v $v]', '@v:[VECTOR_RANGE 0.5 $v]']) {
    const { request } = planSearch(graphed, [query, 'PARAMS', '2', 'v', vector(7).toString('latin1'), 'DIALECT', '2']);
    expect(rig.ask({ kind: 'search', request, timeoutMs: 1, waitMs: Infinity })).toMatchObject({ value: { hits: [{ key: 'd7' }] } });
    expect(rig.ask({ kind: 'search', request, timeoutMs: 1, waitMs: 1 })).toEqual({ refusal: 'Timeout limit was reached' });
  }
});

test.each<[string, SearchRequest, string?]>([
  ['a number', searching('@owner:{ann}', 'SORTBY', 'rank', 'LIMIT', '0', '1000'), 'rank'],
  ['a text', searching('@owner:{ann}', 'SORTBY', 'name', 'LIMIT', '0', '1000'), 'name'],
  ['age, as aggregations and their cursors are', planAggregation(definition, ['@owner:{ann}', 'LOAD', '*']).request],
])(`hits that are sorted by %s fit while keys change in every step (TEST_SEED=${seed})`, (_, request, by) => {
  const random = new Random(seed);
  const rig = new Rig(600);
  const { hits } = rig.search(request, () => {
    const number = 1000 + random.below(600);
    rig.write('HSET', `d${random.below(300) * 2}`, 'owner', ['ann', 'bob'][random.below(2)]!, 'rank', `${number - 1000}`, 'name', `red n${number}`);
    rig.write('HSET', `d${random.below(300) * 2 + 1}`, 'note', `${number}`);
  });
  expect(hits.filter((hit) => fieldOf(hit, 'owner') !== 'ann')).toEqual([]);
  expect([new Set(hits.map(({ key }) => key)).size, hits.filter(({ key }) => Number(key.slice(1)) % 2 === 1).length]).toEqual([hits.length, 300]);
  if (by === undefined) return;
  const values = hits.map((hit) => (by === 'rank' ? Number(fieldOf(hit, by)) : fieldOf(hit, by)));
  expect(hits.map(({ sortKey }) => sortKey)).toEqual(values);
  expect(values.filter((value, i) => i > 0 && value < values[i - 1]!)).toEqual([]);
});
