/** Queues get from Tessera what they get from redis-server, byte for byte. */
import { expect, test } from 'vitest';
import { isLong, longOnly } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { borrowTessera } from '../support/server-pool.ts';
import { startReference } from '../support/start-server.ts';
import { playQueueCalls, readRecordedCalls } from './queue-calls.ts';

test.each([...longOnly(1), 3])('calls of queues are answered as recorded, shards: %i', async (shards) => {
  expect(await playQueueCalls(await borrowTessera({ shards }))).toEqual(readRecordedCalls());
});

test.runIf(isLong && hasRedis())('redis-server answers as recorded', async () => {
  expect(await playQueueCalls(await startReference())).toEqual(readRecordedCalls());
});
