/** When a full sync frees the old data first, and how large the backlog of a group is. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ask, killMembers, restart, settled, startMembers } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { startTessera } from '../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject, limitMemory } from '../support/system-faults.ts';
import { patienceMs, until } from '../support/until.ts';

const mib = 2 ** 20;

async function fieldOf(server: Server, name: string): Promise<string | undefined> {
  return new RegExp(`^${name}:(.*)`, 'm').exec(String(await ask(server, 'INFO')))?.[1];
}

describe.runIf(canInjectFaults)('a full sync', () => {
  let primary: Server;
  let replica: Server;

  beforeAll(async () => {
    const config = { appendonly: 'yes', 'repl-ping-replica-period': '1', 'value-compression': 'no' };
    [primary, replica] = await Promise.all([
      startTessera({ shards: 2, config }),
      startTessera({ shards: 2, config, environment: faultEnvironment() }),
    ]);
    await ask(primary, 'DEBUG', 'POPULATE', 1000, 'key', 16_000);
  });

  /** Resolves with what the replica has logged. */
  async function sync(meanwhile?: () => Promise<void>): Promise<string> {
    const logLength = replica.log.length;
    await ask(replica, 'REPLICAOF', '127.0.0.1', primary.address.port);
    await meanwhile?.();
    await until('the link is up', async () => (await fieldOf(replica, 'master_link_status')) === 'up');
    expect(await ask(replica, 'DEBUG', 'DIGEST')).toBe(await ask(primary, 'DEBUG', 'DIGEST'));
    await ask(replica, 'REPLICAOF', 'NO', 'ONE');
    await ask(replica, 'SET', 'own', 'key');
    return replica.log.slice(logLength);
  }

  // The replica is empty only at first.
  it.each([
    ['on-empty-db', 4096, false],
    ['on-empty-db', 4096, true],
    ['disabled', 4096, true],
    ['auto', 4096, false],
    ['auto', 72, true],
    ['swapdb', 72, false],
  ])('with repl-diskless-load %s and %i MB of room frees the old data first: %s', async (mode, roomMb, frees) => {
    limitMemory(replica, replica.residentBytes() + roomMb * mib);
    await ask(replica, 'CONFIG', 'SET', 'repl-diskless-load', mode);
    expect((await sync()).includes('Flushing old data')).toBe(frees);
  });

  it('has a limit that may change while the server runs', async () => {
    limitMemory(replica, 777 * mib);
    await expect.poll(() => ask(replica, 'ACTIVITY'), { timeout: patienceMs }).toContain(String(777 * mib));
  });

  it.runIf(isLong).each(['yes', 'no'])('may load for longer than repl-timeout, diskless: %s', async (isDiskless) => {
    for (const server of [primary, replica]) {
      await ask(server, 'CONFIG', 'SET', 'repl-timeout', 3, 'repl-diskless-sync', isDiskless);
    }
    const heal = inject(replica, 'syncs-hang');
    const endMs = performance.now() + 6000;
    const log = await sync(() => until('the timeout is over', () => performance.now() > endMs).then(heal));
    expect(log + primary.log).not.toMatch(/ended:|timedout/);
  });
});

describe.runIf(isLong)('the backlog of a group', () => {
  afterAll(killMembers);

  it('covers the writes during a restart, unless it is given a size', async () => {
    const [primary, replica, witness] = await startMembers({ appendonly: 'yes' }, { witness: 'yes' });
    const fullCount = await fieldOf(primary, 'sync_full');
    await replica.stop();
    for (let i = 0; i < 10; i++) await ask(primary, 'SET', 'key', 'x'.repeat(mib));
    await settled([primary, await restart(replica), witness]);
    expect(await fieldOf(primary, 'sync_full')).toBe(fullCount);
    await ask(primary, 'CONFIG', 'SET', 'repl-backlog-size', '1mb');
    expect(await fieldOf(primary, 'repl_backlog_size')).toBe(String(mib));
  });
});
