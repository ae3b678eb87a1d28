/** While shards load, the main thread takes messages to the doors. */
import { expect, test } from 'vitest';
import { sized } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

test('a message whose PUBLISH is answered comes before the next reply to each subscriber', async () => {
  const server = await startTessera({ shards: 1, config: { 'io-threads': '3', 'key-load-delay': '100000' } });
  const [admin, publisher, ...subscribers] = await Promise.all(Array.from({ length: 5 }, () => connect(server))) as [RespClient, RespClient, ...RespClient[]];
  await admin.call('DEBUG', 'POPULATE', 2000);
  admin.write('DEBUG RELOAD\r\n');
  await until('the server loads', async () => /^loading:1/m.test(String(await publisher.call('INFO', 'persistence'))));
  for (let i = 0; i < sized(80, 200); i++) {
    await Promise.all(subscribers.map((subscriber) => subscriber.call('SUBSCRIBE', 'news')));
    expect(await publisher.call('PUBLISH', 'news', i)).toBe(3);
    await Promise.all(subscribers.map(async (subscriber) => {
      expect(await subscriber.call('UNSUBSCRIBE')).toEqual(['message', 'news', String(i)]);
      await subscriber.readReply();
    }));
  }
  await server.kill();
});
