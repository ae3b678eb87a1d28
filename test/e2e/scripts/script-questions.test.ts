/**
 * Scripts whose commands the front door answers, such as INFO, while they hold shards that the front door sends others to: whoever
 * waits for whom, all get their answers.
 */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { gatherCrowd } from '../../support/crowd.ts';
import { sized } from '../../support/long-run.ts';
import { encodeCommand, type Word } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const seed = Number(process.env['TEST_SEED'] ?? 53);
const [rounds, pipeline] = [sized(10, 25), 12];
const names = ['a', 'b', 'c', 'd'];
/** Asks between two writes, and gives the difference that others have made, and what it asked. */
const asking = `
local before = redis.call('INCR', KEYS[1])
local info = redis.call('INFO', ARGV[1])
return {redis.call('INCR', KEYS[1]) - before, string.match(info, '# %a+')}`;
/** Does the same with a key that it makes up, so that it holds all shards. */
const askingAll = asking.replaceAll('KEYS[1]', "('made' .. ARGV[2])");

const crowd = gatherCrowd(3);

test(`scripts ask the front door while others use all shards (TEST_SEED=${seed})`, async () => {
  const sent = await Promise.all(crowd.clients.map(async (client, index) => {
    const random = new Random(seed + index);
    let count = 0;
    for (let round = 0; round < rounds; round++) {
      const kinds = Array.from({ length: 1 + random.below(pipeline) }, () => random.below(6));
      const commands = kinds.flatMap((kind): (readonly Word[])[] => {
        const key = names[random.below(names.length)]!;
        if (kind === 0) return [['EVAL', asking, 1, key, 'memory']];
        if (kind === 1) return [['EVAL', askingAll, 0, 'clients', key]];
        if (kind === 2) return [['MULTI'], ['EVAL', asking, 1, key, 'memory'], ['INFO', 'memory'], ['EXEC']];
        return kind === 3 ? [['MGET', ...names]] : kind === 4 ? [['INFO', 'stats']] : [['INCR', `own:${index}`]];
      });
      const answers = await client.pipeline(commands);
      const scripts = commands.flatMap(([name], i) => (name === 'EVAL' && commands[i - 1]?.[0] !== 'MULTI' ? [answers[i]] : name === 'EXEC' ? [(answers[i] as unknown[])[0]] : []));
      for (const answer of scripts) expect(answer).toEqual([1, expect.stringMatching(/^# (Memory|Clients)$/)]);
      count += scripts.length;
    }
    return count;
  }));
  const counts = await crowd.clients[0]!.call('MGET', ...names, ...names.map((name) => `made${name}`)) as (string | null)[];
  expect(counts.reduce((sum, written) => sum + Number(written), 0)).toBe(2 * sent.reduce((sum, count) => sum + count, 0));
});

test('a script that asks again and again can be killed', async () => {
  const [watcher, client] = crowd.clients;
  const killed = client!.call('EVAL', "while true do redis.call('INFO', 'server') end", 1, 'a');
  await until('it is killed', async () => await watcher!.call('SCRIPT', 'KILL') === 'OK');
  expect(await killed).toMatchObject({ text: expect.stringContaining('Script killed by user') });
});

test('a script goes on asking when its client has gone', async () => {
  const [watcher, client] = crowd.clients;
  client!.write(encodeCommand(['EVAL', "for i = 1, 50 do redis.call('INFO', 'server') end redis.call('SET', KEYS[1], 'done')", 1, 'a']));
  await watcher!.call('PING');
  client!.close();
  await until('it has come to its end', async () => await watcher!.call('EXISTS', 'a') === 1);
  expect(await watcher!.call('GET', 'a')).toBe('done');
});

test('a server stops in order while scripts ask', async () => {
  const server = await startTessera({ shards: 2 });
  const clients = await Promise.all(names.map(async () => await connect(server)));
  const command = encodeCommand(['EVAL', "for i = 1, 50 do redis.call('INFO', 'server') end return redis.call('DBSIZE')", 0]);
  for (const client of clients) client.write(Buffer.concat([command, command, command]));
  await clients[0]!.call('PING');
  await server.stop();
  expect(await server.exited).toBe(0);
  clients.forEach((client) => client.close());
});
