/** A client that is closed has been told to empty its cache, since some libraries never see the close. */
import { afterEach, expect, test } from 'vitest';
import { say } from '../forward/support.ts';
import { ask, detectsFailures, killMembers, startMembers } from '../group/members.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { cutOff, next, open } from './support.ts';

const forgetAll = '>2 $10 invalidate _';

afterEach(killMembers);

async function caching(server: Server, options = 'on'): Promise<RespClient> {
  const client = await open(server);
  expect((await say(client, 'HELLO 3', `CLIENT TRACKING ${options}`, 'GET price')).slice(1)).toEqual(['+OK', '_']);
  return client;
}

/** Returns the last thing that a client gets before it is closed. */
async function lastWords(client: RespClient): Promise<string> {
  let last = '';
  for (let text = await next(client); text !== 'closed'; text = await next(client)) last = text;
  return last;
}

test.each([
  ['is killed', (primary: Server) => primary.kill()],
  ['is cut off', cutOff],
])('when the primary %s', async (name, fail) => {
  const servers = await startMembers({ 'enable-debug-command': 'yes', ...detectsFailures }, { witness: 'yes' });
  const [primary, replica, witness] = servers;
  const surviving = name === 'is killed' ? [replica, witness] : servers;
  const clients = await Promise.all(surviving.flatMap((server) => [caching(server), caching(server, 'on BCAST')]));
  const [listener, target] = [await caching(witness), await open(replica)];
  await say(listener, 'SUBSCRIBE news +switch-master');
  const id = Number(await target.call('CLIENT', 'ID'));
  await say(target, 'SUBSCRIBE __redis__:invalidate');
  await caching(witness, `on REDIRECT ${id}`);

  await fail(primary, servers);
  expect(await Promise.all([...clients, listener].map(lastWords))).toEqual([...clients, listener].map(() => forgetAll));
  expect(await lastWords(target)).toBe('*3 $7 message $20 __redis__:invalidate $-1');
});

test('when it is killed or its member stops, but not when it quits', async () => {
  const servers = await startMembers({}, { witness: 'yes' });
  for (const server of servers.toReversed()) {
    const [killed, quitting] = [await caching(server), await caching(server)];
    expect(await ask(server, 'CLIENT', 'KILL', 'ID', Number(await killed.call('CLIENT', 'ID')))).toBe(1);
    quitting.write('QUIT\r\n');
    expect([await next(killed), await next(killed), await lastWords(quitting)]).toEqual([forgetAll, 'closed', '+OK']);
  }
  const clients = await Promise.all(servers.map((server) => caching(server)));
  for (const i of [2, 1, 0]) {
    await servers[i]!.stop();
    expect(await lastWords(clients[i]!)).toBe(forgetAll);
  }
});
