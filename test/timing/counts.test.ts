/** Compares instructions with bench/results/counts.json, which `npm run bench -- --parts counts` writes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RecordedCounts } from '../../bench/load/counts/measure.ts';
import { countedRequests } from '../../bench/load/counts/requests.ts';
import { obstacleToCounting } from '../../bench/load/counts/tracer.ts';
import { tesseraFor } from '../../bench/support/contestants.ts';
import { resultsDir } from '../../bench/support/results.ts';

const growthMax = 1.05;
/** V8 inlines differently at each start, which moves a count by some percent. So the least of several starts counts. */
const startCountMax = 3;
/** A start takes up to two minutes on a quiet host. */
const timeout = startCountMax * 600_000;

test('no request takes over 5% more instructions than are recorded', { timeout }, async ({ skip }) => {
  const obstacle = obstacleToCounting();
  if (obstacle !== undefined) skip(obstacle);
  // Its load generator can only be loaded on Linux.
  const { countInstructions } = await import('../../bench/load/counts/measure.ts');
  const recorded = JSON.parse(readFileSync(join(resultsDir, 'counts.json'), 'utf8')) as RecordedCounts;
  let grown = Object.keys(countedRequests);
  expect(Object.keys(recorded.instructions)).toEqual(grown);

  const least: Record<string, number> = {};
  for (let start = 0; start < startCountMax && grown.length > 0; start++) {
    const { socketDriver, instructions } = await countInstructions(tesseraFor(16), grown);
    if (socketDriver !== recorded.socketDriver)
      skip(`the counts are for ${recorded.socketDriver}, not ${socketDriver}`);
    for (const name of grown) least[name] = Math.min(least[name] ?? Infinity, instructions[name]!);
    grown = grown.filter((name) => least[name]! > growthMax * recorded.instructions[name]!);
  }
  expect(
    grown.map((name) => `${name}: ${least[name]} instead of ${recorded.instructions[name]}`),
    `recorded with Node ${recorded.node}, counted with ${process.version}`,
  ).toEqual([]);
});
