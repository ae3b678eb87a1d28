/**
 * The two sizes of the suite. `npm test` has few random rounds, small data and some of the combinations of options.
 * The other tiers, and `npm run test:long` with all of them, are long runs: they set TEST_LONG, for the full size.
 */

/** For `test.runIf`: expensive tests that only the long run has. `npm test` needs another test of the same feature. */
export const isLong = process.env['TEST_LONG'] !== undefined;

/** Returns `long` in the long run, and otherwise `short`. */
export function sized<T>(short: T, long: T): T {
  return isLong ? long : short;
}

/** Returns how many of a randomized test's rounds to run: all in the long run, and otherwise a fifth. */
export function roundsOf(all: number): number {
  return sized(Math.ceil(all / 5), all);
}

/** Returns further cases for the table of a test, which only the long run has. */
export function longOnly<const T>(...cases: T[]): T[] {
  return sized([], cases);
}

/** Returns the cases of a table: all in the long run, and otherwise every second one, with that at `index`. */
export function halfOf<T>(cases: readonly T[], index = 0): T[] {
  return cases.filter((_, i) => isLong || i % 2 === index % 2);
}
