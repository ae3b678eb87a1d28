/** A start that cannot be: exit code 1 at once, with what is wrong and where in a sentence, and no stack. */
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { certificates } from '../support/certificates.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;
const asNobody = ['setpriv', '--reuid', '65534', '--regid', '65534', '--clear-groups'];
/** Whether the tests can start the server as a user without rights, which takes root, and needs a tree that this user may read. */
const canBeNobody = process.getuid?.() === 0 && spawnSync(asNobody[0]!, [...asNobody.slice(1), launcher, '--version']).status === 0;

interface Outcome {
  readonly status: number | null;
  /** Messages of the log from warnings on, and what stands on standard error. */
  readonly lines: readonly string[];
}

async function start(options: readonly string[], user: readonly string[] = []): Promise<Outcome> {
  const words = [...user, launcher, '--port', String(await claimPort()), '--bind', '127.0.0.1', '--shards', '1', '--save', '', ...options];
  const { status, stdout, stderr } = spawnSync(words[0]!, words.slice(1), { encoding: 'utf8', cwd: '/', timeout: 100_000, killSignal: 'SIGKILL' });
  const logged = stdout.split('\n').filter((line) => line !== '').map((line) => JSON.parse(line) as { level: number; msg: string; error?: unknown });
  expect(logged.filter(({ error }) => error !== undefined)).toEqual([]);
  return { status, lines: [...logged.filter(({ level }) => level >= 40).map(({ msg }) => msg), ...stderr.split('\n').filter((line) => line !== '')] };
}

async function startTls(cert: string, key: string): Promise<Outcome> {
  return await start(['--tls-port', String(await claimPort()), '--tls-auth-clients', 'no', '--tls-cert-file', cert, '--tls-key-file', key]);
}

async function freePortAbove(least: number): Promise<number> {
  for (let port = least + 1 + (process.pid % 5000); ; port++) {
    const probe = createServer();
    const isFree = await new Promise<boolean>((resolve) => void probe.once('error', () => resolve(false)).listen(port, '127.0.0.1', () => resolve(true)));
    if (isFree) {
      await new Promise((resolve) => void probe.close(resolve));
      return port;
    }
  }
}

function directoryWithFile(): string {
  const dir = makeTempDir('failed-start');
  writeFileSync(join(dir, 'file'), 'something else\n');
  mkdirSync(join(dir, 'closed'), { mode: 0o700 });
  chmodSync(dir, 0o755);
  return dir;
}

describe('a start fails', () => {
  it('on a port in use', async () => {
    const port = await claimPort();
    const other = createServer().listen(port, '127.0.0.1');
    onTestFinished(() => void other.close());
    expect(await start(['--port', String(port)])).toEqual({
      status: 1,
      lines: [
        `Warning: Could not create server TCP listening socket 127.0.0.1:${port}: bind: Address already in use`,
        `Failed listening on port ${port} (tcp), aborting.`,
      ],
    });
  });

  it('with a port that leaves none for the cluster bus, and nothing is kept of that', async () => {
    const [port, dir] = [await freePortAbove(55_535), makeTempDir('failed-start')];
    expect(await start(['--port', String(port), '--cluster-enabled', 'yes', '--dir', dir])).toEqual({
      status: 1, lines: [`the port of the cluster bus would be ${port + 10_000}, and there are none above 65535: choose it with cluster-port`],
    });
    expect(readdirSync(dir)).toEqual([]);
  });

  it.runIf(isLong && process.platform === 'linux')('in a directory in which the system makes nothing', async () => {
    expect(await start(['--dir', '/proc', '--appendonly', 'yes'])).toEqual({
      status: 1, lines: [expect.stringMatching(/^Can\S+ .*\/proc\/appendonlydir: No such file or directory$/)],
    });
    expect(await start(['--dir', '/proc', '--cluster-enabled', 'yes'])).toEqual({
      status: 1, lines: ["Can't open the cluster config file /proc/nodes.conf: No such file or directory"],
    });
  });

  it.runIf(isLong)('where something else has the place of its files', async () => {
    const dir = directoryWithFile();
    expect(await start(['--dir', dir, '--appendonly', 'yes', '--appenddirname', 'file'])).toEqual({
      status: 1, lines: [expect.stringMatching(`^Can\\S+ .*${dir}/file: File (already )?exists$`)],
    });
    const cluster = await start(['--dir', dir, '--cluster-enabled', 'yes', '--cluster-config-file', 'file']);
    expect(cluster).toEqual({ status: 1, lines: [expect.stringMatching(`^the cluster config file ${dir}/file is corrupt: line 1: `)] });
    expect(await start(['--unixsocket', join(dir, 'file')])).toEqual({
      status: 1, lines: [`Failed opening Unix socket: bind: Address already in use: ${dir}/file`],
    });
    expect(readFileSync(join(dir, 'file'), 'utf8')).toBe('something else\n');
  });

  it.runIf(isLong)('with a certificate that is none, or not there, or not the key\'s', async () => {
    const file = join(directoryWithFile(), 'file');
    const { certFile, clientKeyFile } = certificates();
    const summary = 'Failed to configure TLS. Check logs for more info.';
    expect(await startTls(file, file)).toEqual({ status: 1, lines: [expect.stringContaining(`Failed to load certificate: ${file}: `), summary] });
    expect(await startTls('/nowhere/a', file)).toEqual({ status: 1, lines: ['Failed to load certificate: /nowhere/a: No such file or directory', summary] });
    expect(await startTls(certFile, clientKeyFile)).toEqual({ status: 1, lines: [expect.stringContaining(`Failed to load private key: ${clientKeyFile}: `), summary] });
  });

  it.runIf(process.platform === 'linux')('with fewer open files than it needs itself', async () => {
    expect(await start([], ['sh', '-c', 'ulimit -n 40 && exec "$@"', 'sh'])).toEqual({
      status: 1, lines: ["Your current 'ulimit -n' of 40 is not enough for the server to start. Please increase your open file limit to at least 10056. Exiting."],
    });
  });

  it.runIf(isLong && canBeNobody)('without rights', async () => {
    const dir = join(directoryWithFile(), 'closed');
    const outcomes = await Promise.all([
      ['--port', '80'], ['--unixsocket', join(dir, 'socket')], ['--appendonly', 'yes'], ['--dir', dir],
    ].map((options) => start(options, asNobody)));
    expect(outcomes.map(({ status }) => status)).toEqual([1, 1, 1, 1]);
    expect(outcomes.map(({ lines }) => lines.find((line) => line.includes('Permission denied')))).toEqual([
      'Warning: Could not create server TCP listening socket 127.0.0.1:80: bind: Permission denied',
      `Failed opening Unix socket: bind: Permission denied: ${dir}/socket`,
      expect.stringMatching(/^Can\S+ .*\/appendonlydir: Permission denied$/),
      'Permission denied',
    ]);
  });
});
