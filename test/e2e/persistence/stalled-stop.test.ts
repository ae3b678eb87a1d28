/** A stop whose work stands still ends the process, and systemd hears from a node only while it works. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ask } from '../../group/members.ts';
import { isLong } from '../../support/long-run.ts';
import { listenForNotices } from '../../support/notify-socket.ts';
import { startTessera } from '../../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../../support/system-faults.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

test.runIf(process.platform === 'linux')('a stuck node sends no keep-alives, and SIGTERM ends it', async () => {
  const socket = join(makeTempDir('notify'), 'socket');
  const notices = await listenForNotices(socket);
  const server = await startTessera({
    shards: 1,
    config: { save: '3600 1', supervised: 'systemd' },
    environment: { NOTIFY_SOCKET: socket, WATCHDOG_USEC: '200000' },
  });
  await until('a keep-alive has come', () => notices().includes('WATCHDOG=1'));
  await until('the shard is held', async () => (await ask(server, 'DEBUG', 'HOLD-SHARD', 0, 1)) === 1);
  const write = ask(server, 'INCR', 'a').catch(String);
  await until('the node is stuck', () => server.log.includes('this node is stuck'));
  let count = -1;
  await until('the keep-alives have ended', async () => {
    for (let i = 0; i < 10; i++) await ask(server, 'PING').then(() => new Promise((done) => setTimeout(done, 30)));
    return count === (count = notices().length);
  });
  expect(notices().join()).not.toContain('EXTEND');
  process.kill(server.pid, 'SIGTERM');
  expect(await server.exited).toBe(1);
  await write;
  expect(server.log).toMatch(/failed to save the DB on disk: no progress for \d+ ms, since the node is stuck/);
  expect(notices()).toContain('EXTEND_TIMEOUT_USEC=200000');
});

test.runIf(isLong).for([0, 1])('SIGTERM waits for a long script, with %i replicas', async (replicaCount) => {
  const config = { appendonly: 'yes', 'busy-reply-threshold': '100', 'shutdown-timeout': '1' };
  const server = await startTessera({ shards: 1, config });
  if (replicaCount > 0) await startTessera({ shards: 1, config: { replicaof: `127.0.0.1 ${server.address.port}` } });
  await until('replicas follow', async () => (await ask(server, 'WAIT', replicaCount, 10)) === replicaCount);
  const seconds = "tonumber(redis.call('TIME')[1])";
  const script = `local last = ${seconds} + 15 while ${seconds} < last do end return redis.call('INCR', KEYS[1])`;
  const reply = ask(server, 'EVAL', script, 1, 'a');
  await until('it runs', async () => JSON.stringify(await ask(server, 'GET', 'a')).includes('BUSY'));
  process.kill(server.pid, 'SIGTERM');
  expect(await Promise.all([reply, server.exited])).toEqual([1, 0]);
});

test.runIf(isLong && canInjectFaults).concurrent.for([
  ['no', 'save the DB on disk'],
  ['yes', 'sync the append only files'],
] as const)(
  'with appendonly %s, SIGTERM ends a server whose disk hangs',
  { timeout: 180_000 },
  async ([appendonly, step]) => {
    const config = { appendonly, save: '3600 1' };
    const server = await startTessera({ shards: 1, config, environment: faultEnvironment() });
    inject(server, 'syncs-hang');
    await ask(server, 'SET', 'a', 1);
    process.kill(server.pid, 'SIGTERM');
    expect(await server.exited).toBe(1);
    expect(server.log).toContain(`Could not ${step}, and waiting longer would not help, so the server exits`);
  },
);
