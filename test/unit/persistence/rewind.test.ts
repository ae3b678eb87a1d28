import { expect, test } from 'vitest';
import { runBlocking } from '../../../src/persistence/file-job.ts';
import { readLayout } from '../../../src/persistence/layout.ts';
import { rewindLogs } from '../../../src/persistence/rewind.ts';
import { aof } from './aof-text.ts';
import { keyOf } from './batch-history.ts';
import { addIncrement, adoptBase } from './blocking-jobs.ts';
import { crashes, FaultyFiles } from './faulty-files.ts';
import { appendFilename, createGeneration, incrementPath, root } from './log-rig.ts';
import { allKeys, startNode } from './model-node.ts';

const keys = [0, 1].map((shard) => keyOf(shard, 2));
const secondShard = { root, generation: 1, shard: 1, appendFilename };

/** Each word is an annotation, or a text that is appended to the shard's key. */
function logOf(shard: number, words: string): Buffer {
  return aof(...words.split(' ').map((word) => (word.startsWith('#') ? word : `APPEND ${keys[shard]} ${word}`)));
}

function diskWith(...logs: string[]): FaultyFiles {
  const files = new FaultyFiles(1);
  createGeneration(files, 2);
  for (const [shard, words] of logs.entries()) files.put(incrementPath(shard), logOf(shard, words));
  return files.settle();
}

function rewind(files: FaultyFiles, second: number): number {
  return runBlocking(files, rewindLogs(files, root, second));
}

function valuesIn(files: FaultyFiles): string {
  const values = allKeys(startNode(files.copy(), 2));
  return keys.map((key) => values[`0 ${key}`] ?? '-').join(' ');
}

test.each([
  ['the writes of that second', '#TS:19 a #TS:20 b', '#TS:10 c #TS:21 d', 'a c', 2],
  ['all writes of a shard that was idle', '#TS:10 a', '#TS:30 b', 'a -', 1],
  ['no writes from before timestamps were on', '#TS:10 a', 'b #TS:30 c', 'a b', 1],
  ['a batch whose parts have different times', '#TS:19 a #B:1:3 b #E c', '#TS:19 d #TS:20 #B:1:3 e #E', 'a d', 3],
  ['a batch during which the second begins', '#TS:19 a #B:1:3 b #E', '#TS:19 c #B:1:3 d #TS:20 e #E', 'a c', 3],
  ['writes after the clock was set back', '#TS:10 a #TS:20 b #TS:15 c', '#TS:10 d', 'a d', 2],
])('a rewind drops %s', (_, first, second, values, writeCount) => {
  const files = diskWith(first, second);
  expect([rewind(files, 20), valuesIn(files)]).toEqual([writeCount, values]);
});

test.each([
  ['a', 'b', 'lack timestamps'],
  ['#TS:10 a', '#TS:19 b', 'No write has'],
  ['a #TS:20 b', '#TS:30 c', 'only to 1970-01-01T00:00:21'],
])('logs of "%s" and "%s" stay as they are', (first, second, error) => {
  const files = diskWith(first, second);
  const before = valuesIn(files);
  expect(() => rewind(files, 20)).toThrow(error);
  expect(valuesIn(files)).toBe(before);
});

test.each([
  ['#TS:25', 'only to'],
  ['#TS:19', 'under way'],
])('no log is cut if a base at %s is late', (stamp, error) => {
  const files = diskWith('#TS:10 a #TS:20 #B:1:3 b #E');
  const parts = addIncrement(files, secondShard, false);
  files.put(parts.basePath, logOf(1, 'c'));
  files.put(incrementPath(1, 1, 2), logOf(1, stamp));
  adoptBase(files, secondShard, parts, 1);
  expect(() => rewind(files, 20)).toThrow(error);
  expect(valuesIn(files)).toBe('ab c');
});

test('no log is cut if the disk has no room for the copies', () => {
  const files = diskWith('#TS:10 a #TS:20 b', '#TS:10 c #TS:20 d');
  files.faults.capacityBytes = files.usedBytes + 100;
  expect(() => rewind(files, 20)).toThrow('cannot be copied');
  expect([valuesIn(files), files.list(`${root}/dropped`)]).toEqual(['ab cd', []]);
});

test('after a power loss at any step, a start sees one time or refuses until the rewind is finished', () => {
  const original = diskWith('#TS:10 a #B:1:3 b #E #TS:20 c', '#TS:10 d #TS:20 #B:1:3 e #E');
  addIncrement(original, secondShard, false);
  original.put(incrementPath(1, 1, 2), logOf(1, '#TS:30 f'));
  const outcomes = new Set<string>();
  for (let crashAt = 1, hasCrashed = true; hasCrashed; crashAt++) {
    const running = original.settle().copy();
    running.faults = { crashAt };
    hasCrashed = crashes(() => rewind(running, 20));
    const files = running.afterCrash(crashAt, true);
    const isInterrupted = readLayout(files, root)!.rewinding !== undefined;
    if (isInterrupted) finishInterrupted(files);
    outcomes.add(`${isInterrupted ? 'finished: ' : ''}${valuesIn(files)}`);
  }
  expect([...outcomes]).toEqual(['abc def', 'finished: a d', 'a d']);
});

function finishInterrupted(files: FaultyFiles): void {
  expect(files.content(`${root}/tessera.layout`).toString()).toContain('\nrewinding 20\n');
  expect(() => valuesIn(files)).toThrow(`tessera rewind ${root} --at 1970-01-01T00:00:20.000Z`);
  expect(() => rewind(files, 25)).toThrow('interrupted');
  rewind(files, 20);
  expect(files.content(`${root}/dropped/shard-1.since-20.aof`).toString()).toMatch(/\ne\r.*\nf\r/s);
}
