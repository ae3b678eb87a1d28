/** Many seeds of the simulator, and that it catches nodes which are broken. `npm run sim:core -- --runs 2000` tries more seeds. */
import { expect, test } from 'vitest';
import { isLong, sized } from '../support/long-run.ts';
import { simulate } from './simulation.ts';
import { variants } from './variants.ts';
import type { NodeClass } from './world.ts';
import { Violation } from './violation.ts';

const firstSeed = 1;
const seedCount = sized(6, 60);
const brokenSeedsMax = 300;

test(`${seedCount} seeds: nothing that must hold is ever broken, and all agree in time`, () => {
  let electionCount = 0;
  for (let seed = firstSeed; seed < firstSeed + seedCount; seed++) {
    try {
      electionCount += simulate({ seed }).electionCount;
    } catch (error) {
      throw new Error(`npm run sim:core -- --seed ${seed} --runs 1 --trace: ${(error as Error).message}`, { cause: error });
    }
  }
  expect(electionCount).toBeGreaterThan(seedCount / 10);
});

test('one seed always takes the same course', () => {
  expect(courseOf(5)).toEqual(courseOf(5));
});

test.runIf(isLong).each(variants)('a cluster of nodes of which each $name breaks: $invariant', ({ invariant, nodeClass, shownBy = firstSeed }) => {
  // A broken node may show in several ways, and the seed decides which of them comes first.
  const found: string[] = [];
  for (let seed = shownBy; seed < shownBy + brokenSeedsMax && found.at(-1) !== invariant; seed++) found.push(violationOf(seed, nodeClass));
  expect(found).toContain(invariant);
});

function courseOf(seed: number): string[] {
  const lines: string[] = [];
  simulate({ seed, trace: (line) => lines.push(line) });
  return lines;
}

/** Returns the first invariant that a seed breaks; '' for none. */
function violationOf(seed: number, nodeClass: NodeClass): string {
  try {
    simulate({ seed, nodeClass });
    return '';
  } catch (violation) {
    if (!(violation instanceof Violation)) throw violation;
    return violation.invariant;
  }
}
