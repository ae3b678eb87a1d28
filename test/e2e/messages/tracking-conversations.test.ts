/** What clients are told of keys that they cache, in random conversations, has to be what redis-server tells them. */
import { expect, test } from 'vitest';
import { hasRedis } from '../../support/redis-binary.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect, startRedis } from '../../support/start-server.ts';
import { drawSteps, talk } from '../../support/tracking-conversation.ts';

const conversations = 2;
const stepCount = 80;

test.runIf(hasRedis())('clients are told what redis-server tells them, message by message', async () => {
  const [tessera, redis] = await Promise.all([borrowTessera(), startRedis()]);
  const first = Number(process.env['TEST_SEED'] ?? 37);
  for (let seed = first; seed < first + conversations; seed++) {
    const steps = drawSteps(seed, stepCount);
    const [got, expected] = await Promise.all([tessera, redis].map((server) => talk(() => connect(server), steps)));
    const at = got!.findIndex((heard, i) => heard.join('\n') !== expected![i]!.join('\n'));
    expect({ seed, at, step: steps[at], heard: got![at] }).toEqual({ seed, at, step: steps[at], heard: expected![at] });
  }
  await Promise.all([tessera.stop(), redis.stop()]);
});
