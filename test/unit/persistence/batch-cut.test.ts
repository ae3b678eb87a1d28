import { beforeEach, describe, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { droppedWritesMax } from '../../../src/persistence/batch-cut.ts';
import { isLong, sized } from '../../support/long-run.ts';
import { aof } from './aof-text.ts';
import { acknowledged, History, keyOf, keysAfter, survivors } from './batch-history.ts';
import { crashes, FaultyFiles } from './faulty-files.ts';
import { appendFilename, createGeneration, incrementPath, root } from './log-rig.ts';
import { allKeys, startNode } from './model-node.ts';
import { addIncrement, adoptBase } from './blocking-jobs.ts';

const seed = Number(process.env['CRASH_SEED'] ?? 20_261_226);
const runs = Number(process.env['CRASH_RUNS'] ?? sized(3, 30));
const [a, b, c] = [0, 1, 2].map((shard) => keyOf(shard, 3)) as [string, string, string];

let lastSeed = seed;

function randomFor(run: number): Random {
  lastSeed = seed + run;
  return new Random(lastSeed);
}

function diskWith(...logs: Buffer[]): FaultyFiles {
  const files = new FaultyFiles(1);
  createGeneration(files, 3);
  for (const [shard, log] of logs.entries()) files.put(incrementPath(shard), log);
  return files.settle();
}

function transaction(id: number, shards: string, ...effects: string[]): Buffer {
  return aof(`#TX:${id}:${shards}`, 'MULTI', ...effects, 'EXEC');
}

/** Runs a node on `files` for a while, and has it crash. */
function live(files: FaultyFiles, random: Random, shardCount: number): { history: History; ends: number[]; before: Record<string, string> } {
  const node = startNode(files, shardCount);
  const history = new History(files, random, node.targets, node.highestId);
  for (let count = 4 + random.below(20); count > 0; count--) history.add();
  return { history, ends: history.crash(), before: allKeys(node) };
}

describe('logs of a random history that lose different tails', () => {
  beforeEach(({ onTestFailed }) => onTestFailed(() => console.error(`CRASH_SEED=${lastSeed} CRASH_RUNS=1 repeats this`)));

  test('keep what was acknowledged, and nothing from the first incomplete batch or transaction on, with any number of shards', () => {
    let cutCount = 0;
    for (let run = 0; run < runs; run++) {
      const random = randomFor(run);
      const shardCount = 2 + random.below(5);
      const files = new FaultyFiles(1);
      files.makeDirectory('/data');
      for (let life = 0; life < 3; life++) {
        const { history: { places }, ends, before } = live(files, random, shardCount);
        const kept = survivors(places, ends);
        expect(acknowledged(places, ends).filter((place) => !kept.includes(place))).toEqual([]);
        expect(allKeys(startNode(files.copy(), 1 + random.below(7)))).toEqual(keysAfter(before, kept));
        const first = startNode(files, shardCount);
        expect(allKeys(first)).toEqual(keysAfter(before, kept));
        expect(kept.filter(({ kind, id }) => kind !== 'single' && id > first.highestId)).toEqual([]);
        const second = startNode(files, shardCount, false);
        expect([allKeys(second), second.cut]).toEqual([allKeys(first), undefined]);
        if (first.cut !== undefined) cutCount++;
      }
    }
    expect(cutCount).toBeGreaterThan(runs / 2);
  });

  test('give the same data after a crash at any step of their repair', () => {
    for (let run = 0; run < runs / 3; run++) {
      const random = randomFor(run);
      const files = new FaultyFiles(1);
      files.makeDirectory('/data');
      const { history: { places }, ends } = live(files, random, 4);
      const expected = keysAfter({}, survivors(places, ends));
      for (let step = 1, hasCrashed = true; hasCrashed; step++) {
        const disk = files.copy();
        let changeCount = 0;
        disk.faults.fail = (operation) => {
          if (['write', 'truncate', 'sync'].includes(operation) && ++changeCount === step) disk.faults.crashAt = disk.operationCount + 1;
          return undefined;
        };
        hasCrashed = crashes(() => startNode(disk, 4));
        const found = allKeys(startNode(disk.afterCrash(random.uint32(), random.below(2) === 0), 4));
        expect(found).toEqual(expected);
      }
    }
  });
});

describe('a batch that a log lacks', () => {
  const whole = [aof('#B:1:3', `SET ${a} 1`, '#E'), aof('#B:1:3', `SET ${b} 1`, '#E')] as const;
  const tail = aof('#B:5:3', `SET ${b} 2`, '#E', 'SELECT 3', `SET ${b} 3`);
  const kept = { [`0 ${a}`]: '1', [`0 ${b}`]: '1' };

  test('is cut, told and kept aside', () => {
    const files = diskWith(whole[0], Buffer.concat([whole[1], tail]));
    const node = startNode(files, 3);
    expect(allKeys(node)).toEqual(kept);
    expect(node.cut).toEqual({
      shortPaths: [incrementPath(0)],
      dropped: [{ path: incrementPath(1), offset: whole[1].length, writeCount: 2, keptIn: `${root}/dropped/shard-1.aof` }],
    });
    expect(files.content(`${root}/dropped/shard-1.aof`)).toEqual(Buffer.concat([aof('SELECT 0'), tail]));
  });

  test('is kept aside with the database that a MULTI block before it has selected', () => {
    const files = diskWith(aof(), Buffer.concat([aof('MULTI', `SET ${b} 1`, 'SELECT 2', `SET ${b} 1`, 'EXEC'), tail]));
    startNode(files, 3);
    expect(files.content(`${root}/dropped/shard-1.aof`)).toEqual(Buffer.concat([aof('SELECT 2'), tail]));
  });

  test('takes later batches of other shards with it', () => {
    const files = diskWith(aof('#B:1:3'), aof('#B:1:3', '#E', '#B:2:6', '#E'), aof(`SET ${c} 1`, '#B:2:6', `SET ${c} 2`, '#E'));
    expect(allKeys(startNode(files, 3))).toEqual({ [`0 ${c}`]: '1' });
  });

  test('is cut on a full disk', () => {
    const files = diskWith(whole[0], Buffer.concat([whole[1], tail]));
    files.faults.capacityBytes = files.usedBytes;
    const node = startNode(files, 3);
    expect([allKeys(node), node.cut!.dropped[0]!.keptIn, files.list(`${root}/dropped`)]).toEqual([kept, undefined, []]);
  });

  test('is cut with aof-load-truncated no, unless a file ends inside a command', () => {
    expect(allKeys(startNode(diskWith(whole[0], Buffer.concat([whole[1], tail])), 3, false))).toEqual(kept);
    const torn = Buffer.concat([whole[1], tail.subarray(0, -1)]);
    const files = diskWith(whole[0], torn);
    expect(() => startNode(files, 3, false)).toThrow('Unexpected end of file');
    expect(files.content(incrementPath(1))).toEqual(torn);
  });

  test('counts if that log has it in its base', () => {
    const files = diskWith(whole[0], whole[1]);
    const place = { root, generation: 1, shard: 0, appendFilename };
    const parts = addIncrement(files, place, false);
    files.put(parts.basePath, aof(`SET ${a} 1`));
    adoptBase(files, place, parts, 1);
    const node = startNode(files, 3);
    expect([allKeys(node), node.cut]).toEqual([kept, undefined]);
  });

  test('is found among many megabytes, also if that log has had no part for long', () => {
    const value = 'v'.repeat(1 << sized(18, 20));
    const batches = (key: string, last: string): Buffer => Buffer.concat(Array.from({ length: 14 }, (_, i) =>
      aof(`#B:${i + 1}:${i === 9 ? 7 : 3}`, `SET ${key} ${value}`, `SET ${key} ${last}${i + 1}`, '#E')));
    expect(allKeys(startNode(diskWith(batches(a, 'a'), batches(b, 'b')), 3))).toEqual({ [`0 ${a}`]: 'a9', [`0 ${b}`]: 'b9' });
  });

  test.runIf(isLong)('is dropped also if one script has made more than a million writes in it', () => {
    const write = aof(`DEL ${b}`);
    const long = Buffer.concat([whole[1], aof('#B:5:3'), Buffer.alloc(write.length * (droppedWritesMax + 1), write)]);
    const node = startNode(diskWith(whole[0], long), 3);
    expect([allKeys(node), node.cut?.dropped[0]?.writeCount]).toEqual([kept, droppedWritesMax + 1]);
  });

  test.runIf(isLong)('with more than a million writes behind it stops the start, or with aof-load-incomplete is kept for good', () => {
    const write = aof(`DEL ${b}`);
    const long = Buffer.concat([whole[1], tail, Buffer.alloc(write.length * droppedWritesMax, write), aof(`SET ${b} last`)]);
    const files = diskWith(Buffer.concat([whole[0], aof('#B:5:3', `SET ${a} 2`, `SET ${a} torn`).subarray(0, -3)]), long);
    expect(() => startNode(files, 3)).toThrow(`more than 1000000 writes after the end of ${incrementPath(0)}: bring back`);
    expect(files.content(incrementPath(1)).equals(long)).toBe(true);
    const node = startNode(files, 3, true, true);
    expect(allKeys(node)).toEqual({ [`0 ${a}`]: '2', [`0 ${b}`]: '2', [`3 ${b}`]: 'last' });
    expect([node.cut, node.highestId]).toEqual([{ shortPaths: [incrementPath(0)], dropped: [] }, 6]);
    files.put(incrementPath(1), Buffer.concat([whole[1], tail]));
    expect(startNode(files, 3, false).cut).toBeUndefined();
  });
});

describe('a transaction that a log lacks', () => {
  test('is cut, told and kept aside, since that log may have lost writes before it', () => {
    // Shard 0 had appended 2 before the transaction appended 3.
    const before = [aof(`APPEND ${a} 1`), aof(`APPEND ${b} 1`)] as const;
    const tail = Buffer.concat([transaction(4, '0,1', `APPEND ${a} 3`, `APPEND ${b} 3`), aof(`APPEND ${b} 4`)]);
    const files = diskWith(before[0], Buffer.concat([before[1], tail]));
    const node = startNode(files, 3);
    expect(allKeys(node)).toEqual({ [`0 ${a}`]: '1', [`0 ${b}`]: '1' });
    expect(node.cut).toEqual({
      shortPaths: [incrementPath(0)],
      dropped: [{ path: incrementPath(1), offset: before[1].length, writeCount: 2, keptIn: `${root}/dropped/shard-1.aof` }],
    });
    expect(files.content(`${root}/dropped/shard-1.aof`)).toEqual(Buffer.concat([aof('SELECT 0'), tail]));
  });

  test('takes later transactions with it, which may depend on it', () => {
    const later = transaction(2, '1,2', `APPEND ${b} 2`, `APPEND ${c} 2`);
    const files = diskWith(aof(), Buffer.concat([transaction(1, '0,1', `APPEND ${a} 1`, `APPEND ${b} 1`), later]), Buffer.concat([aof(`APPEND ${c} 0`), later]));
    expect(allKeys(startNode(files, 3))).toEqual({ [`0 ${c}`]: '0' });
  });

  test('does not make a batch count that it is in, if all logs have the transaction and one lacks the rest', () => {
    const begun = Buffer.concat([aof('#B:1:3'), transaction(2, '0,1', `SET ${a} 1`, `SET ${b} 1`)]);
    expect(allKeys(startNode(diskWith(begun, Buffer.concat([begun, aof(`SET ${b} 2`, '#E')])), 3))).toEqual({});
  });

  test.each([
    [2, '0,1', 'the ids of batches and transactions do not ascend'], [7, '0,3', 'a transaction names a shard that does not exist'],
    [7, '1,2', 'a transaction has no part for shard 0'],
  ])('because its line is damaged to id %i and shards %s stops the start, and nothing is cut', (id, shards, reason) => {
    const logWith = (last: Buffer): Buffer => Buffer.concat([transaction(2, '0,1', `SET ${b} 1`), last]);
    const other = logWith(transaction(7, '0,1', `SET ${b} 2`));
    const files = diskWith(logWith(transaction(id, shards, `SET ${b} 2`)), other);
    expect(() => startNode(files, 3)).toThrow(reason);
    expect(files.content(incrementPath(1))).toEqual(other);
  });
});

test.each([
  ['#B:', 'a batch annotation is malformed'], ['#B:7', 'a batch annotation is malformed'], ['#B:7:x', 'a batch annotation is malformed'],
  ['#B:99999999999999999:3', 'a batch annotation is malformed'], ['#B:2:3', 'the ids of batches and transactions do not ascend'],
  ['#B:7:9', 'a batch names a shard that does not exist'], ['#B:7:6', 'a batch has no part for shard 0'],
])('the damaged line %s stops the start, and nothing is cut', (line, reason) => {
  const other = aof('#B:2:3', '#E', '#B:7:3', `SET ${b} 1`, '#E', '#B:8:3');
  const files = diskWith(aof('#B:2:3', '#E', line, '#E'), other);
  expect(() => startNode(files, 3)).toThrow(`${incrementPath(0)} at byte 12: ${reason}`);
  expect(files.content(incrementPath(1))).toEqual(other);
});

test('an end line that is missing in the middle of a log takes nothing with it', () => {
  const files = diskWith(aof('#B:1:3', `SET ${a} 1`, '#B:2:3', '#E'), aof('#B:1:3', '#E', '#B:2:3', `SET ${b} 2`, '#E'));
  expect(allKeys(startNode(files, 3))).toEqual({ [`0 ${a}`]: '1', [`0 ${b}`]: '2' });
});
