/** Doors that accept for themselves, which a switch has them do at any rate of connections. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { longOnly } from '../../support/long-run.ts';
import { encodeCommand, type RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { missedCountOf } from './missed-messages.ts';

describe.runIf(linuxFfi() !== undefined).each(['auto', ...longOnly('epoll')])('with socket-driver %s', (driver) => {
  let server: Server;
  let admin: RespClient;
  const figure = async (name: string): Promise<number> => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(String(await admin.call('INFO')))![1]);
  const acceptedCounts = (): number[] => Array.from(server.log.matchAll(/I\/O threads have accepted (\d+)/g), ([, count]) => Number(count));

  /** Returns how many connections the doors accept during `action`. They have no room to afterwards. */
  async function delegated(action: () => Promise<void>, clientsMax = 600): Promise<number> {
    const before = acceptedCounts().length;
    await admin.call('CONFIG', 'SET', 'maxclients', clientsMax);
    await until('doors accept', () => server.log.split('accept for themselves').length > before + 1);
    await action();
    await admin.call('CONFIG', 'SET', 'maxclients', 100);
    await until('only one client is left', async () => await figure('connected_clients') === 1);
    await until('the main thread accepts', () => server.log.split('accept for themselves').length === acceptedCounts().length + 1);
    return acceptedCounts().slice(before).reduce((sum, count) => sum + count, 0);
  }

  async function missedMessages(): Promise<number> {
    return await missedCountOf(50, async (round) => {
      const listener = await connect(server);
      listener.write(encodeCommand(['SUBSCRIBE', `answer${round}`]));
      const count = await admin.call('PUBLISH', `answer${round}`, 'done');
      listener.close();
      return count !== 0;
    });
  }

  beforeAll(async () => {
    const config = { 'io-threads': '2', 'socket-driver': driver, loglevel: 'verbose', maxclients: '100' };
    server = await startTessera({ shards: 2, tls: true, unixSocket: true, config, environment: { TESSERA_DOORS_ACCEPT: 'yes' } });
    admin = await connect(server);
  });
  afterAll(async () => {
    admin.close();
    await server.stop();
  });

  test('short connections of all kinds are served and counted, and their ids rise', async () => {
    const before = await figure('total_connections_received');
    const ids: number[] = [];
    expect(await delegated(async () => {
      for (let i = 0; i < 300; i++) {
        const client = await connect(server, i < 2 ? 'tls' : i < 10 ? 'unix' : 'tcp');
        ids.push(Number(await client.call('CLIENT', 'ID')));
        if (i % 10 === 0) await client.call('CONFIG', 'GET', 'maxclients');
        client.close();
      }
    })).toBe(300);
    expect(ids).toEqual([...new Set(ids)].toSorted((a, b) => a - b));
    expect(await figure('total_connections_received')).toBe(before + 300);
  });

  test('a client is known to the slow log, and can move', async () => {
    expect(await delegated(async () => {
      const client = await connect(server);
      await client.pipeline([['CLIENT', 'SETNAME', 'sleeper'], ['DEBUG', 'SLEEP', 0.02]]);
      const [, address] = /addr=(\S+)/.exec(String(await client.call('CLIENT', 'INFO')))!;
      await until('it is logged', async () => String(await admin.call('SLOWLOG', 'GET')).includes(`${address},sleeper`));
      for (const doorCount of [1, 2]) await admin.call('DEBUG', 'THREADS', doorCount, 2);
      expect(await client.call('CLIENT', 'GETNAME')).toBe('sleeper');
      client.close();
    })).toBe(1);
  });

  test('clients that leave while they move are counted off at their new door', async () => {
    await delegated(async () => {
      for (let round = 0; round < 20; round++) {
        const clients = await Promise.all(Array.from({ length: 20 }, () => connect(server)));
        await Promise.all(clients.map((client) => client.call('PING')));
        await Promise.all([admin.call('DEBUG', 'THREADS', 2, 2), ...clients.map((client, i) => delay(i / 2).then(() => client.close()))]);
      }
    });
    expect(String(await admin.call('INFO', 'threads')).match(/(?<=clients=)-?\d+/g)!.toSorted()).toEqual(['0', '0', '1']);
  });

  test('maxclients is exact', async () => {
    expect(await delegated(async () => {
      const clients = await Promise.all(Array.from({ length: 310 }, () => connect(server)));
      await until('the others are refused', async () => await figure('rejected_connections') === 11);
      expect(await figure('connected_clients')).toBe(300);
      for (const client of clients) client.close();
    }, 300)).toBeGreaterThan(0);
  });

  test('a PUBLISH does not overtake a SUBSCRIBE that is the first bytes of a connection, whoever accepts', async () => {
    expect(await missedMessages()).toBeLessThanOrEqual(1);
    await delegated(async () => expect(await missedMessages()).toBeLessThanOrEqual(1));
  });

  test('nor one that waits behind more sockets than a door reads in a turn', async () => {
    // With a limit the main thread accepts, and gives the connections to the two doors in turn.
    await admin.call('CONFIG', 'SET', 'maxclients', 900, 'connections-per-second-per-address', 100_000, 'io-threads-always-active', 'yes');
    const clients: RespClient[] = [];
    for (let i = 0; i < 800; i++) clients.push(await connect(server));
    await Promise.all(clients.map((client) => client.call('PING')));
    const [listener, ...crowd] = clients.filter((_, i) => i % 2 === 0);
    let missedCount = 0;
    for (let round = 0; round < 5; round++) {
      process.kill(server.pid, 'SIGSTOP');
      const replies = [...crowd.map((client) => client.call('PING')), listener!.call('SUBSCRIBE', `late${round}`)];
      const published = clients[1]!.call('PUBLISH', `late${round}`, 'done');
      const startMs = performance.now();
      process.kill(server.pid, 'SIGCONT');
      const count = await published;
      const waitedMs = performance.now() - startMs;
      await Promise.all(replies);
      // A roll call may give up on a door after 100 ms, and the next one may not wait for it.
      if (waitedMs >= 90) break;
      if (count === 0) missedCount++;
    }
    for (const client of clients) client.close();
    expect(missedCount).toBe(0);
  });
});
