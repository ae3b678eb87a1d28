import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Control } from '../../../src/channel/control.ts';

/** Returns the owners of three shards that are settled while worker 0 has shard 2, which it drops in the third pause if it `drops`. */
async function settledOwners(drops: boolean): Promise<number[]> {
  const { owners } = Control.create(3).locks;
  let pauseCount = 0;
  owners.count = 3;
  owners.tryHold(2, 0);
  await owners.settle(async () => { if (++pauseCount === 3 && drops) owners.drop(2); });
  if (!drops) owners.drop(2);
  return [0, 1, 2].map((shard) => owners.ownerOf(shard));
}

test('a shard that is in a step of another worker is settled on its own', async () => {
  expect(await settledOwners(true)).toEqual([0, 1, 2]);
});

test('a shard that another worker keeps stays there', async () => {
  expect(await settledOwners(false)).toEqual([0, 1, 0]);
});

test('the end of a rest wakes workers, but asks for none where there is none, as on a witness', async () => {
  const { owners } = Control.create(1).locks;
  const needed = owners.untilNeeded().then(() => 'woken');
  owners.setRestMs(0);
  expect(await Promise.race([needed, delay(20, 'asleep')])).toBe('asleep');
  owners.count = 1;
  owners.setRestMs(0);
  expect(await needed).toBe('woken');
});
