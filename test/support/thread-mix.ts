/**
 * The numbers of doors and shards of servers whose tests do not name them. Most have one door, which starts fastest. Tests of crashes, clusters,
 * groups and replication, and the soak, draw theirs by seed, since hosts with many cores have several doors.
 */
import { crc32 } from 'node:zlib';
import { Random } from '../../src/base/random.ts';

const variedFile = /\btest\/(crash|soak|cluster|replication|group)\/.*/;
/** The share of the other files that vary. Each thread more takes CPU time at every start. */
const share = process.env['TEST_VARY_THREADS'] === 'all' ? 1 : 0.15;

let random: Random | undefined;

/** Has all further starts draw their threads. */
export function varyThreads(seed: number): void {
  random = new Random(seed);
}

/** Has the starts of a test file draw their threads, if it is of those that do. */
export function varyThreadsOf(path: string, seed: number): void {
  const [name, folder] = variedFile.exec(path) ?? [];
  const own = new Random(crc32(`${seed} ${name}`));
  const varies = folder === 'crash' || folder === 'soak' || (folder !== undefined && own.float() < share);
  random = varies ? own : undefined;
}

/** Returns the directives for the next start. TEST_IO_THREADS gives all servers so many doors. */
export function drawThreads(): Record<string, string> {
  const doors = process.env['TEST_IO_THREADS'];
  if (random === undefined) return { 'io-threads': doors ?? '1' };
  return { 'io-threads': doors ?? String([1, 2, 2, 3, 4][random.below(5)]), shards: String(1 + random.below(4)) };
}
