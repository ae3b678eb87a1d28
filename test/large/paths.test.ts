/** Values that are larger than every buffer on their way stay whole on each path. main.ts does the same with values at the limits. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { sized } from '../support/long-run.ts';
import { collections, expiringNumbers, halfEmptyString, list, mib, strings, together } from './data-sets.ts';
import { pathNames, Paths } from './paths.ts';

/** In the short run a string is still larger than the rings and than the buffer that is kept for payloads. */
const paths = new Paths(together('all', sized([
  strings(1, 9 * mib), halfEmptyString(mib), list(20_000), list(2, mib), collections(5000), expiringNumbers(5000),
], [
  strings(1, 20 * mib), strings(2, 4 * mib), halfEmptyString(2 * mib), list(100_000), list(2, 3 * mib), collections(20_000), expiringNumbers(20_000),
])));

beforeAll(() => paths.prepare());
afterAll(() => paths.close());

// A snapshot is written and loaded for each of these too, and the simulator has large values on the other paths.
test.each(sized(pathNames.filter((name) => name === 'stream'), [...pathNames]))('large values stay whole on the path "%s"', async (name) => {
  await expect(paths.take(name)).resolves.toBeUndefined();
});
