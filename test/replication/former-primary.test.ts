/** A primary that was cut from its replica goes on writing, and then follows it: it tells what is lost by that. */
import { afterEach, describe, expect, it } from 'vitest';
import { claimPort } from '../support/free-port.ts';
import { longOnly } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import { Relay } from '../support/relay.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
const waitMs = 60_000;
const servers: Server[] = [];

afterEach(async () => {
  for (const server of servers.splice(0)) await server.kill();
});

async function start(kind: 'tessera' | 'redis-server'): Promise<{ server: Server; client: RespClient }> {
  const server = await (kind === 'tessera' ? startTessera({ shards: 2, readyTimeoutMs: waitMs }) : startRedis());
  servers.push(server);
  return { server, client: await connect(server, 'tcp', waitMs) };
}

async function infoOf(client: RespClient): Promise<string> {
  return String(await client.call('INFO', 'replication'));
}

describe('a former primary', () => {
  it.each(['tessera', ...longOnly('redis-server')] as const)('knows how much of its data its successor, a %s, never had', async (kind) => {
    if (kind === 'redis-server' && !hasRedis()) return;
    const [former, successor] = [await start('tessera'), await start(kind)];
    const relay = await Relay.open('127.0.0.1', await claimPort(), former.server.address.port);
    await former.client.call('SET', 'both', 1);
    await successor.client.call('REPLICAOF', '127.0.0.1', relay.port);
    await until('the link is up', async () => (await infoOf(successor.client)).includes('master_link_status:up'), waitMs);
    await former.client.call('SET', 'both', 2);
    expect(await former.client.call('WAIT', 1, waitMs)).toBe(1);
    relay.close();
    await until('the replica is gone', async () => (await infoOf(former.client)).includes('connected_slaves:0'), waitMs);
    await former.client.pipeline([['SET', 'mine', 1], ['INCR', 'mine'], ['RPUSH', 'list', 'a', 'b']]);
    await successor.client.call('REPLICAOF', 'NO', 'ONE');
    await successor.client.call('SET', 'theirs', 1);
    await former.client.call('REPLICAOF', '127.0.0.1', successor.server.address.port);
    await until('it follows', async () => (await infoOf(former.client)).includes('master_link_status:up'), waitMs);
    const info = await infoOf(former.client);
    expect(info).toContain('lost_repl_commands:3\r\n');
    const lostBytes = /lost_repl_bytes:(\d+)/.exec(info)![1];
    expect(former.server.log).toContain(`The new primary never had the last ${lostBytes} bytes of this server's stream, which are lost (commands that changed data: 3)`);
    expect(await former.client.call('MGET', 'both', 'mine', 'theirs')).toEqual(['2', null, '1']);
    former.client.close();
    successor.client.close();
  }, timeoutMs);
});
