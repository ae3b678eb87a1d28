/** A value that is too large for one effect is logged in several, which make it again. The limit of 2 GiB is lowered here. */
import { describe, expect, test } from 'vitest';
import { Sha1Digest } from '../../../src/base/sha1-digest.ts';
import { addValue } from '../../../src/commands/server/debug/value-digest.ts';
import { emitKeyspace } from '../../../src/shard/base-emitter.ts';
import { isLong } from '../../support/long-run.ts';
import { CommandBench, type CommandLine } from './command-bench.ts';
import { type RecordedEffect, RecordedEffects } from './recorded-effects.ts';

const effectBytesMax = 100_000;
const later = '4102444800000';
const names = Array.from({ length: 150 }, (_, i) => `${i}:`.padEnd(1000, 'x'));
const hash = ['HSET', 'old', ...names.flatMap((name, i) => [String(i), name])];
const set = ['SADD', 'old', '7', ...names];
const sortedSet = ['ZADD', 'old', ...names.flatMap((name, i) => [String(i / 3), name])];
const stream = names.map((name, i) => ['XADD', 'old', String(i + 1), 'f', name]);

const values: Readonly<Record<string, readonly CommandLine[]>> = {
  'a list': [['RPUSH', 'old', '7', ...names]],
  'a set': [set],
  'a set whose members expire': [set, `SPEXPIREAT old ${later} MEMBERS 1 7`],
  'a hash': [hash],
  'a hash whose fields expire': [hash, `HPEXPIREAT old ${later} FIELDS 1 7`],
  'a sorted set': [sortedSet],
  'a stream': [...stream, 'XGROUP CREATE old group 0', 'XREADGROUP GROUP group reader COUNT 2 STREAMS old >'],
  'a stream with deleted entries that are pending': [
    ...stream, 'XGROUP CREATE old group 0', 'XREADGROUP GROUP group reader COUNT 9 STREAMS old >', 'XDEL old 1 4 150',
    'XGROUP CREATECONSUMER old group idle', 'XGROUP CREATE old late $', 'XADD old 200-7 other -5 fields 007',
    'XADD old IDMP producer first * f v', 'XNACK old group FAIL IDS 1 2-0',
  ],
  'a document': [['JSON.SET', 'old', '$', JSON.stringify(names)]],
  'a sketch': ['CMS.INITBYDIM old 20000 2', 'CMS.INCRBY old a 5'],
};

function benchWith(lines: readonly CommandLine[], shards = 1): CommandBench {
  const bench = new CommandBench({ shards, limits: { effectBytesMax } });
  for (const line of lines) expect(bench.run(line)).not.toMatch(/^-/);
  return bench;
}

function contentsOf(bench: CommandBench): unknown {
  return bench.dataset((keyspace, entry) => addValue(new Sha1Digest(), keyspace, entry).hex());
}

function largestOf(effects: readonly RecordedEffect[]): number {
  return Math.max(...effects.map(({ words }) => words.reduce((sum, { length }) => sum + length, 0)));
}

/** Executes `line`. Returns the effects, which are one transaction and make the same change elsewhere. */
function replayed(bench: CommandBench, line: string): RecordedEffect[] {
  const copy = benchWith([]);
  copy.replay(bench.takeEffects());
  expect(bench.run(line)).not.toMatch(/^-/);
  const effects = bench.takeEffects();
  expect([effects.at(0), effects.at(-1)].map((effect) => String(effect!.words))).toEqual(['MULTI', 'EXEC']);
  copy.replay(effects);
  expect(contentsOf(copy)).toEqual(contentsOf(bench));
  for (const each of [copy, bench]) each.checkAndFlush();
  return effects;
}

describe.each(Object.entries(values))('%s', (type, lines) => {
  const ways: [string, number][] = [
    ['RENAME old new', 1], ['RENAMENX old other', 3], ['COPY old new REPLACE', 3], ['MOVE old 1', 1],
  ];
  test.each(isLong || type === 'a list' ? ways : ways.slice(2, 3))('is logged by %s on %i shards', (line, shards) => {
    const bench = benchWith([...lines, `PEXPIREAT old ${later}`, 'BLESS SET old NO-EVICT', 'SET new taken', 'BLESS SET new NO-EVICT'], shards);
    expect(largestOf(replayed(bench, line))).toBeLessThan(effectBytesMax);
  });

  test('is written into the base of a log', () => {
    const [bench, copy, effects] = [benchWith(lines), benchWith([]), new RecordedEffects()];
    effects.changeDatabases();
    emitKeyspace(bench.keyspaces[0]!, effects);
    const base = effects.take();
    copy.replay(base);
    expect(contentsOf(copy)).toEqual(contentsOf(bench));
    expect(largestOf(base)).toBeLessThan(effectBytesMax);
  });
});

test.each<[string, CommandLine[]]>([
  ['ZUNIONSTORE new 1 old', [sortedSet]],
  ['SUNIONSTORE new old', [set, 'SET new taken', 'BLESS SET new NO-EVICT']],
  ['CMS.MERGE new 1 old', [...values['a sketch']!, 'CMS.INITBYDIM new 20000 2']],
])('the result of %s is logged', (line, lines) => {
  expect(largestOf(replayed(benchWith(lines), line))).toBeLessThan(effectBytesMax);
});

/** Returns the names of the effects, after it has compared all that XINFO tells but the number of nodes. */
function namesOfBase(bench: CommandBench): string[] {
  const [copy, effects] = [benchWith([]), new RecordedEffects()];
  effects.changeDatabases();
  emitKeyspace(bench.keyspaces[0]!, effects);
  const base = effects.take();
  copy.replay(base);
  const [found, expected] = [copy, bench].map((each) => each.read('XINFO STREAM old FULL COUNT 0') as unknown[]);
  expect(found!.toSpliced(2, 4)).toEqual(expected!.toSpliced(2, 4));
  return [...new Set(base.map(({ words }) => String(words[0])))];
}

/** Returns a bench with the stream, in whose payload one sequence of bytes is changed. */
function changed(lines: readonly CommandLine[], from: string, to: string): CommandBench {
  const reply = benchWith(lines).runBytes('DUMP old');
  const payload = Buffer.from(reply.subarray(reply.indexOf('\n') + 1, -2));
  payload.write(to, payload.lastIndexOf(Buffer.from(from, 'hex')), 'hex');
  return benchWith([['RESTORE', 'old', '0', payload.fill(0, payload.length - 8)]]);
}

describe('a stream in parts', () => {
  const usual = values['a stream with deleted entries that are pending']!;

  test('keeps its counters, groups, consumers and producers', () => {
    expect(namesOfBase(benchWith(usual))).toEqual(['DEL', 'RESTORE', 'XADD', 'XSETID']);
  });

  test('ends as a payload if its greatest deleted id is above its last id', () => {
    const bench = changed([...stream, 'XSETID old 200-9 MAXDELETEDID 199-61'], '40c73d', '40c93d');
    expect(namesOfBase(bench)).toEqual(['DEL', 'RESTORE', 'XADD', 'RPUSH']);
  });

  test('ends as a payload if an entry has no fields', () => {
    // The entry's count of fields, its field, value and size become a count of 0 and a size, as longer integers.
    const bench = changed([...stream, 'XADD old 150-1 7 8'], '0101070108010601', 'f1000003f1040003');
    expect(namesOfBase(bench)).toEqual(['DEL', 'RESTORE', 'XADD', 'RPUSH']);
  });
});

test('a replica logs what it has joined so that it can be replayed', () => {
  const primary = benchWith([...values['a sketch']!, 'RENAME old new']);
  const [replica, restarted] = [benchWith([]), benchWith([])];
  for (const { words } of primary.takeEffects().filter((effect) => effect.words.length > 1)) replica.run(words);
  restarted.replay(replica.takeEffects());
  expect(contentsOf(restarted)).toEqual(contentsOf(primary));
});

test.each(['nosuch ""', 'text ""', 'list ""', 'list payload'])('RESTORE with JOIN refuses %s and changes nothing', (words) => {
  const bench = benchWith(['SET text v', 'RPUSH list no 1 payload-of-any-kind']);
  const before = contentsOf(bench);
  expect(bench.run(`RESTORE ${words.replace(' ', ' 0 ')} REPLACE JOIN`)).toBe('-ERR DUMP payload version or checksum are wrong\r\n');
  expect(contentsOf(bench)).toEqual(before);
});
