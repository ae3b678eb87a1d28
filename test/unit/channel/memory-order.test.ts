import { afterEach, describe, expect, it, vi } from 'vitest';
import { LowWaterMarks, OrderedFloats } from '../../../src/channel/memory-order.ts';
import { SequenceLock } from '../../../src/channel/sequence-lock.ts';
import { readSources } from '../source-tree.ts';

/** The plain floats in what threads share, and why the order in which they are seen does not matter. */
const plainFloats: Record<string, string> = {
  'src/channel/control.ts': 'settings reach a thread by the ring or message that follows their change',
  'src/channel/database-limits.ts': 'a limit is a setting, and depends on no other word',
  'src/channel/door-figures.ts': 'figures',
  'src/channel/heaviest-keys.ts': 'figures',
  'src/channel/hot-keys.ts': 'figures',
  'src/channel/key-accesses.ts': 'figures',
  'src/channel/layout.ts': 'makes the views',
  'src/channel/memory-reports.ts': 'an older inherited size only shifts the moment at which writers wait',
  'src/channel/place-counter.ts': 'an older checkpoint gives the same place',
  'src/channel/process-memory.ts': 'an older limit only shifts the moment at which it applies',
  'src/channel/ring.ts': 'the tail hands records over',
  'src/channel/sequence.ts': 'the lock of a shard hands places over',
  'src/channel/background-budget.ts': 'a lost update lets one step go uncharged',
  'src/channel/shard-locks.ts': 'the time since which a shard is busy is a hint',
  'src/channel/shard-owners.ts': 'the times of steps are figures, and hints at which worker to choose',
  'src/channel/shard-stats.ts': 'figures',
  'src/channel/slot-changes.ts': 'the lock of a shard hands entries over, and a later one only makes a read wait',
  'src/channel/unsaved-slots.ts': 'only the holder of the lock of a shard reads the place',
  'src/effects/effect-log.ts': 'the end of the file belongs to whoever keeps the files',
  'src/effects/mark-ring.ts': 'the count of marks hands them over',
};

const shared = readSources('src').filter(({ path }) => /^src\/(channel|effects)\//.test(path));

/** Calls `onFence` at each atomic store that an atomic load follows, with the number of fences before it. */
function atFences(onFence: (count: number) => void): void {
  let [count, isStored] = [0, false];
  vi.spyOn(Atomics, 'store').mockImplementation((() => { isStored = true; }) as never);
  vi.spyOn(Atomics, 'load').mockImplementation(((words: Int32Array, word: number) => {
    if (isStored) onFence(count++);
    isStored = false;
    return words[word];
  }) as never);
}

afterEach(() => void vi.restoreAllMocks());

describe('shared memory', () => {
  it('has plain floats only where their order does not matter', () => {
    const ofBuffer = /new Float64Array\([^)]*(buffer|marks|Shared)/i;
    const ofLayout = /(?<!new (OrderedFloats|LowWaterMarks)\()(layout\.floats|floatsOver)\(/i;
    const paths = shared.filter(({ code }) => ofBuffer.test(code) || ofLayout.test(code)).map(({ path }) => path);
    expect(paths.filter((path) => !(path in plainFloats))).toEqual([]);
  });
});

describe('ordered floats', () => {
  const buffer = new SharedArrayBuffer(3 * 64);
  const plain = new Float64Array(buffer);
  const floats = new OrderedFloats(plain.subarray(1), 8);
  const marks = new LowWaterMarks(plain.subarray(8, 11), Int32Array.of(3));

  it.each([['get', () => floats.get(1)], ['lowest', () => marks.lowest()]])('are read in order by %s', (_, read) => {
    plain.fill(100);
    plain[2] = 0;
    // x64 keeps reads in order by itself, behind any call of `Atomics`. Others need two fences.
    if (process.arch === 'x64') vi.spyOn(Atomics, 'load').mockImplementation((() => { plain[9] = 1; }) as never);
    else atFences((count) => { plain[9] = count + 1; });
    expect([read(), plain[9]]).toEqual([1, process.arch === 'x64' ? 1 : 2]);
  });

  it('are written before a fence, and behind one unless the processor is an x64', () => {
    plain.fill(0);
    const seen: number[] = [];
    atFences(() => seen.push(plain[17]!));
    floats.set(2, 7);
    expect(seen).toEqual(process.arch === 'x64' ? [7] : [0, 7]);
  });
});

it('the lowest of low-water marks is found among all that other threads have set', () => {
  const [floats, used] = [new Float64Array(new SharedArrayBuffer(32)), new Int32Array(new SharedArrayBuffer(4))];
  const [writer, reader] = [new LowWaterMarks(floats, used), new LowWaterMarks(floats, used)];
  writer.format();
  const steps = [[3, Infinity], [1, 9], [3, 5], [0, 7], [3, Infinity], [0, Infinity], [1, Infinity]] as const;
  const lowest = steps.map(([index, value]) => (writer.set(index, value), reader.lowest()));
  expect(lowest).toEqual([Infinity, 9, 5, 5, 7, 9, Infinity]);
});

describe('a sequence lock', () => {
  const lock = new SequenceLock(new Int32Array(new SharedArrayBuffer(8)));

  it('rejects what was read during or across a write', () => {
    const before = lock.beginRead();
    lock.write(() => expect(lock.isValid(lock.beginRead())).toBe(false));
    expect([lock.isValid(before), lock.isValid(lock.beginRead())]).toEqual([false, true]);
  });

  it('has a fence between the version and the memory that it guards', () => {
    const versions: number[] = [];
    const version = lock.beginRead();
    atFences(() => {
      vi.restoreAllMocks();
      versions.push(lock.beginRead());
    });
    lock.write(() => undefined);
    expect(versions).toEqual([version + 1]);

    atFences(() => {
      vi.restoreAllMocks();
      lock.write(() => undefined);
    });
    expect(lock.isValid(version + 2)).toBe(false);
  });
});
