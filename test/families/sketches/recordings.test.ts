import { beforeAll, describe, expect, it } from 'vitest';
import type { Server } from '../../support/server.ts';
import { connect } from '../../support/start-server.ts';
import { loadRecordedFile, readScenes, replayScenes, startWithReplica, type Step } from '../replay.ts';
import { isLong } from '../../support/long-run.ts';
import { bulkOf, itemsOf } from './payloads.ts';

/** Redis 8.8 refuses a negative increment, which 8.12 takes. */
const scenes = readScenes('redis-8.8-sketches').map((scene) => scene.filter(({ r2 }) => !r2.includes('CMS: Number cannot be negative')));
const long = scenes.filter((scene) => scene.length > 3);
/** The many short scenes use two keys, and are played as one. */
const joined = scenes.filter((scene) => scene.length <= 3).flatMap((scene) => [...scene, { c: ['MSET', 'k', '', 'd', ''], r2: '+OK\r\n' }, { c: ['DEL', 'k', 'd'], r2: ':2\r\n' }]);

/** Payloads are compared by their items, since Redis compresses strings and has another RDB version. */
function comparable(reply: string, { c }: Step): string {
  if (c[0] !== 'DUMP' || !/^\$\d/.test(reply)) return reply;
  const { id, items } = itemsOf(bulkOf(reply));
  return [id, ...items].map((item) => item.toString(Buffer.isBuffer(item) ? 'hex' as never : undefined)).join(' ');
}

/** Redis 8.8 estimates `nan` for a t-digest of one observation, and leaves that out of its DUMP. t-digest.test.ts has our answers. */
const single = scenes.find((scene) => scene[1]?.c.join(' ') === 'TDIGEST.ADD k 75.76')!;
const isExcepted = (step: Step): boolean => single.includes(step) && /^(DUMP|TDIGEST\.(QUANTILE|CDF|TRIMMED_MEAN))$/.test(step.c[0]!);

describe('sketches', () => {
  let server: Server;
  let replica: Server | undefined;
  beforeAll(async () => {
    ({ server, replica } = await startWithReplica());
  });

  it.each([2, 3] as const)('answer as Redis 8.8 does in RESP%i', async (protocol) => {
    expect(await replayScenes(server, [...long, joined], { protocol, comparable, isExcepted })).toEqual([]);
  });

  it.runIf(isLong)('have no events, and leave a replica equal', async () => {
    expect(await replayScenes(server, long, { protocol: 2, comparable, isExcepted, withEvents: true, replica })).toEqual([]);
  });

  it('work in scripts and transactions, and break a WATCH', async () => {
    const [client, other] = [await connect(server), await connect(server)];
    const script = "redis.call('BF.ADD', KEYS[1], 'a') return redis.call('BF.MEXISTS', KEYS[1], 'a', 'b')";
    expect(await client.pipeline([['FLUSHALL'], ['EVAL', script, 1, 'bf'], ['MULTI'], ['CF.ADD', 'cf', 'a'], ['BF.ADD', 'new', 'a'], ['EXEC'], ['WATCH', 'cf']]))
      .toEqual(['OK', [1, 0], 'OK', 'QUEUED', 'QUEUED', [1, 1], 'OK']);
    await other.call('CF.DEL', 'cf', 'a');
    expect((await client.pipeline([['MULTI'], ['CF.ADD', 'cf', 'b'], ['EXEC']]))[2]).toBeNull();
    expect(await replayScenes(server, [[]], { protocol: 2, keepsData: true, replica })).toEqual([]);
    for (const each of [client, other]) each.close();
  });

  it('have ACL categories of their own, and need the right to read the sources of a merge', async () => {
    const client = await connect(server);
    const replies = await client.pipeline([
      ['CMS.INITBYDIM', 'mine', 5, 5], ['CMS.INITBYDIM', 'theirs', 5, 5], ['ACL', 'SETUSER', 'counter', 'on', 'nopass', '~mine', '+@cms'], ['AUTH', 'counter', 'x'],
      ['CMS.MERGE', 'mine', 1, 'mine'], ['CMS.MERGE', 'mine', 1, 'theirs'], ['BF.EXISTS', 'mine', 'a'],
    ]);
    client.close();
    expect(replies.slice(4)).toMatchObject(['OK', { text: expect.stringMatching(/^NOPERM .* key/) }, { text: expect.stringMatching(/^NOPERM .*'bf.exists'/) }]);
  });

  it('load from an RDB file of Redis 8.8, and answer as they did there', async () => {
    const client = await connect(server);
    await client.call('CONFIG', 'SET', 'skip-unreadable-keys', 'yes');
    client.close();
    await loadRecordedFile(server, 'redis-8.8-modules');
    const steps = readScenes('redis-8.8-modules.answers')[0]!.filter(({ c }) => /^(BF|CF|CMS|TOPK|TDIGEST)\./.test(c[0]!));
    expect(steps).toHaveLength(9);
    expect(await replayScenes(server, [steps], { protocol: 2, keepsData: true })).toEqual([]);
  });

  it('follow CONFIG SET', async () => {
    const client = await connect(server);
    const replies = await client.pipeline([['CONFIG', 'SET', 'bf-error-rate', 0.001, 'bf-initial-size', 5000], ['BF.ADD', 'set', 'a'], ['BF.DEBUG', 'set']]);
    client.close();
    expect(replies[2]).toEqual(['size:1', expect.stringContaining('capacity:5000 size:1 ratio:0.0005')]);
  });
});
