/** A caching client that waits for a key is told of the writes before the one that serves it, and of none behind it. */
import { expect, test } from 'vitest';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

test('the reply to a blocking command has its place among the invalidations, whichever shards have the keys', async () => {
  const server = await borrowTessera();
  const [cache, writer] = await Promise.all([connect(server), connect(server)]);
  await cache.callRaw('HELLO', '3');
  await cache.call('CLIENT', 'TRACKING', 'on');
  for (let round = 0; round < 12; round++) {
    const [before, behind] = [`before${round}`, `behind${round}`];
    await cache.pipelineRaw([['GET', before], ['GET', behind]]);
    cache.write('BLPOP queue 0\r\n');
    await until('the client waits', async () => String(await writer.call('INFO', 'clients')).includes('blocked_clients:1'));
    await writer.pipeline([['SET', before, 'x'], ['RPUSH', 'queue', 'element'], ['SET', behind, 'x']]);
    const heard = [await cache.readReply(), await cache.readReply(), await cache.readReply()];
    expect(heard.map((bytes) => String(bytes).trim().split('\r\n').at(-1))).toEqual([before, 'element', behind]);
  }
  await server.stop();
});
