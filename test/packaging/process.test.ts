/** The server as a process: its pid, title, pid file, background start and signals, as supervisors see them. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { isAlive } from '../../src/base/is-alive.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong, longOnly } from '../support/long-run.ts';
import { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { startTessera, type StartOptions } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;

async function start(options: StartOptions = {}): Promise<Server> {
  return await startTessera({ ...options, asOperatorsDo: true });
}

function messages(log: string): string[] {
  return log.split('\n').filter((line) => line.startsWith('{')).map((line) => (JSON.parse(line) as { msg: string }).msg);
}

function titleOf(pid: number): string {
  if (process.platform === 'linux') return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')[0]!;
  // What was left of the arguments may follow behind blanks.
  return spawnSync('ps', ['-ww', '-o', 'command=', '-p', String(pid)], { encoding: 'utf8' }).stdout.trim().split('  ')[0]!;
}

describe('the process', () => {
  it('is the one that was started, says so, shows where it listens, and is ready once', async () => {
    const server = await start({ config: {
      'always-show-logo': 'yes', 'proc-title-template': '{title} {listen-addr} {server-mode}', 'cluster-enabled': 'yes', lookahead: '4',
    } });
    expect(server.log).toMatch(new RegExp(` PID: ${server.pid}\\b[^]*Server initialized`));
    expect(messages(server.log).filter((message) => message === 'Ready to accept connections')).toHaveLength(1);
    expect(titleOf(server.pid)).toBe(`tessera 127.0.0.1:${server.address.port} [cluster]`);
    // It warns once of each directive without effect.
    expect(messages(server.log).filter((message) => message.includes('lookahead'))).toEqual([
      expect.stringMatching(/^'lookahead' is accepted without effect: a shard takes whatever has arrived as one batch \(command line, line \d+\)$/),
    ]);
    await server.stop();
    expect(messages(server.log).slice(-1)).toEqual(['Tessera is now ready to exit, bye bye...']);
  });

  it('reads its configuration from standard input', async () => {
    const port = await claimPort();
    const child = spawn(launcher, ['-'], { cwd: makeTempDir('stdin'), stdio: ['pipe', 'pipe', 'inherit'] });
    onTestFinished(() => void child.kill('SIGKILL'));
    let log = '';
    child.stdout.on('data', (text) => (log += String(text)));
    child.stdin.end(`port ${port}\nbind 127.0.0.1\nmaxclients 77\n`);
    await until('the server is ready', () => log.includes('Ready to accept connections'));
    const client = await RespClient.connect({ host: '127.0.0.1', port });
    expect(await client.call('CONFIG', 'GET', 'maxclients')).toEqual(['maxclients', '77']);
    client.close();
    child.kill('SIGINT');
    expect(await once(child, 'exit')).toEqual([0, null]);
  });

  it.runIf(isLong)('ends with code 1 and the reason when its port is taken', async () => {
    const server = await start();
    const { port } = server.address;
    const { status, stdout } = spawnSync(launcher, ['--port', String(port), '--bind', '127.0.0.1'], { encoding: 'utf8', cwd: makeTempDir('taken') });
    expect(status).toBe(1);
    expect(stdout).toContain(`Failed listening on port ${port} (`);
    await server.stop();
  });

  it.each([
    ['appendonly', ['--appendonly', 'yes'], 'is in use by another node'],
    ...longOnly<[string, string[], string]>(['cluster', ['--cluster-enabled', 'yes'], 'is already used by a different Redis Cluster node']),
  ])('leaves the pid file of the node that has its files: %s', async (_, options, reason) => {
    const dir = makeTempDir('pid');
    const server = await start({ dir, config: { pidfile: 'pid', [options[0]!.slice(2)]: 'yes' } });
    const { status, stdout } = spawnSync(launcher, ['--port', String(await claimPort()), '--bind', '127.0.0.1', '--dir', dir, '--pidfile', 'pid', ...options], { encoding: 'utf8' });
    expect(status).toBe(1);
    expect(stdout).toContain(reason);
    expect(readFileSync(join(dir, 'pid'), 'utf8')).toBe(`${server.pid}\n`);
    await server.stop();
  });

  it('goes to the background, with a pid file as long as it runs', async () => {
    const directory = makeTempDir('background');
    const port = await claimPort();
    const [logPath, pidPath] = [join(directory, 'log'), join(directory, 'pid')];
    const { status, stdout, stderr } = spawnSync(launcher, [
      '--daemonize', 'yes', '--dir', directory, '--logfile', 'log', '--pidfile', 'pid', '--port', String(port), '--bind', '127.0.0.1',
    ], { encoding: 'utf8', cwd: directory });
    expect({ status, stdout, stderr }).toEqual({ status: 0, stdout: '', stderr: '' });
    await until('the log says ready', () => existsSync(logPath) && readFileSync(logPath, 'utf8').includes('Ready to accept connections'));
    const pid = Number(readFileSync(pidPath, 'utf8'));
    expect(pid).toBeGreaterThan(1);
    expect(readFileSync(logPath, 'utf8')).toContain(` PID: ${pid}"`);
    process.kill(pid, 'SIGTERM');
    await until('the server has gone', () => !isAlive(pid));
    expect(existsSync(pidPath)).toBe(false);
  });
});
