/** `timeout` closes clients that are idle, and nobody who waits for something or is told of something. */
import { expect, test } from 'vitest';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { pass } from '../../support/server-time.ts';
import { connect, startRedis, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

/** What each kind of client sends before it falls silent. */
const idle = {
  'that has sent nothing': '',
  'that has had a reply': 'PING\r\n',
  'in a transaction': 'MULTI\r\nPING\r\n',
  'within a command': '*2\r\n$4\r\nECHO\r\n$100\r\nhalf',
  'without replies': 'CLIENT REPLY OFF\r\n',
  'whose keys nobody changes': 'HELLO 3\r\nCLIENT TRACKING ON\r\nGET quiet\r\n',
  'that may become a replica': 'REPLCONF listening-port 1\r\n',
};
const busy = {
  'that sees what others do': 'MONITOR\r\n',
  'with a channel': 'SUBSCRIBE a\r\n',
  'with a channel, over RESP3': 'HELLO 3\r\nSUBSCRIBE a\r\n',
  'with a pattern': 'PSUBSCRIBE a*\r\n',
  'with a sharded channel': 'SSUBSCRIBE a\r\n',
  'that waits for a key': 'BLPOP none 0\r\n',
  'that waits for replicas': 'WAIT 2 0\r\n',
  'whose keys others change': 'HELLO 3\r\nCLIENT TRACKING ON BCAST\r\n',
  'that is a replica': 'PSYNC ? -1\r\n',
};

/** Returns the kinds of clients that are still there once an idle one has been closed for each of `idle`, after `timeoutSeconds`. */
async function kindsLeft(server: Server, timeoutSeconds: number, stepMs: number): Promise<string[]> {
  const writer = await connect(server);
  const clients = new Map<string, RespClient>();
  const open = async (kinds: Readonly<Record<string, string>>): Promise<void> => {
    for (const [kind, text] of Object.entries(kinds)) {
      const client = await connect(server);
      client.write(text);
      clients.set(kind, client);
    }
  };
  await open(busy);
  await writer.call('CONFIG', 'SET', 'timeout', timeoutSeconds);
  await open(idle);
  await until('idle clients are closed', async () => {
    await writer.call('SET', 'key', 1);
    await pass(writer, stepMs);
    return Object.keys(idle).every((kind) => clients.get(kind)!.closed);
  });
  const left = [...clients].filter(([, client]) => !client.closed).map(([kind]) => kind);
  for (const client of [writer, ...clients.values()]) client.close();
  return left;
}

test('idle clients are closed, and no others', async () => {
  // Replicas that say nothing have a time of their own.
  const config = { 'repl-timeout': '1000000000' };
  const servers = await Promise.all([startTessera({ shards: 2, config }), ...(hasRedis() ? [startRedis({ config })] : [])]);
  const left = await Promise.all(servers.map((server, i) => (i === 0 ? kindsLeft(server, 100, 60_000) : kindsLeft(server, 3, 100))));
  for (const kinds of left) expect(kinds).toEqual(Object.keys(busy));
  await Promise.all(servers.map((server) => server.stop()));
});
