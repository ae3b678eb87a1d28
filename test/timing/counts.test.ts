/** Compares counts that do not depend on the host's speed with counts/counts.json. `.ci/run` has this file. */
import { expect, test } from 'vitest';
import { obstacleToCounting } from '../../bench/load/counts/tracer.ts';
import { countBytes } from './counts/bytes.ts';
import { type Counts, failingNames, growthMax, readRecords, type RecordedCounts } from './counts/records.ts';

const records = readRecords();

function failures(counts: Counts, recorded: RecordedCounts): string[] {
  const advice = 'If that is intended, run: npm run record:counts -- --reason TEXT';
  return failingNames(counts, recorded).map(
    (name) => `${name} takes ${counts[name]} instead of ${recorded[name]?.count}. ${advice}`,
  );
}

test('no key takes over 5% more bytes than are recorded', () => {
  expect(failures(countBytes(), records.bytes)).toEqual([]);
});

test('no request takes over 5% more instructions than are recorded', { timeout: 600_000 }, async ({ skip }) => {
  const obstacle = obstacleToCounting();
  if (obstacle !== undefined) skip(obstacle);
  // The bench's load generator can only be loaded on Linux.
  const { countInstructions } = await import('./counts/instructions.ts');
  const counts = await countInstructions(records.instructions, growthMax);
  expect(
    failures(counts, records.instructions),
    `recorded with Node ${records.node}, counted with ${process.version}`,
  ).toEqual([]);
});
