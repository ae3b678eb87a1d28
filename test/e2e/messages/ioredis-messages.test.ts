/** Messages with ioredis as applications use it: channels, patterns, keyspace events, and scripts that publish. */
import { Redis } from 'ioredis';
import { expect, test } from 'vitest';
import { isLong } from '../../support/long-run.ts';
import { borrowSubject } from '../../support/server-pool.ts';
import { startSubject } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

test('subscribers hear applications, scripts, transactions and keys', async () => {
  const server = await (isLong ? borrowSubject : startSubject)({ config: { 'notify-keyspace-events': 'Ex$' } });
  const { host, port } = server.address;
  const [subscriber, publisher] = [new Redis(port, host), new Redis(port, host)];
  const heard: string[] = [];
  subscriber.on('message', (channel, message) => heard.push(`${channel} ${message}`));
  subscriber.on('pmessage', (pattern, channel, message) => heard.push(`${pattern} ${channel} ${message}`));
  expect(await subscriber.subscribe('news', 'jobs')).toBe(2);
  expect(await subscriber.psubscribe('__keyevent@0__:*')).toBe(3);
  expect(await publisher.publish('news', 'one')).toBe(1);
  expect(await publisher.eval("return redis.call('publish', KEYS[1], ARGV[1])", 1, 'jobs', 'two')).toBe(1);
  expect(await publisher.multi().set('k', 'v').publish('news', 'three').exec()).toEqual([[null, 'OK'], [null, 1]]);
  await publisher.set('short', 'v', 'PX', 20);
  await until('the key has expired', async () => heard.length === 6);
  expect(heard).toEqual([
    'news one', 'jobs two', '__keyevent@0__:* __keyevent@0__:set k', 'news three', ...['set', 'expired'].map((event) => `__keyevent@0__:* __keyevent@0__:${event} short`),
  ]);
  await subscriber.unsubscribe('news', 'jobs');
  await subscriber.punsubscribe('__keyevent@0__:*');
  expect(await subscriber.get('k')).toBe('v');
  await Promise.all([subscriber.quit(), publisher.quit()]);
  await server.stop();
});
