/** Subscribers of a member whose group has no majority. */
import { once } from 'node:events';
import { Redis } from 'ioredis';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { say } from '../forward/support.ts';
import { ask, detectsFailures, killMembers, restart, settled, startMembers, viewOf } from '../group/members.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong } from '../support/long-run.ts';
import { until } from '../support/until.ts';
import { next, open } from './support.ts';

afterEach(killMembers);

test.runIf(isLong)('ioredis is subscribed again after an outage, and other clients are told of that', async () => {
  const httpPort = await claimPort();
  const config = { appendonly: 'yes', ...detectsFailures };
  const members = await startMembers(config, { witness: 'yes', 'http-port': String(httpPort) });
  const [witness, others] = [members[2], members.slice(0, 2)];
  const subscriber = new Redis(witness.address.port, '127.0.0.1').on('error', () => {});
  onTestFinished(() => subscriber.disconnect());
  await subscriber.subscribe('news');
  await subscriber.psubscribe('n*');
  await Promise.all(others.map((server) => server.kill()));
  await until('the majority is lost', async () => (await viewOf(witness)).state === 'no-majority');

  expect(await say(await open(witness), 'PUBLISH news lost')).toEqual([expect.stringMatching(/^-MASTERDOWN/)]);
  const headers = { Authorization: 'Bearer any' };
  const response = await fetch(`http://127.0.0.1:${httpPort}/subscribe/news`, { headers });
  expect(await response.text()).toContain('MASTERDOWN');
  const replies = ['SUBSCRIBE', 'PSUBSCRIBE', 'SSUBSCRIBE'].map(async (command) => {
    const client = await open(witness);
    client.write(`${command} other\r\n`);
    return await next(client);
  });
  expect(await Promise.all(replies)).toEqual(['closed', 'closed', 'closed']);

  await settled([...(await Promise.all(others.map((server) => restart(server)))), witness]);
  const heard = Promise.all([once(subscriber, 'message'), once(subscriber, 'pmessage')]);
  await until('both subscriptions are back', async () => (await ask(witness, 'PUBLISH', 'news', 'back')) === 2);
  expect((await heard).map((words) => words.at(-1))).toEqual(['back', 'back']);
});
