import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { sized } from '../../support/long-run.ts';
import { aof } from './aof-text.ts';
import { FaultyFiles } from './faulty-files.ts';
import { createGeneration, incrementPath } from './log-rig.ts';
import { ModelShard, allKeys, slotOf, startNode } from './model-node.ts';

/** One command of a history: the effects, each on one key, and whether they are one transaction. */
interface Step {
  readonly effects: readonly { readonly db: number; readonly words: readonly string[] }[];
  readonly shared: boolean;
}

const shardCount = 3;
const keys = Array.from({ length: 12 }, (_, i) => `key-${i}`);
const shardOf = (key: string): number => slotOf(key) % shardCount;

const effect = fc.record({
  db: fc.integer({ min: 0, max: 1 }),
  words: fc.oneof(
    fc.tuple(fc.constantFrom('SET', 'APPEND'), fc.constantFrom(...keys), fc.string({ unit: fc.constantFrom('x', 'y'), minLength: 1, maxLength: 3 })),
    fc.tuple(fc.constant('DEL'), fc.constantFrom(...keys)),
  ),
});
const step: fc.Arbitrary<Step> = fc.record({
  effects: fc.array(effect, { minLength: 1, maxLength: 3 }), shared: fc.boolean(),
}).map(({ effects, shared }) => (shared && participants(effects).length > 1 ? { effects, shared } : { effects: effects.slice(0, 1), shared: false }));

function participants(effects: Step['effects']): number[] {
  return [...new Set(effects.map(({ words }) => shardOf(words[1]!)))].toSorted();
}

/** The shards' logs as the effect writers would leave them, and where each step ends in each. */
function writeLogs(history: readonly Step[]): { logs: Buffer[]; ends: number[][] } {
  const parts: Buffer[][] = Array.from({ length: shardCount }, () => []);
  const sizes = Array.from({ length: shardCount }, () => 0);
  const selected = Array.from({ length: shardCount }, () => -1);
  const ends: number[][] = [];
  for (const [id, { effects, shared }] of history.entries()) {
    for (const shard of participants(effects)) {
      const lines: string[] = [];
      if (shared) lines.push(`#TX:${id + 1}:${participants(effects).join(',')}`, 'MULTI');
      for (const { db, words } of effects) {
        if (selected[shard] !== db) lines.push(`SELECT ${db}`);
        selected[shard] = db;
        lines.push(words.join(' '));
      }
      if (shared) lines.push('EXEC');
      const part = aof(...lines);
      parts[shard]!.push(part);
      sizes[shard]! += part.length;
    }
    ends.push([...sizes]);
  }
  return { logs: parts.map((part) => Buffer.concat(part)), ends };
}

/**
 * Returns what a node may remember: of each shard the steps before its cut, but none from its first transaction on that is, or comes
 * after, one which only some of its logs have.
 */
function expectedKeys(history: readonly Step[], ends: readonly number[][], cuts: readonly number[]): Record<string, string> {
  const model = new ModelShard();
  const hasEnded = cuts.map(() => false);
  let isBroken = false;
  for (const [id, { effects, shared }] of history.entries()) {
    const shards = participants(effects);
    const holders = shards.filter((shard) => ends[id]![shard]! <= cuts[shard]!);
    isBroken ||= holders.length > 0 && holders.length < shards.length;
    if (holders.length === 0 || (shared && isBroken)) for (const shard of shards) hasEnded[shard] = true;
    if (!shards.some((shard) => hasEnded[shard])) for (const { db, words } of effects) model.perform(db, words);
  }
  return allKeys({ shards: [model] });
}

const emptyDisks = new Map<number, FaultyFiles>();

function diskWith(logs: readonly Uint8Array[]): FaultyFiles {
  const files = emptyDisks.get(logs.length)?.copy() ?? new FaultyFiles(1);
  if (!emptyDisks.has(logs.length)) {
    createGeneration(files, logs.length);
    emptyDisks.set(logs.length, files.copy());
  }
  for (const [shard, log] of logs.entries()) files.put(incrementPath(shard), log);
  return files;
}

const cutHistory = fc.record({
  history: fc.array(step, { minLength: 1, maxLength: 15 }),
  // How many thousandths of each log survive; most crashes cut little.
  kept: fc.tuple(...Array.from({ length: shardCount }, () => fc.oneof(fc.integer({ min: 700, max: 1000 }), fc.integer({ min: 0, max: 1000 })))),
});

describe('recovery', () => {
  test('leaves each shard a beginning of its history, and never half of a transaction, however the logs are cut', () => {
    let cutCount = 0;
    let tornCount = 0;
    fc.assert(fc.property(cutHistory, ({ history, kept }) => {
      const { logs, ends } = writeLogs(history);
      const cuts = logs.map((log, shard) => Math.floor((log.length * kept[shard]!) / 1000));
      const files = diskWith(logs.map((log, shard) => log.subarray(0, cuts[shard])));
      const node = startNode(files, shardCount);
      expect(allKeys(node)).toEqual(expectedKeys(history, ends, cuts));
      if (node.cut !== undefined) cutCount++;
      if (cuts.some((cut, shard) => !ends.some((end) => end[shard] === cut))) tornCount++;
      // The logs are whole now: another start needs nothing and finds the same, also with other shards.
      const again = startNode(files, shardCount, false);
      expect(again.cut).toBeUndefined();
      expect(allKeys(again)).toEqual(allKeys(node));
    }), { numRuns: sized(40, 400) });
    expect(cutCount).toBeGreaterThan(sized(10, 100));
    expect(tornCount).toBeGreaterThan(sized(10, 100));
  });

  test('with another number of shards finds the same, torn or not', () => {
    fc.assert(fc.property(cutHistory, fc.integer({ min: 1, max: 5 }), ({ history, kept }, newCount) => {
      const { logs, ends } = writeLogs(history);
      const cuts = logs.map((log, shard) => Math.floor((log.length * kept[shard]!) / 1000));
      const files = diskWith(logs.map((log, shard) => log.subarray(0, cuts[shard])));
      const node = startNode(files, newCount);
      expect(allKeys(node)).toEqual(expectedKeys(history, ends, cuts));
      for (const [shard, model] of node.shards.entries()) {
        for (const entry of model.keys.keys()) expect(slotOf(entry.slice(entry.indexOf(' ') + 1)) % newCount).toBe(shard);
      }
      const again = startNode(files, newCount, false);
      expect(again.plan).toMatchObject({ kind: 'own', generation: newCount === shardCount ? 1 : 2 });
      expect(again.cut).toBeUndefined();
      expect(allKeys(again)).toEqual(allKeys(node));
    }), { numRuns: sized(20, 200) });
  });

  test('drops transactions at cuts all over one log while the others are whole', () => {
    const history: Step[] = [
      { shared: false, effects: [{ db: 0, words: ['SET', 'key-0', 'a'] }] },
      { shared: true, effects: keys.map((key) => ({ db: 0, words: ['APPEND', key, 'b'] })) },
      { shared: true, effects: keys.map((key) => ({ db: 1, words: ['SET', key, 'c'] })) },
    ];
    const { logs, ends } = writeLogs(history);
    for (let shard = 0; shard < shardCount; shard++) {
      for (let cut = shard; cut <= logs[shard]!.length; cut += sized(29, shardCount)) {
        const cuts = logs.map((log, other) => (other === shard ? cut : log.length));
        const files = diskWith(logs.map((log, other) => log.subarray(0, cuts[other])));
        const node = startNode(files, shardCount);
        expect(allKeys(node)).toEqual(expectedKeys(history, ends, cuts));
      }
    }
  });

  test('drops a transaction that lies megabytes into the log that has it', () => {
    const many = Array.from({ length: 100 }, (_, i): Step => ({
      shared: true, effects: [{ db: 0, words: ['SET', 'key-0', `${i}`.repeat(25_000)] }, { db: 0, words: ['APPEND', 'key-1', `${i},`] }],
    }));
    expect(participants(many[0]!.effects)).toHaveLength(2);
    const { logs, ends } = writeLogs(many);
    const loser = shardOf('key-1');
    const cuts = logs.map((log, shard) => (shard === loser ? ends[95]![shard]! + 40 : log.length));
    const files = diskWith(logs.map((log, shard) => log.subarray(0, cuts[shard])));
    const node = startNode(files, shardCount);
    expect(node.cut!.dropped).toMatchObject([{ writeCount: 4 }]);
    expect(allKeys(node)['0 key-1']).toBe(Array.from({ length: 96 }, (_, i) => `${i},`).join(''));
  });

  test('neither drops nor repeats a transaction that is folded into a base', () => {
    const { logs } = writeLogs([{ shared: true, effects: [{ db: 0, words: ['APPEND', 'key-0', 'x'] }, { db: 0, words: ['APPEND', 'key-1', 'y'] }] }]);
    const files = diskWith(logs);
    // Shard of key-1 has been compacted: its base holds transaction 1 and its increment does not.
    const shard = shardOf('key-1');
    const directory = `${incrementPath(shard).split('/').slice(0, -1).join('/')}`;
    files.put(`${directory}/appendonly.aof.1.base.aof`, aof('SELECT 0', 'SET key-1 y'));
    files.put(incrementPath(shard), Buffer.from(''));
    files.put(`${directory}/appendonly.aof.manifest`, Buffer.from(
      'file appendonly.aof.1.base.aof seq 1 type b folded 1\nfile appendonly.aof.1.incr.aof seq 1 type i\n'));
    const node = startNode(files, shardCount);
    expect(node.cut).toBeUndefined();
    expect(node.highestId).toBe(1);
    expect(allKeys(node)).toEqual({ '0 key-0': 'x', '0 key-1': 'y' });
  });

  test('gives keyless effects to the keys of the log that holds them, also with another number of shards', () => {
    const [a, b, c] = [0, 1, 2].map((shard) => keys.find((key) => shardOf(key) === shard)!) as [string, string, string];
    const logs = [
      aof('SELECT 0', `SET ${a} 1`, 'SWAPDB 0 1', `SET ${a} 2`, 'FLUSHDB'),
      aof('SELECT 0', `SET ${b} 1`, 'SELECT 1', 'FLUSHDB', `SET ${b} 2`),
      aof('SELECT 0', `SET ${c} 1`, 'FLUSHALL', `SET ${c} 2`, 'SWAPDB 1 0'),
    ];
    for (const newCount of [1, 2, 3, 4]) {
      expect(allKeys(startNode(diskWith(logs), newCount)))
        .toEqual({ [`1 ${a}`]: '1', [`0 ${b}`]: '1', [`1 ${b}`]: '2', [`1 ${c}`]: '2' });
    }
  });

  test('gives changes of functions to one shard, once and in order, as far as all logs have them', () => {
    const changes = ['FUNCTION LOAD REPLACE a', 'FUNCTION DELETE a', 'FUNCTION LOAD REPLACE b'];
    const log = aof('SELECT 0', ...changes.flatMap((change, i) => [`#TX:${i + 1}:0,1,2`, 'MULTI', change, 'EXEC']));
    for (const newCount of [1, 2, 3, 4]) {
      for (const [cut, count] of [[0, 0], [log.length / 2, 1], [log.length, 3]] as const) {
        const { shards } = startNode(diskWith([log, log.subarray(0, cut), log]), newCount);
        expect(shards.map(({ functionChanges }) => functionChanges)).toEqual(shards.map((_, shard) => (shard === 0 ? changes.slice(0, count) : [])));
      }
    }
  });

  test('cuts a torn tail so that the log can be continued', () => {
    const key = keys.find((name) => shardOf(name) === 0)!;
    const files = diskWith([aof('SELECT 0', `SET ${key} 1`, `SET ${key} 2`).subarray(0, -4), Buffer.from(''), Buffer.from('')]);
    const node = startNode(files, shardCount);
    expect(allKeys(node)).toEqual({ [`0 ${key}`]: '1' });
    expect(files.content(incrementPath(0)).toString()).toBe(aof('SELECT 0', `SET ${key} 1`, '#CRC:55:9cb7b606:0').toString());
    expect(node.targets[0]).toEqual({ generation: 1, sequence: 1 });
  });

  test('makes durable what the process before it had written and not synced, before it is served', () => {
    const key = keys.find((name) => shardOf(name) === 0)!;
    for (let seed = 0; seed < 20; seed++) {
      const files = diskWith([Buffer.from(''), Buffer.from(''), Buffer.from('')]).settle();
      const log = aof('SELECT 0', `SET ${key} 1`);
      const file = files.open(incrementPath(0), 'write');
      files.write(file, log, 0, log.length, 0);
      expect(allKeys(startNode(files, shardCount))).toEqual({ [`0 ${key}`]: '1' });
      expect(allKeys(startNode(files.afterCrash(seed, true), shardCount))).toEqual({ [`0 ${key}`]: '1' });
    }
  });

  test('refuses a torn tail if aof-load-truncated is no', () => {
    const files = diskWith([aof('SELECT 0').subarray(0, -1), Buffer.from(''), Buffer.from('')]);
    expect(() => startNode(files, shardCount, false)).toThrow(/Unexpected end of file reading the append only file .*shard-0/);
  });

  test('refuses an effect on a key of another shard', () => {
    const key = keys.find((name) => shardOf(name) === 0)!;
    const files = diskWith([Buffer.from(''), aof('SELECT 0', `SET ${key} 1`), Buffer.from('')]);
    expect(() => startNode(files, shardCount)).toThrow(/shard-1.* lies in the directory of shard 1 and holds a key of shard \d at byte 23: if the directories shard-1 and shard-\d were exchanged/);
  });

  test('refuses an effect without a key', () => {
    expect(() => startNode(diskWith([aof('PING')]), 1)).toThrow(/PING is an effect without a key/);
    expect(() => startNode(diskWith([aof('SWAPDB 1')]), 1)).toThrow(/SWAPDB names no database/);
  });
});
