/** Slots move whole between Tesseras while clients send transactions: each is executed once, in one place, or sent on. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isLong } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { connect } from '../support/start-server.ts';
import type { Word } from '../support/resp-client.ts';
import { until } from '../support/until.ts';
import { migrate } from './migration-support.ts';
import { MixedCluster } from './mixed-cluster.ts';
import type { ClusterMember } from './mixed-cluster.ts';

/** Hash tags whose keys are in the slots 0, 1 and 5. */
const tags = ['{06S}', '{Qi}', '{460}'];

describe.runIf(isLong && hasRedis())('transactions on slots that move', () => {
  let cluster: MixedCluster;
  let members: [ClusterMember, ClusterMember];
  const end = new AbortController();
  let executed = 0;
  let sentOn = 0;
  const wrong: unknown[] = [];

  beforeAll(async () => {
    cluster = await MixedCluster.start(['tessera', 'tessera', 'tessera'], {}, { shards: 2 });
    await cluster.create();
    members = cluster.members.slice(0, 2) as typeof members;
  });

  afterAll(async () => {
    await cluster.stop();
  });

  /** Increments two keys together until the end, and returns how often that was acknowledged. */
  async function write(key: string, between: readonly (readonly Word[])[]): Promise<number> {
    const clients = await Promise.all(members.map(async ({ server }) => await connect(server)));
    let acknowledged = 0;
    for (let at = 0; !end.signal.aborted;) {
      const replies = await clients[at]!.pipeline([['MULTI'], ['INCR', `${key}a`], ...between, ['INCR', `${key}b`], ['EXEC']]);
      const outcome = replies.at(-1);
      if (Array.isArray(outcome)) {
        acknowledged++;
        executed++;
        if (outcome[0] !== acknowledged || outcome.at(-1) !== acknowledged) wrong.push([key, acknowledged, outcome]);
      } else {
        at = 1 - at;
        sentOn++;
      }
    }
    for (const client of clients) client.close();
    return acknowledged;
  }

  test('are counted exactly', async () => {
    const keys = tags.flatMap((tag) => [`${tag}plain`, `${tag}mixed`]);
    const writers = keys.map((key) => write(key, key.endsWith('mixed') ? [['CONFIG', 'GET', 'port']] : []));
    const [first, second] = members;
    for (const [from, to] of [[first, second], [second, first]] as const) {
      const before = executed;
      await until('transactions are executed', () => executed > before + 200, 20_000);
      await migrate(from, to, 0, 100);
    }
    end.abort();
    const acknowledged = await Promise.all(writers);
    for (const [i, key] of keys.entries()) {
      expect(await first.client.call('MGET', `${key}a`, `${key}b`)).toEqual([String(acknowledged[i]), String(acknowledged[i])]);
    }
    expect(wrong).toEqual([]);
    expect(sentOn).toBeGreaterThan(0);
  });
});
