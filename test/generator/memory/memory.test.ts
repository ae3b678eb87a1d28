/** Fixed seeds of the campaign under a memory limit. `npm run fuzz:memory` plays new ones. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { memoryReturn } from '../../../src/base/system-memory.ts';
import { isLong } from '../../support/long-run.ts';
import { Model } from './model.ts';
import { mib, type Plan } from './plan.ts';
import { Story } from './story.ts';

const seed = Number(process.env['TEST_SEED'] ?? 20_261);
const small: Partial<Plan> = {
  limit: 'maxmemory',
  limitBytes: 2 * mib,
  policy: 'noeviction',
  clientCount: 1,
  kinds: ['text', 'json', 'feed', 'list', 'stream'],
  valueBytes: 20_000,
  shards: 2,
};

let model: Model;

beforeAll(async () => {
  model = await Model.start();
});
afterAll(() => model.node.kill());

test(`a server keeps the rules of a tight maxmemory (TEST_SEED=${seed})`, async () => {
  const { findings, counts, overcommit } = await new Story(model, { seed, plan: small }).play();
  expect(findings).toEqual([]);
  expect(overcommit).toBeGreaterThan(1.5);
  expect(counts.refused).toBeGreaterThan(0);
});

test.runIf(isLong)(`so does a cache with several clients (TEST_SEED=${seed})`, async () => {
  const plan = { ...small, policy: 'allkeys-lru', clientCount: 3 };
  const { findings, counts } = await new Story(model, { seed, plan }).play();
  expect(findings).toEqual([]);
  expect(counts.evicted).toBeGreaterThan(0);
});

test.runIf(isLong && memoryReturn() !== undefined)(`and a process at its limit (TEST_SEED=${seed})`, async () => {
  const plan: Partial<Plan> = { ...small, limit: 'maxmemory-process', limitBytes: 256 * mib, valueBytes: 200_000 };
  const { findings, counts } = await new Story(model, { seed, plan }).play();
  expect(findings).toEqual([]);
  expect(counts.refused).toBeGreaterThan(0);
});
