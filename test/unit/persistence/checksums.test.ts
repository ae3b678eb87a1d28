/** No change to a stored byte is ever loaded as data, and only what a crash can leave is taken for a torn end. */
import { describe, expect, test, vi } from 'vitest';
import type { FsyncPolicyName } from '../../../src/effects/log-control.ts';
import { searchLines } from '../../../src/persistence/increment-check.ts';
import { checksumBytesBetween, measureLogs } from '../../../src/persistence/log-lengths.ts';
import { DamageError } from '../../../src/persistence/persistence-error.ts';
import type { OwnPlan } from '../../../src/persistence/recovery-plan.ts';
import { sized } from '../../support/long-run.ts';
import { aof } from './aof-text.ts';
import { FaultyFiles } from './faulty-files.ts';
import { incrementPath, LogRig, root } from './log-rig.ts';
import { allKeys, ModelShard, startNode, writeGeneration } from './model-node.ts';

const path = incrementPath(0);
const basePath = path.replace('incr', 'base');
const manifestPath = path.replace('1.incr.aof', 'manifest');

/** Writes `key0`, `key1` and so on behind a base with one key, each with a write of its own. */
function logged(values: readonly string[], policy: FsyncPolicyName = 'no'): LogRig {
  const files = new FaultyFiles(1);
  writeGeneration(files, [Object.assign(new ModelShard(), { keys: new Map([['0 base', 'old']]) })], 0);
  const rig = new LogRig(files, 1, policy, 256);
  rig.logs[0]!.withChecksums().switchFile(1, 1);
  for (const [i, value] of values.entries()) {
    rig.set(0, `key${i}`, value);
    rig.logWriter.round();
  }
  return rig;
}

function changed(before: FaultyFiles, change: (text: string) => string, target = path): FaultyFiles {
  const files = before.copy();
  files.put(target, Buffer.from(change(files.content(target).toString('latin1')), 'latin1'));
  return files;
}

const put = (at: number, bytes: string) => (text: string): string => (text.slice(0, at) + bytes + text.slice(at + bytes.length)).slice(0, text.length);
const valuesIn = (files: FaultyFiles): string[] => Object.values(allKeys(startNode(files, 1)));
const zeros = '\0'.repeat(512);

function outcomeOf(files: FaultyFiles): string {
  try {
    return JSON.stringify(allKeys(startNode(files, 1)));
  } catch (error) {
    if (error instanceof DamageError) return 'damaged';
    throw error;
  }
}

describe('damage', () => {
  test.each([path, basePath, manifestPath, `${root}/tessera.layout`])('by any flipped bit of %s is found, or changes no data', (target) => {
    const { files } = logged(['1000', 'x'.repeat(12), 'y'.repeat(10)], 'always');
    const outcomes = new Set([outcomeOf(files.copy())]);
    for (const [at, byte] of files.content(target).entries()) {
      for (const bit of sized([at % 8], [0, 1, 2, 3, 4, 5, 6, 7])) {
        outcomes.add(outcomeOf(changed(files, put(at, String.fromCharCode(byte ^ (1 << bit))), target)));
      }
    }
    expect([...outcomes].slice(1)).toEqual(['damaged']);
  });

  test.each([0, 1, 3])('by any other length of a value is found, with %i writes behind it', (count) => {
    const { files } = logged(['x'.repeat(100), ...Array<string>(count).fill('y')]);
    for (let length = 101; length < 400; length += sized(3, 1)) {
      expect(outcomeOf(changed(files, (text) => text.replace('$100', `$${length}`)))).toBe('damaged');
    }
  });

  test.each([['=1', '=9'], ['$9', '%9'], ['$9', '$8']])('from %s to %s is no torn end for the zeros of a later value', (right, wrong) => {
    const { files } = logged(['a', 'balance=1', zeros + zeros]);
    expect(outcomeOf(changed(files, (text) => text.replace(right, wrong)))).toBe('damaged');
  });

  test('is named by file and byte, and cutting there loads all before it', () => {
    const files = changed(logged(['a', 'balance=1', 'c']).files, (text) => text.replace('=1', '=9'));
    const offset = files.content(path).indexOf('*3\r\n$3\r\nSET\r\n$4\r\nkey1');
    expect(() => startNode(files, 1)).toThrow(new RegExp(`${path} at byte ${offset}: .*truncate -s ${offset} `));
    expect(valuesIn(changed(files, (text) => text.slice(0, offset)))).toEqual(['old', 'a']);
  });
});

describe('a sector of zeros', () => {
  const values = [10, 1500, 3, 440, 700, 20, 900, 600, 5].map((length) => 'v'.repeat(length));
  const sectors = [0, 512, 1024, 1536, 2048, 2560, 3072];

  test.each([...sectors, 4096])('at %i behind the last sync ends the file, whose rest is kept aside', (at) => {
    const files = changed(logged(values).files, put(at, zeros));
    const before = files.content(path);
    const lines = [...searchLines(files, path, 0, at)];
    const end = lines.length === 0 ? 0 : lines.at(-1)!.offset + lines.at(-1)!.length;
    expect(() => startNode(files, 1, false)).toThrow('aof-load-truncated');
    expect(valuesIn(files)).toEqual(['old', ...values.slice(0, lines.length)]);
    expect(files.content(`${root}/dropped/shard-0.appendonly.aof.1.incr.aof.from-${end}`).equals(before.subarray(end))).toBe(true);
  });

  test.each(['a later write', 'a stop', 'a start'])('is damage once %s has told of a sync', (teller) => {
    const rig = logged(values, teller === 'a later write' ? 'always' : 'no');
    if (teller === 'a start') startNode(rig.files, 1);
    if (teller === 'a stop') rig.control.stop();
    if (teller === 'a stop') rig.logWriter.round();
    for (const at of sectors) expect(outcomeOf(changed(rig.files, put(at, zeros)))).toBe('damaged');
  });

  test('is no value in a write that lacks its checksum', () => {
    const { files } = logged(['a', 'v'.repeat(1500)]);
    expect(valuesIn(changed(files, (text) => put(512, zeros)(text).slice(0, -3)))).toEqual(['old', 'a']);
  });
});

describe('a file that ends at any byte', () => {
  test('loads, also with values that look like a log', () => {
    const values = ['a', `${logged(['b', 'c']).content(0)}.`, 'd'];
    const { files } = logged(values);
    for (let length = 0; length <= files.content(path).length; length += sized(3, 1)) {
      const found = valuesIn(changed(files, (text) => text.slice(0, length))).slice(1);
      expect(found).toEqual(values.slice(0, found.length));
    }
  });

  test('keeps what was published in the middle of the next effect', () => {
    const { files, writers: [writer] } = logged(['a']);
    for (const words of [['key1', zeros + zeros], ['key2']]) {
      writer!.command(0, 'SET', 2);
      for (const word of words) writer!.text(word);
    }
    writer!.publish();
    writer!.publish();
    expect(valuesIn(files.copy())).toEqual(['old', 'a', zeros + zeros]);
    writer!.text('c');
    writer!.publish();
    expect(valuesIn(files)).toEqual(['old', 'a', zeros + zeros, 'c']);
  });
});

test('a start writes again what the last process may have failed to sync, and only once', () => {
  const { files } = logged(['a', 'b']);
  const write = vi.spyOn(files, 'write');
  const { length } = files.content(path);
  startNode(files, 1);
  startNode(files, 1);
  expect(write.mock.calls.map(({ 4: position }) => position)).toEqual([0, length]);
});

test('checksum lines are told from the bytes that replicas get too', () => {
  const { files } = logged(['a', 'b', 'c']);
  const plan = startNode(files, 1).plan as OwnPlan;
  const extent = measureLogs(files, plan);
  const from = files.content(path).indexOf(aof('SET key1 b'));
  const checksumBytes = checksumBytesBetween(files, plan, { ...extent, lengths: [from] }, extent);
  expect(extent.lengths[0]! - from - checksumBytes).toBe(aof('SET key1 b', 'SET key2 c').length);
});

describe('an edit on purpose', () => {
  test('loads without the checksum line behind it, and the others still count', () => {
    const files = changed(logged(['a', 'wrong', 'kept']).files, (text) => text.replace(/\$5\r\nwrong\r\n#CRC.*\r\n/, '$2\r\nok\r\n'));
    expect(valuesIn(files)).toEqual(['old', 'a', 'ok', 'kept']);
    expect(outcomeOf(changed(files, (text) => text.replace('kept', 'kelp')))).toBe('damaged');
  });

  test('at the end gets a checksum from the next start', () => {
    const files = changed(logged(['a']).files, (text) => text + aof('SET more added').toString());
    expect(valuesIn(files)).toEqual(['old', 'a', 'added']);
    expect(outcomeOf(changed(files, (text) => text.replace('added', 'aided')))).toBe('damaged');
  });

  test('of a base loads without the last line of the manifest', () => {
    const files = changed(logged([]).files, (text) => text.replace('old', 'new'), basePath);
    expect(() => startNode(files, 1)).toThrow(`delete the last line of ${manifestPath}`);
    expect(valuesIn(changed(files, (text) => text.replace(/# checksum.*\n/, ''), manifestPath))).toEqual(['new']);
  });
});
