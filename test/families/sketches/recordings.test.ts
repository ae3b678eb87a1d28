import { beforeAll, describe, expect, it } from 'vitest';
import type { Server } from '../../support/server.ts';
import { readScenes, replayScenes, startWithReplica, type Step } from '../replay.ts';
import { bulkOf, itemsOf } from './payloads.ts';

const scenes = readScenes('redis-8.8-sketches');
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
  let replica: Server;
  beforeAll(async () => {
    ({ server, replica } = await startWithReplica());
  });

  it.each([2, 3] as const)('answer as Redis 8.8 does in RESP%i', async (protocol) => {
    expect(await replayScenes(server, [...long, joined], { protocol, comparable, isExcepted })).toEqual([]);
  });

  it('have no events, and leave a replica equal', async () => {
    expect(await replayScenes(server, long, { protocol: 2, comparable, isExcepted, withEvents: true, replica })).toEqual([]);
  });
});
