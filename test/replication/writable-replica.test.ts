/** Replicas that clients may write to: what these give a time to live goes by itself, and the primary's keys go when the primary says so. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { pass } from '../support/server-time.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
const waitMs = 60_000;
const config = { 'repl-diskless-sync-delay': '0', 'replica-read-only': 'no' };

interface Member {
  readonly server: Server;
  readonly client: RespClient;
}

let primary: Member;
let replica: Member;

async function start(shards: number): Promise<Member> {
  const server = await startTessera({ shards, config });
  return { server, client: await connect(server, 'tcp', waitMs) };
}

async function fieldOf({ client }: Member, name: string): Promise<string | undefined> {
  return new RegExp(`^${name}:(.*)\r$`, 'm').exec(String(await client.call('INFO', 'everything')))?.[1];
}

beforeAll(async () => {
  primary = await start(1);
  replica = await start(2);
  await replica.client.call('REPLICAOF', '127.0.0.1', primary.server.address.port);
  await until('the replica is connected', async () => (await fieldOf(replica, 'master_link_status')) === 'up', waitMs);
}, timeoutMs);

afterAll(async () => {
  for (const { server, client } of [primary, replica]) {
    client.close();
    await server.kill();
  }
});

describe('a replica that clients may write to', () => {
  it('removes what they have given a time to live, in every database, and says nothing of it', async () => {
    for (const db of [0, 5]) {
      await replica.client.call('SELECT', db);
      await replica.client.call('SET', 'own', 1, 'PX', 50);
      await replica.client.call('RPUSH', 'own-list', 1);
      await replica.client.call('PEXPIRE', 'own-list', 50);
      await replica.client.call('SET', 'lasting', 1, 'PX', 3_600_000);
    }
    expect(Number(await fieldOf(replica, 'slave_expires_tracked_keys'))).toBeGreaterThanOrEqual(2);
    for (const db of [0, 5]) {
      await replica.client.call('SELECT', db);
      await until('they are gone', async () => (await replica.client.call('DBSIZE')) === 1, waitMs);
    }
    expect(await fieldOf(replica, 'slave_expires_tracked_keys')).toBe('2');
    expect(await replica.client.call('PERSIST', 'lasting')).toBe(1);
    expect(await fieldOf(replica, 'slave_expires_tracked_keys')).toBe('1');
    await until('both count the same stream', async () =>
      (await fieldOf(replica, 'master_repl_offset')) === (await fieldOf(primary, 'master_repl_offset')), waitMs);
    await replica.client.call('FLUSHALL');
  }, timeoutMs);

  it('keeps those of the primary until that removes them, and hides them', async () => {
    await replica.client.call('SELECT', 0);
    await primary.client.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
    for (const key of ['changed', 'taken-back']) await primary.client.call('SET', key, 'some text', 'PX', 30_000);
    await until('they have come', async () => (await replica.client.call('DBSIZE')) === 2, waitMs);
    // A client that changes the value has not given the key its time, and the primary's word counts after a client's.
    await replica.client.call('APPEND', 'changed', 'x'.repeat(100));
    await replica.client.call('PEXPIRE', 'taken-back', 3_600_000);
    await primary.client.call('PEXPIRE', 'taken-back', 25_000);
    await until('the replica has heard of it', async () => Number(await replica.client.call('PTTL', 'taken-back')) <= 25_000, waitMs);
    await pass(replica.client, 30_000);
    expect(await replica.client.call('EXISTS', 'changed', 'taken-back')).toBe(0);
    await replica.client.call('SET', 'own', 1, 'PX', 1);
    await until('its own key is gone', async () => (await fieldOf(replica, 'slave_expires_tracked_keys')) === '0', waitMs);
    expect(await replica.client.call('DBSIZE')).toBe(2);
    await pass(primary.client, 30_000);
    await primary.client.call('DEBUG', 'SET-ACTIVE-EXPIRE', 1);
    await until('the primary removes them', async () => (await replica.client.call('DBSIZE')) === 0, waitMs);
  }, timeoutMs);
});
