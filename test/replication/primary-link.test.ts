/** What a replica tells of its connection to the primary, in INFO and CLIENT LIST, and that the connection can be closed there. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
const waitMs = 60_000;
let primary: Server;
let replica: Server;
let client: RespClient;

beforeAll(async () => {
  primary = await startTessera({ shards: 1, readyTimeoutMs: waitMs });
  replica = await startTessera({ shards: 2, readyTimeoutMs: waitMs, config: { replicaof: ['127.0.0.1', String(primary.address.port)] } });
  client = await connect(replica, 'tcp', waitMs);
}, timeoutMs);

afterAll(async () => {
  client.close();
  for (const server of [primary, replica]) await server.kill();
});

async function figures(): Promise<Map<string, string>> {
  const text = String(await client.call('INFO', 'replication'));
  return new Map(text.split('\r\n').map((line) => line.split(':') as [string, string]));
}

async function fieldOf(asker: RespClient, field: string): Promise<string> {
  return new RegExp(`^${field}:(.*)\r$`, 'm').exec(String(await asker.call('INFO', 'all')))?.[1] ?? '';
}

/** Waits until the link is up, and returns the figures of that moment. */
async function whenUp(attempts: string): Promise<Map<string, string>> {
  return await until('the link is up', async () => {
    const now = await figures();
    return now.get('master_link_status') === 'up' && now.get('master_total_sync_attempts') === attempts ? now : undefined;
  }, waitMs);
}

const isLongDown = async () => Number((await figures()).get('master_link_down_since_seconds')) >= 1;

it('counts attempts to connect, and the time for which the link was up and down', async () => {
  const first = await whenUp('1');
  expect([first.get('master_current_sync_attempts'), first.get('total_disconnect_time_sec')]).toEqual(['1', '0']);
  await until('the link is up for a second', async () => Number((await figures()).get('master_link_up_since_seconds')) >= 1, waitMs);
  process.kill(primary.pid, 'SIGSTOP');
  expect(await client.call('CLIENT', 'KILL', 'TYPE', 'master')).toBe(1);
  await until('the link is down for a second', isLongDown, waitMs).finally(() => process.kill(primary.pid, 'SIGCONT'));
  const second = await whenUp('2');
  expect(second.get('master_current_sync_attempts')).toBe('1');
  expect(Number(second.get('total_disconnect_time_sec'))).toBeGreaterThanOrEqual(1);
  await expect.poll(() => replica.log).toContain('Master accepted a Partial Resynchronization');
}, timeoutMs);

it('counts and shows the commands of the primary', async () => {
  await whenUp('2');
  const [writer, monitor] = [await connect(primary, 'tcp', waitMs), await connect(replica, 'tcp', waitMs)];
  await expect.poll(() => fieldOf(client, 'connected_clients')).toBe('3');
  await client.pipeline([['CONFIG', 'RESETSTAT'], ['CONFIG', 'SET', 'slowlog-log-slower-than', 0]]);
  await monitor.call('MONITOR');
  await writer.pipeline([['INCRBY', 'n', 2], ['INCRBY', 'n', 2], ['PUBLISH', 'channel', 'message'], ['WAIT', 1, 0]]);
  await until('both are counted', async () => (await fieldOf(client, 'cmdstat_incrby')).startsWith('calls=2,'), waitMs);
  await until('the message is counted', async () => (await fieldOf(client, 'cmdstat_publish')).startsWith('calls=1,'), waitMs);
  const shown = await until('the monitor is shown one', async () => /\[.*"INCRBY".*/.exec(String(await monitor.readReply()))?.[0], waitMs);
  expect(shown).toBe(`[0 127.0.0.1:${primary.address.port}] "INCRBY" "n" "2"`);
  expect(String(await client.call('SLOWLOG', 'GET', -1))).toMatch(new RegExp(`,\\d{10},\\d+,INCRBY,n,2,127.0.0.1:${primary.address.port}`));
  await client.call('CONFIG', 'SET', 'slowlog-log-slower-than', 10_000);
  expect(await fieldOf(writer, 'connected_clients')).toBe('1');
  for (const each of [writer, monitor]) each.close();
}, timeoutMs);

it('needs no full sync after CLIENT KILL of the address, also in the middle of the stream', async () => {
  await whenUp('2');
  const writer = await connect(primary, 'tcp', waitMs);
  // While the shards of the replica sleep, the command of the primary has begun and cannot end.
  const [sleeper, received] = [await connect(replica, 'tcp', waitMs), await fieldOf(client, 'total_net_repl_input_bytes')];
  const slept = sleeper.call('DEBUG', 'SLEEP', 0.5);
  await client.call('PING');
  await writer.call('INCRBY', 'n', 3);
  await until('the command has come', async () => await fieldOf(client, 'total_net_repl_input_bytes') !== received, waitMs);
  expect(await client.call('CLIENT', 'KILL', `127.0.0.1:${primary.address.port}`)).toBe('OK');
  await slept;
  await whenUp('3');
  expect([await fieldOf(writer, 'sync_full'), await fieldOf(writer, 'sync_partial_ok')]).toEqual(['1', '2']);
  expect(await writer.call('WAIT', 1, 0)).toBe(1);
  expect(await client.call('GET', 'n')).toBe('7');
  for (const each of [writer, sleeper]) each.close();
}, timeoutMs);

it.runIf(process.platform === 'linux')('connects from bind-source-addr, or from any address if that is not possible', async () => {
  for (const [source, used] of [['127.0.0.9', '127.0.0.9'], ['::1', '127.0.0.1']] as const) {
    await client.pipeline([['CONFIG', 'SET', 'bind-source-addr', source], ['REPLICAOF', 'NO', 'ONE'], ['REPLICAOF', '127.0.0.1', primary.address.port]]);
    await whenUp('1');
    expect(await client.call('CLIENT', 'LIST', 'TYPE', 'master')).toContain(` laddr=${used}:`);
  }
}, timeoutMs);

it('shows the primary among the clients', async () => {
  await until('the link is up', async () => await fieldOf(client, 'master_link_status') === 'up', waitMs);
  const lines = String(await client.call('CLIENT', 'LIST', 'TYPE', 'master')).trimEnd().split('\n');
  expect(lines).toEqual([expect.stringMatching(new RegExp(`^id=\\d+ addr=127\\.0\\.0\\.1:${primary.address.port} laddr=127\\.0\\.0\\.1:\\d+ .* flags=M db=0 .* user=\\(superuser\\) `))]);
  expect(await client.call('CLIENT', 'LIST', 'TYPE', 'normal')).not.toContain('flags=M');
  expect(await client.call('CLIENT', 'LIST')).toContain(lines[0]!.split(' age=')[0]);
  await client.call('REPLICAOF', 'NO', 'ONE');
  expect(await client.call('CLIENT', 'LIST', 'TYPE', 'master')).toBe('');
}, timeoutMs);
