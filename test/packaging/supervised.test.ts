/** The server under a service manager: what it tells of itself, and how npm hands on a stop. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { isAlive } from '../../src/base/is-alive.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong, longOnly } from '../support/long-run.ts';
import { listenForNotices } from '../support/notify-socket.ts';
import { RespClient } from '../support/resp-client.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

const root = new URL('../..', import.meta.url).pathname;

interface Started {
  readonly child: ChildProcess;
  readonly port: number;
  readonly pidPath: string;
  readonly log: () => string;
}

/** Starts a server with a pid file, in a process group of its own. */
async function start(command: readonly string[], options: readonly string[], environment: Record<string, string> = {}): Promise<Started> {
  const [dir, port] = [makeTempDir('supervised'), await claimPort()];
  const [program, ...words] = [
    ...command, '--port', String(port), '--bind', '127.0.0.1', '--shards', '1', '--dir', dir, '--pidfile', 'pid',
    ...options,
  ];
  const child = spawn(program!, words, { cwd: root, detached: true, stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...environment } });
  onTestFinished(() => {
    if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, 'SIGKILL');
  });
  let log = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (log += chunk.toString()));
  return { child, port, pidPath: join(dir, 'pid'), log: () => log };
}

async function untilReady({ log }: Started): Promise<void> {
  await until('the server is ready', () => log().includes('Ready to accept connections'), 20_000);
}

const tessera = ['sh', 'src/launch.sh'];

describe.runIf(process.platform === 'linux')('systemd', () => {
  it.each(['a path', ...longOnly('an abstract name')])('hears of loading, readiness and the stop at %s', async (kind) => {
    const path = join(makeTempDir('notify'), 'socket');
    const socket = kind === 'a path' ? path : `@${path}`;
    const notices = await listenForNotices(socket);
    const server = await start(tessera, ['--supervised', 'auto', '--daemonize', 'yes'], { NOTIFY_SOCKET: socket });
    await until('READY', () => notices().includes('READY=1'), 20_000);
    server.child.kill('SIGTERM');
    expect(await once(server.child, 'close')).toEqual([0, null]);
    await until('STOPPING', () => notices().includes('STOPPING=1'));
    expect(notices()).toEqual(['STATUS=Tessera is loading...', 'STATUS=Ready to accept connections', 'READY=1', 'STOPPING=1']);
    expect(server.log()).not.toContain('Warning');
  });

  it('hears of no stop that is refused, and of the next one', async () => {
    const socket = join(makeTempDir('notify'), 'socket');
    const notices = await listenForNotices(socket);
    const server = await start(tessera, ['--supervised', 'systemd', '--save', '3600 1'], { NOTIFY_SOCKET: socket });
    await untilReady(server);
    const client = await RespClient.connect({ host: '127.0.0.1', port: server.port });
    await client.call('SET', 'unsaved', 1);
    client.close();
    const dump = join(server.pidPath, '../dump.rdb');
    mkdirSync(join(dump, 'in-the-way'), { recursive: true });
    server.child.kill('SIGTERM');
    await until('the stop is given up', () => notices().some((notice) => notice.includes("can't exit")));
    expect(notices()).not.toContain('STOPPING=1');
    rmSync(dump, { recursive: true });
    server.child.kill('SIGTERM');
    await until('STOPPING', () => notices().includes('STOPPING=1'));
  });

  it('arms the watchdog itself, so that our unit ends no server which cannot send keep-alives', async () => {
    const unit = readFileSync(join(root, 'deploy/systemd/tessera.service'), 'utf8');
    expect(unit).not.toMatch(/^WatchdogSec=|^TimeoutStopSec=(?!infinity)/m);
    const [, name] = /^Environment=(\w+)=60$/m.exec(unit)!;
    const socket = join(makeTempDir('notify'), 'socket');
    const notices = await listenForNotices(socket);
    await start(tessera, ['--supervised', 'systemd'], { NOTIFY_SOCKET: socket, [name!]: '0.2' });
    await until('a keep-alive', () => notices().includes('WATCHDOG=1'), 20_000);
    expect(notices().slice(2, 5)).toEqual(['READY=1', 'WATCHDOG_USEC=200000', 'WATCHDOG=1']);
  });

  it.runIf(isLong)('is missed in the log where there is none', async () => {
    const server = await start(tessera, ['--supervised', 'systemd'], { NOTIFY_SOCKET: '/nowhere/socket' });
    await untilReady(server);
    expect(server.log()).toContain('systemd supervision error: nobody takes datagrams at /nowhere/socket');
    server.child.kill('SIGTERM');
    await once(server.child, 'close');
  });
});

describe.runIf(process.platform === 'linux')('upstart', () => {
  it('sees the process stop itself, and lets it go on', async () => {
    const { child, log } = await start(tessera, ['--supervised', 'upstart'], { UPSTART_JOB: 'tessera' });
    await until('the process has stopped itself', () => /\) T/.test(readFileSync(`/proc/${child.pid}/stat`, 'utf8')), 20_000);
    await until('the log tells why', () => log().includes('supervised by upstart, will stop to signal readiness.'));
    child.kill('SIGCONT');
    await until('the server is ready', () => log().includes('Ready to accept connections'), 20_000);
    child.kill('SIGTERM');
    expect(await once(child, 'close')).toEqual([0, null]);
  });
});

describe.runIf(isLong)('npm start', () => {
  type Stop = [name: string, signal: NodeJS.Signals, sign: number];

  it.each<Stop>([
    ['SIGTERM to npm', 'SIGTERM', 1], ...longOnly<Stop>(['SIGTERM to its group', 'SIGTERM', -1]), ['Ctrl-C', 'SIGINT', -1],
  ])('stops the server in order after %s', async (_, signal, sign) => {
    const server = await start(['npm', 'start', '--'], []);
    await untilReady(server);
    const pid = Number(readFileSync(server.pidPath, 'utf8'));
    process.kill(sign * server.child.pid!, signal);
    await once(server.child, 'close');
    await until('the server has gone', () => !isAlive(pid));
    expect(server.log()).toContain('Tessera is now ready to exit, bye bye...');
    expect(server.log()).not.toContain('You insist');
    expect(existsSync(server.pidPath)).toBe(false);
  });
});

describe('signals', () => {
  it('SIGUSR1 opens no debugger, SIGHUP and SIGALRM change nothing', async () => {
    const server = await start(tessera, []);
    await untilReady(server);
    for (const signal of ['SIGUSR1', 'SIGHUP', 'SIGALRM'] as const) server.child.kill(signal);
    server.child.kill('SIGTERM');
    expect(await once(server.child, 'close')).toEqual([0, null]);
    expect(server.log()).not.toContain('Debugger');
  });
});
