/**
 * The handlers of Redis's own types allocate no objects, or have a reason. Numbers that V8 boxes between functions are
 * not counted. The verdict needs optimized code, and so a host on which V8's compiler keeps up.
 */
import { expect, onTestFinished, test } from 'vitest';
import { fullNames, Place, placeOf } from '../../src/commands/table/table.ts';
import { needsMainThread } from '../../src/door/judge/main-commands.ts';
import { AllocationProbe } from '../examples/allocations.ts';
import { examples } from '../examples/example-calls.ts';

/** Each pipeline and each timer allocates a little. The smallest object on top of that would exceed this. */
const backgroundBytes = 30;

/** The calls that may allocate, by the reason, with their most bytes. bench/results/notes.md has the cost. */
const allowed: Readonly<Record<string, readonly [calls: RegExp, bytes: number]>> = {
  'the algorithm takes views of both strings, and returns a list of ranges': [/^LCS /, 1400],
  'patterns are parsed into their parts, and ties are compared by a closure': [/^SORT.* (BY|ALPHA) /, 1400],
  'a listpack is checked in a view of the payload': [/^RESTORE .*<(hash|list|zset)>/, 160],
  'names and the counters of groups are read as views and bigints': [/^RESTORE .*<stream>/, 1800],
  'the partial sort and the stored members are closures': [/^GEO(SEARCHSTORE|.* COUNT)/, 220],
  'a group begins with a counter of 64 bits': [/^(XGROUP (CREATE|SETID)|XREADGROUP) /, 280],
  'a bound is a bigint, or a distance is formatted as a string': [/^(INCREX|GEORADIUS .*WITHDIST) /, 64],
  'they set a stream up, or take it apart': [/^(XCFGSET|XIDMPRECORD|XGROUP DESTROY) /, 280],
  'they are queued': [/^(HIMPORT SET|PFMERGE) /, 900],
};

/** Scripts, arrays, path hashes, and the types that are modules in Redis. */
const others = /\.|^(eval|fcall|script|function|ar|ph|v)/i;
const isOfOwnType = (id: number): boolean =>
  placeOf[id] === Place.shard && needsMainThread[id] === 0 && !others.test(fullNames[id]!);

test.runIf(process.platform === 'linux')('each example allocates nothing, or what its reason allows', async () => {
  const probe = await AllocationProbe.start();
  onTestFinished(() => probe.stop());
  const chosen = examples.filter(({ ids }) => ids.every(isOfOwnType));
  const excess: string[] = [];
  for (const example of chosen) {
    const limit = Object.values(allowed).find(([calls]) => calls.test(example.text))?.[1] ?? backgroundBytes;
    const { objectBytes, where } = await probe.measure(example, limit);
    if (objectBytes > limit) excess.push(`${example.text}: ${objectBytes} bytes, in ${where}`);
  }
  expect(excess).toEqual([]);
  expect(chosen.map(({ ids }) => fullNames[ids[0]!]!.toLowerCase())).toEqual(expect.arrayContaining(['get', 'zunion']));
});
