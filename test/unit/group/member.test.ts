/** The elections of a group, played under seeds. */
import { expect, it } from 'vitest';
import { longOnly, sized } from '../../support/long-run.ts';
import { type Flaw, PlayedGroup } from './played-group.ts';

const firstSeed = Number(process.env['TEST_SEED'] ?? 1);
const faultTicks = 250;

it('never has two primaries in an epoch, loses no acknowledged write, and has a primary once the faults end', async () => {
  const seedCount = sized(5, 5000);
  let electionCount = 0;
  for (let seed = firstSeed; seed < firstSeed + seedCount; seed++) {
    const group = new PlayedGroup(seed);
    await group.play(faultTicks, true).then(() => group.play(60, false)).catch((error: Error) => { throw new Error(`seed ${seed}: ${error.message}`); });
    const before = group.acknowledged.size;
    await group.play(25, false);
    expect(group.hasLostAll || group.acknowledged.size > before, `seed ${seed} takes writes in the end`).toBe(true);
    electionCount += group.primaries.size;
  }
  expect(electionCount).toBeGreaterThan(2 * seedCount);
}, 1_800_000);

it.each<Flaw>([
  'keeps its copy id without its data', 'stops waiting before the removal is stored',
  ...longOnly('does not save its state', 'leads before its election is stored'),
])('is seen to be broken where a member %s', async (flaw) => {
  const playAll = async () => {
    for (let seed = 1; seed <= 10_000; seed++) await new PlayedGroup(seed, flaw).play(faultTicks, true);
  };
  await expect(playAll()).rejects.toThrow(/two primaries|lacks an acknowledged write/);
});
