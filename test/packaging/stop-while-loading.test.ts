/** A stop does not wait until a long log is loaded: nothing has been written that could be lost. */
import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { isLong } from '../support/long-run.ts';
import { connect, startTessera } from '../support/start-server.ts';
import type { Server } from '../support/server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

/** This log takes several seconds to load. */
const logText = '*3\r\n$3\r\nSET\r\n$1\r\na\r\n$5\r\nhello\r\n'.repeat(2_000_000);

async function startLoading(): Promise<Server> {
  const dir = makeTempDir('loading');
  mkdirSync(join(dir, 'appendonlydir'));
  writeFileSync(join(dir, 'appendonlydir/appendonly.aof.1.incr.aof'), logText);
  writeFileSync(join(dir, 'appendonlydir/appendonly.aof.manifest'), 'file appendonly.aof.1.incr.aof seq 1 type i\n');
  const server = await startTessera({ asOperatorsDo: true, dir, awaitReady: false, shards: 1, config: { appendonly: 'yes', pidfile: 'pid' } });
  await until('it listens', () => existsSync(join(dir, 'pid')), 20_000);
  return server;
}

it('SIGTERM, though it comes twice', async () => {
  const server = await startLoading();
  process.kill(server.pid, 'SIGTERM');
  process.kill(server.pid, 'SIGTERM');
  expect(await server.exited).toBe(0);
  expect(server.log).toContain('Received shutdown signal during loading, scheduling shutdown.');
  expect(server.log).not.toContain('Ready to accept connections');
  expect(existsSync(join(server.dir, 'pid'))).toBe(false);
  expect(statSync(join(server.dir, 'appendonlydir/appendonly.aof.1.incr.aof')).size).toBe(logText.length);
});

it.runIf(isLong)('SHUTDOWN', async () => {
  const server = await startLoading();
  const client = await connect(server);
  const [code] = await Promise.all([server.exited, client.call('SHUTDOWN').catch(() => 'the connection ends')]);
  expect(code).toBe(0);
  expect(server.log).not.toContain('Ready to accept connections');
});
