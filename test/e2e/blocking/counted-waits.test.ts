/** A blocked command counts in the statistics and the slow log when it ends. redis-server passes these tests too. */
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { hasReference } from '../../support/redis-binary.ts';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startReference, startTessera } from '../../support/start-server.ts';
import { patienceMs, until } from '../../support/until.ts';

/** The slow log may get its entry from another thread. */
const patiently = { timeout: patienceMs };

describe.each<readonly [string, () => Promise<Server>]>([
  ['one door', () => startTessera({ shards: 2, config: { 'io-threads': '1' } })],
  ['several doors', () => startTessera({ shards: 2, config: { 'io-threads': '2' } })],
  ...(hasReference() ? [['redis-server', () => startReference()] as const] : []),
])('with %s', (_, start) => {
  let server: Server;
  let admin: RespClient;

  beforeAll(async () => {
    server = await start();
    admin = await connect(server);
    await admin.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0);
  });
  afterAll(() => server.kill());
  beforeEach(async () => {
    await admin.pipeline([['FLUSHALL'], ['CONFIG', 'RESETSTAT'], ['SLOWLOG', 'RESET']]);
  });

  const isBlocked = async () => String(await admin.call('INFO', 'clients')).includes('blocked_clients:1\r');

  async function block(...words: Word[]): Promise<{ waiter: RespClient; id: number }> {
    const waiter = await connect(server);
    onTestFinished(() => waiter.close());
    const id = Number(await waiter.call('CLIENT', 'ID'));
    waiter.write(encodeCommand(words));
    await until('the client is blocked', isBlocked);
    return { waiter, id };
  }

  /** Returns the calls, rejected calls and failed calls of a command, and its entries in the slow log. */
  async function countsOf(name: string): Promise<unknown[]> {
    const line = new RegExp(`cmdstat_${name}:calls=(\\d+),.*rejected_calls=(\\d+),failed_calls=(\\d+)`);
    const counts = line
      .exec(String(await admin.call('INFO', 'commandstats')))
      ?.slice(1)
      .map(Number) ?? [0, 0, 0];
    const entries = (await admin.call('SLOWLOG', 'GET', -1)) as [number, number, number, string[]][];
    return [...counts, ...entries.map((entry) => entry[3].join(' ')).filter((text) => text.startsWith(name))];
  }

  test.each(['a', 'a b c d'])(
    'one that waits for %s counts when it is served, with all its arguments',
    async (keys) => {
      const { waiter } = await block('blpop', ...keys.split(' '), 0);
      expect(await countsOf('blpop')).toEqual([0, 0, 0]);
      await admin.call('RPUSH', 'a', 1);
      await waiter.readReply();
      await expect.poll(() => countsOf('blpop'), patiently).toEqual([1, 0, 0, `blpop ${keys} 0`]);
    },
  );

  test('one that need not wait counts once, and one that times out has not failed', async () => {
    await admin.pipeline([
      ['RPUSH', 'a', 1],
      ['brpop', 'a', 0],
    ]);
    expect(await admin.call('blpop', 'a', '0.01')).toBeNull();
    expect((await countsOf('brpop')).slice(0, 3)).toEqual([1, 0, 0]);
    await expect.poll(() => countsOf('blpop'), patiently).toEqual([1, 0, 0, 'blpop a 0.01']);
  });

  test.each([
    ['ERROR', 1],
    ['TIMEOUT', 0],
  ])('CLIENT UNBLOCK %s', async (how, failedCount) => {
    const { waiter, id } = await block('bzpopmin', 'a', 0);
    await admin.call('CLIENT', 'UNBLOCK', id, how);
    await waiter.readReply();
    await expect.poll(() => countsOf('bzpopmin'), patiently).toEqual([1, 0, failedCount, 'bzpopmin a 0']);
  });

  test('one that is woken with an error has failed once', async () => {
    await admin.call('XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM');
    const { waiter } = await block('xreadgroup', 'GROUP', 'g', 'c', 'BLOCK', 0, 'STREAMS', 's', '>');
    await admin.call('DEL', 's');
    await waiter.readReply();
    await expect
      .poll(() => countsOf('xreadgroup'), patiently)
      .toEqual([1, 0, 1, 'xreadgroup GROUP g c BLOCK 0 STREAMS s >']);
  });

  test('one whose client leaves does not count', async () => {
    (await block('blpop', 'a', 0)).waiter.close();
    await until('the client has gone', async () => !(await isBlocked()));
    expect(await countsOf('blpop')).toEqual([0, 0, 0]);
  });

  test('one whose user loses its rights is rejected', async () => {
    onTestFinished(async () => void (await admin.call('ACL', 'SETUSER', 'default', '+blpop')));
    const { waiter } = await block('blpop', 'a', 0);
    await admin.pipeline([
      ['ACL', 'SETUSER', 'default', '-blpop'],
      ['RPUSH', 'a', 1],
    ]);
    expect(String(await waiter.readReply())).toMatch(/^-NOPERM/);
    await expect.poll(() => countsOf('blpop'), patiently).toEqual([0, 1, 0]);
  });
});
