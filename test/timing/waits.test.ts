/** A wait ends soon after its timeout, and does not count as the time of a command. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { encodeCommand, type RespClient } from '../support/resp-client.ts';
import type { Reply } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { elapsedMsOf, expectBelow, mediansOf } from './medians.ts';

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 3 });
  client = await connect(server);
});
afterAll(() => server.kill());

it.each(['BLPOP a b 0.2', 'XREAD BLOCK 200 STREAMS a $', 'BZPOPMIN a 0.2'])('%s ends in time', async (line) => {
  const blockedMs = () => elapsedMsOf(() => client.call(...line.split(' ')));
  expectBelow(await mediansOf(blockedMs, () => elapsedMsOf(() => delay(200))), 10_000);
});

describe('SLOWLOG', () => {
  it.each(['wait 1 500', 'waitaof 0 1 500', 'blpop none 0.5'])('leaves out the blocked time of %s', async (line) => {
    const countedUsOf = (words: string[]) => async () => {
      await client.pipeline([['CONFIG', 'RESETSTAT'], words]);
      const stats = String(await client.call('INFO', 'commandstats'));
      return Number(new RegExp(`cmdstat_${words[0]}:calls=1,usec=(\\d+)`).exec(stats)![1]);
    };
    await client.call('CONFIG', 'SET', 'slowlog-log-slower-than', 400_000);
    await client.call('SLOWLOG', 'RESET');
    expectBelow(await mediansOf(countedUsOf(line.split(' ')), countedUsOf(['ping']), 3), 400_000);
    expect(await client.call('SLOWLOG', 'GET')).toEqual([]);
  });
});

describe('SLOWLOG after a slow command', () => {
  it('does not show those that had to wait for it', async () => {
    const guests = await Promise.all(Array.from({ length: 12 }, () => connect(server)));
    await client.call('CONFIG', 'SET', 'slowlog-log-slower-than', 100_000);
    const shownBehind = (sleepSeconds: number) => async () => {
      await client.call('SLOWLOG', 'RESET');
      // Every shard is asked for something while it sleeps, and then sleeps again.
      client.write(encodeCommand(['DEBUG', 'SLEEP', sleepSeconds]));
      for (const [i, guest] of guests.entries()) guest.write(`SET key:${i} v\r\nDBSIZE\r\n`);
      client.write(encodeCommand(['DEBUG', 'SLEEP', sleepSeconds]));
      for (const [i, guest] of guests.entries()) guest.write(`GET key:${i}\r\n`);
      for (const guest of guests) for (let replies = 0; replies < 3; replies++) await guest.readReply();
      for (let replies = 0; replies < 2; replies++) await client.readReply();
      const names = ((await client.call('SLOWLOG', 'GET', -1)) as Reply[][]).map((entry) => (entry[3] as string[])[0]);
      expect(names.filter((name) => name === 'DEBUG').length).toBeGreaterThanOrEqual(sleepSeconds > 0 ? 2 : 0);
      return names.filter((name) => name !== 'DEBUG').length;
    };
    expectBelow(await mediansOf(shownBehind(0.2), shownBehind(0)), guests.length / 2);
    for (const guest of guests) guest.close();
  });
});
