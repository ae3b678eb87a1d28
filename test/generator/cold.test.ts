/**
 * Random commands on values that are on disk: all are there before each command, and nobody can tell but by OBJECT ENCODING. A collection that
 * was large once is compact when it comes back. The same with compressed values and lists, where OBJECT cannot tell either.
 */
import { expect, test } from 'vitest';
import { longOnly, sized } from '../support/long-run.ts';
import { hasReference } from '../support/redis-binary.ts';
import { connect, startReference, startTessera } from '../support/start-server.ts';
import { environment, runCampaign } from './campaign.ts';

const SEED = Number(process.env['TEST_SEED'] ?? 20261);
const commandCount = sized(1000, 4000);

test.runIf(hasReference()).each([...longOnly(1), 3])(`${commandCount} random commands agree with redis-server with %d shards while all values are on disk (TEST_SEED=${SEED})`, async (shards) => {
  const config = { maxmemory: '1gb', 'cold-directory': 'cold' };
  const [reference, subject] = await Promise.all([startReference(), startTessera({ environment, shards, config })]);
  const client = await connect(subject);
  expect(await client.call('DEBUG', 'SET-ALL-COLD', 1)).toBe('OK');
  expect(await runCampaign(reference, subject, { seed: SEED + shards, commandCount, ignored: 'OBJECT' })).toBeUndefined();
  client.close();
  await Promise.all([reference.stop(), subject.stop()]);
}, 300_000);

test.runIf(hasReference())(`${commandCount} random commands agree with redis-server while all values are compressed (TEST_SEED=${SEED})`, async () => {
  const config = { maxmemory: '1gb', 'value-compression': 'yes', 'list-compress-depth': '1' };
  const [reference, subject] = await Promise.all([startReference(), startTessera({ shards: 3, config })]);
  const client = await connect(subject);
  expect(await client.call('DEBUG', 'SET-ALL-COLD', 1)).toBe('OK');
  expect(await runCampaign(reference, subject, { seed: SEED, commandCount })).toBeUndefined();
  expect(await client.call('INFO', 'memory')).toMatch(/decompressions:[1-9]/);
  client.close();
  await Promise.all([reference.stop(), subject.stop()]);
}, 300_000);
