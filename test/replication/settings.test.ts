/** Settings of replication that count at once when CONFIG SET changes them, for a primary whose only replica says nothing after it has the data. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasRedis } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { borrowTessera } from '../support/server-pool.ts';
import { connect, startRedis } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
const waitMs = 60_000;
const hour = '3600';
const config = { 'repl-ping-replica-period': hour, 'repl-timeout': hour, 'repl-backlog-ttl': hour, 'min-replicas-max-lag': hour };

describe.each(hasRedis() ? ['redis-server', 'Tessera'] : ['Tessera'])('CONFIG SET on %s counts at once for', (name) => {
  let server: Server;
  let client: RespClient;
  let replica: RespClient;

  beforeAll(async () => {
    server = name === 'Tessera' ? await borrowTessera({ config }) : await startRedis({ config });
    client = await connect(server, 'tcp', waitMs);
    replica = await connect(server, 'tcp', waitMs);
    replica.write('PSYNC ? -1\r\n');
    await until('the replica has the data', async () => await fieldOf('slave0').then((text) => text.includes('state=online')), waitMs);
  }, timeoutMs);

  afterAll(async () => {
    for (const each of [client, replica]) each.close();
    await server.kill();
  });

  async function fieldOf(field: string): Promise<string> {
    return new RegExp(`^${field}:(.*)\r$`, 'm').exec(String(await client.call('INFO', 'replication')))?.[1] ?? '';
  }

  async function set(setting: string, value: string | number): Promise<void> {
    expect(await client.call('CONFIG', 'SET', setting, value)).toBe('OK');
  }

  it('repl-ping-replica-period', async () => {
    const offset = await fieldOf('master_repl_offset');
    await set('repl-ping-replica-period', 1);
    await until('a ping is in the stream', async () => (await fieldOf('master_repl_offset')) !== offset, waitMs);
    expect(Number(await fieldOf('master_repl_offset'))).toBeGreaterThan(Number(offset));
    await set('repl-ping-replica-period', hour);
  }, timeoutMs);

  it('min-replicas-to-write and min-replicas-max-lag', async () => {
    const refusal = { text: 'NOREPLICAS Not enough good replicas to write.' };
    expect(await fieldOf('min_slaves_good_slaves')).toBe('');
    await set('min-replicas-to-write', 2);
    expect(await fieldOf('min_slaves_good_slaves')).toBe('1');
    expect(await client.call('SET', 'key', 1)).toMatchObject(refusal);
    await set('min-replicas-to-write', 1);
    expect(await client.call('SET', 'key', 1)).toBe('OK');
    await set('min-replicas-max-lag', 1);
    await until('the silent replica does not count', async () => (await client.call('SET', 'key', 1)) !== 'OK', waitMs);
    expect(await fieldOf('min_slaves_good_slaves')).toBe('0');
    await set('min-replicas-max-lag', hour);
    await until('it counts again', async () => (await client.call('SET', 'key', 1)) === 'OK', waitMs);
    await set('min-replicas-to-write', 0);
  }, timeoutMs);

  it('repl-backlog-size', async () => {
    for (let i = 0; i < 40; i++) await client.call('SET', 'key', 'x'.repeat(10_000));
    expect(Number(await fieldOf('repl_backlog_histlen'))).toBeGreaterThan(400_000);
    await set('repl-backlog-size', 100_000);
    expect(await fieldOf('repl_backlog_size')).toBe('100000');
    await until('the older part is gone', async () => {
      await client.call('SET', 'key', 1);
      return Number(await fieldOf('repl_backlog_histlen')) < 200_000;
    }, waitMs);
  }, timeoutMs);

  it('repl-timeout', async () => {
    await set('repl-timeout', 1);
    await until('the silent replica is closed', () => replica.closed, waitMs);
    await expect.poll(() => fieldOf('connected_slaves')).toBe('0');
  }, timeoutMs);

  it('repl-backlog-ttl', async () => {
    expect(await fieldOf('repl_backlog_active')).toBe('1');
    await set('repl-backlog-ttl', 1);
    await until('the backlog is freed', async () => (await fieldOf('repl_backlog_active')) === '0', waitMs);
  }, timeoutMs);
});
