/** The health check of the Compose file, against a stand-in for the server's HTTP port and one for its process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeTempDir } from '../support/temp-dir.ts';
import { root } from './tools.ts';

test.runIf(process.platform === 'linux')('a member that stays stuck gets SIGTERM, and later SIGKILL', async () => {
  const statuses: Record<string, number> = { '/health/live': 200, '/health/in-sync': 200 };
  const http = createServer(({ url }, response) => response.writeHead(statuses[url!]!).end());
  await once(http.listen(0, '127.0.0.1'), 'listening');
  const server = spawn('bash', ['-c', 'trap "echo TERM" TERM; echo; while :; do read -rt 0.05; done']);
  onTestFinished(() => void (http.close(), server.kill('SIGKILL')));
  await once(server.stdout, 'data');
  const signals: string[] = [];
  const terminated = once(server.stdout, 'data').then(() => signals.push('SIGTERM'));
  const exited = once(server, 'exit').then(([, signal]) => signals.push(signal));
  const pidPath = join(makeTempDir('health'), 'pid');
  writeFileSync(pidPath, `${server.pid}\n`);
  const words = [join(root, 'deploy/compose/healthcheck.sh'), String((http.address() as AddressInfo).port), pidPath];
  const check = async (live: number, inSync: number, times: number): Promise<number[]> => {
    Object.assign(statuses, { '/health/live': live, '/health/in-sync': inSync });
    const codes = new Set<number>();
    for (let i = 0; i < times; i++) codes.add((await once(spawn('bash', words), 'exit'))[0]);
    return [...codes];
  };

  expect([await check(503, 503, 11), await check(200, 200, 1)]).toEqual([[1], [0]]);
  // A long load or sync is no reason for a restart.
  expect([await check(200, 503, 13), await check(503, 503, 11), signals]).toEqual([[1], [1], []]);
  await check(503, 503, 1);
  await terminated;
  http.close();
  await check(503, 503, 18);
  await exited;
  expect(signals).toEqual(['SIGTERM', 'SIGKILL']);
});
