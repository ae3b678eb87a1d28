/**
 * For tests: a node that is born large and old. With a seed in TESSERA_HEAD_START, arenas begin just below 2, 4 or
 * 8 GiB, and counters just below 2^31 or 2^32, so a short test passes the points at which 32 bits overflow. Without the
 * variable everything begins at 0.
 *
 * The variable is read at each call. A result depends only on the seed and the arguments, so all threads agree on it.
 */
import { Random } from './random.ts';

/** The kinds of counters, with how far below its limit each may begin. */
const distancesMax = { logByte: 4096, ringGranule: 1024, place: 64, run: 64, mark: 32, ticket: 16, round: 16 };
const kinds = Object.keys(distancesMax);
const arenaDistanceMax = 2 ** 20;

/** Returns the first value of a kind of counter, as an int32. */
export function firstCount(kind: keyof typeof distancesMax): number {
  const seed = headStartSeed();
  if (seed === undefined) return 0;
  const random = randomOf(seed, kinds.indexOf(kind));
  return (2 ** (31 + random.below(2)) - 1 - random.below(distancesMax[kind])) | 0;
}

/** Returns the offset at which the blocks of a shard's arena begin. */
export function firstArenaByte(shard: number, seed = headStartSeed()): number {
  if (seed === undefined) return 0;
  const random = randomOf(seed, kinds.length + shard);
  return 2 ** (31 + random.below(3)) - 1 - random.below(arenaDistanceMax);
}

function headStartSeed(): number | undefined {
  const text = process.env['TESSERA_HEAD_START'];
  return text === undefined || text === '' ? undefined : Number(text);
}

function randomOf(seed: number, index: number): Random {
  return new Random(new Random(seed).uint32() + index);
}
