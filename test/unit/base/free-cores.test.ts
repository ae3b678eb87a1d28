import { expect, test } from 'vitest';
import { freeCpuMs } from '../../../src/base/free-cores.ts';

/** The first CPU is busy, the second runs a niced program, and the others are idle. */
const stat = `cpu  100 100 0 190 10 0 0 0 0 0
cpu0 100 0 0 0 0 0 0 0 0 0
cpu1 0 100 0 0 0 0 0 0 0 0
cpu2 0 0 0 100 0 0 0 0 0 0
cpu3 0 0 0 90 10 0 0 0 0 0
intr 1 2 3
`;

test.each([
  ['the whole host', '0-3', false, 3000],
  ['a process that is niced itself', '0-3', true, 2000],
  ['a busy cpuset on an idle host', '0', false, 0],
  ['a cpuset with a niced program', '0-1', false, 1000],
  ['a cpuset with a gap', '0,3', false, 1000],
  ['a container that sees its CPUs under other numbers', '8-11', false, 3000],
  ['a system that tells no cpuset', '', false, 3000],
])('the free CPU time of %s', (_, cpus, isNiced, expectedMs) => {
  const read = (path: string) => (path === '/proc/stat' ? stat : `Cpus_allowed_list:\t${cpus}\n`);
  expect(freeCpuMs(read, isNiced)).toBe(expectedMs);
});

test.each(['', 'cpu  0 0 0 0 0 0 0 0 0 0\n'])('free CPU time is unknown with a /proc/stat of %j', (text) => {
  expect(freeCpuMs(() => text, false)).toBeNaN();
});
