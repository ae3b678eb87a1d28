/**
 * What the Dockerfile puts into its image, laid out in a folder: it runs as another user than its owner, writes nothing outside of /data, and starts
 * with what the charts and the operator of Valkey write. The image itself is built where there is a container engine.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, chownSync, copyFileSync, mkdirSync, readFileSync, renameSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { commands as commandTable } from '../../src/cli/commands.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong, longOnly } from '../support/long-run.ts';
import { RespClient } from '../support/resp-client.ts';
import { Server } from '../support/server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { directives, optionsOf, useCommandParts, useServerParts, withoutPackages } from './late-parts.ts';

const source = new URL('../..', import.meta.url).pathname;
/** The user of the official images. */
const userId = 999;
const isRoot = process.getuid?.() === 0;
const hasIpv6 = Object.values(networkInterfaces()).flat().some((found) => found?.address === '::1');
const redisCli = spawnSync('sh', ['-c', 'command -v redis-cli'], { encoding: 'utf8' }).stdout.trim();
let root: string;
let commands: string;

beforeAll(() => {
  root = makeTempDir('image');
  commands = join(root, 'usr/local/bin');
  execFileSync('sh', [join(source, 'container/install.sh'), root]);
  // The image's user may not be able to reach the folder of this tree.
  copyFileSync(process.execPath, join(commands, 'node'));
  chmodSync(root, 0o755);
});

interface Container {
  readonly words: readonly string[];
  readonly port: number;
  readonly data: string;
  readonly variables?: NodeJS.ProcessEnv;
  /** True to begin as root, as a container does for which no user is named. */
  readonly isAsRoot?: boolean;
}

/** Starts a server as the image's user, where this test may change users. */
async function start({ words, port, data, variables, isAsRoot = false }: Container): Promise<Server> {
  const [command, ...args] = [...(isRoot && !isAsRoot ? ['setpriv', `--reuid=${userId}`, `--regid=${userId}`, '--clear-groups', '--'] : []), ...words];
  const environment = { PATH: `${commands}:${process.env.PATH}`, ...variables };
  const server = await new Server({ command: command!, args, address: { host: '127.0.0.1', port }, dir: data, environment }).ready();
  // The host may have a valkey-server of its own.
  expect(server.log).toContain('"thread":"door"');
  return server;
}

function makeData(): string {
  const data = makeTempDir('data');
  if (isRoot) chownSync(data, userId, userId);
  return data;
}

test('it has every part that loads late, and a server needs none of its files', async () => {
  const [port, httpPort, data] = [await claimPort(), await claimPort(), makeData()];
  const [command, program, variables] = [join(commands, 'tessera'), join(root, 'opt/tessera'), withoutPackages];
  const server = await start({ words: [command, ...optionsOf({ ...directives, port, 'http-port': httpPort, bind: '127.0.0.1' })], port, data, variables });
  // The image has the same bundle as the package, whose test runs these commands each time.
  expect(isLong ? useCommandParts(command, program, port) : []).toEqual([]);
  renameSync(join(program, 'dist'), join(program, 'gone'));
  onTestFinished(() => renameSync(join(program, 'gone'), join(program, 'dist')));
  expect(await useServerParts(port, httpPort)).toEqual([]);
  await server.stop();
});

test.runIf(isLong)('a node starts with what the operator writes, and comes back with another address', async () => {
  const [port, busPort, data] = [await claimPort(), await claimPort(), makeData()];
  const config = join(makeTempDir('config'), 'valkey.conf');
  mkdirSync(join(data, 'users'));
  writeFileSync(join(data, 'users/users.acl'), 'user default on nopass ~* &* +@all\n');
  writeFileSync(config, [
    '# User Config', 'maxmemory 100mb', 'maxmemory-policy allkeys-lru', '# Base Config', `aclfile ${data}/users/users.acl`, 'cluster-allow-replica-migration no',
    `cluster-config-file ${data}/nodes.conf`, 'cluster-enabled yes', 'cluster-preferred-endpoint-type hostname', 'cluster-replica-validity-factor 0', `dir ${data}`,
    'protected-mode no', 'shutdown-on-sigterm failover', '',
  ].join('\n'));
  chmodSync(join(config, '..'), 0o755);
  for (const address of ['127.0.0.1', '127.0.0.2']) {
    // The operator leaves the ports as they are and listens everywhere; here it is this host alone.
    const words = [join(commands, 'valkey-server'), config, '--cluster-announce-ip', address, '--port', String(port), '--cluster-port', String(busPort), '--bind', '127.0.0.1', '-::1'];
    const server = await start({ words, port, data });
    const client = await RespClient.connect({ host: '127.0.0.1', port });
    expect(String(await client.call('CLUSTER', 'NODES'))).toContain(`${address}:${port}@${busPort}`);
    // Nothing in the configuration is unknown or without effect.
    expect(server.log).not.toMatch(/"level":40/);
    client.close();
    await server.stop();
  }
  expect(readFileSync(join(data, 'nodes.conf'), 'utf8')).toContain(`127.0.0.2:${port}`);
});

test.runIf(isLong)('a server starts with what the chart writes, on IPv4 and IPv6', async () => {
  const [port, data] = [await claimPort(), makeData()];
  const config = join(data, 'valkey.conf');
  writeFileSync(config, [`port ${port}`, 'protected-mode no', 'bind 127.0.0.1 -::1', `dir ${data}`, 'loglevel notice', 'replica-announce-ip localhost', `replica-announce-port ${port}`, ''].join('\n'));
  const server = await start({ words: [join(commands, 'container-entrypoint'), config], port, data });
  for (const host of hasIpv6 ? ['127.0.0.1', '::1'] : ['127.0.0.1']) {
    const client = await RespClient.connect({ host, port });
    expect(await client.call('PING')).toBe('PONG');
    client.close();
  }
  await server.stop();
});

test.runIf(isLong)('words without a program are for the server, which stays in protected mode', async () => {
  const [port, data] = [await claimPort(), makeData()];
  const server = await start({ words: [join(commands, 'container-entrypoint'), '--port', String(port), '--bind', '127.0.0.1', '--dir', data], port, data });
  const client = await RespClient.connect({ host: '127.0.0.1', port });
  expect(await client.call('CONFIG', 'GET', 'protected-mode')).toEqual(['protected-mode', 'yes']);
  // Test containers wait for this.
  expect(server.log.match(/..Ready to accept connections[^"]*/g)).toEqual(['* Ready to accept connections tcp']);
  client.close();
  await server.stop();
});

test('options come from the variables of other images', async () => {
  const [port, data] = [await claimPort(), makeData()];
  writeFileSync(join(data, 'file'), '');
  const variables = { VALKEY_EXTRA_FLAGS: '--requirepass *  --maxmemory 3mb', REDIS_EXTRA_FLAGS: '--databases 3', REDIS_ARGS: '--timeout 300' };
  const words = [join(commands, 'docker-entrypoint.sh'), 'redis-server', '--port', String(port), '--bind', '127.0.0.1', '--maxmemory', '1mb'];
  const server = await start({ words, port, data, variables });
  const client = await RespClient.connect({ host: '127.0.0.1', port });
  expect(String(await client.callRaw('PING'))).toMatch(/^-NOAUTH/);
  const replies = await client.pipeline([['AUTH', '*'], ...['maxmemory', 'databases', 'timeout'].map((name) => ['CONFIG', 'GET', name])]);
  expect(replies).toEqual(['OK', ['maxmemory', String(3 * 2 ** 20)], ['databases', '3'], ['timeout', '300']]);
  client.close();
  await server.stop();
});

// redis-cli knows the same variable as the client of the image.
test.runIf(isLong && redisCli !== '')("probes log in with the password in Valkey's variable or in that of Redis", async () => {
  const [port, data] = [await claimPort(), makeData()];
  const server = await start({ words: [join(commands, 'valkey-server'), '--port', String(port), '--bind', '127.0.0.1', '--requirepass', 'a b'], port, data });
  mkdirSync(join(root, 'usr/bin'));
  symlinkSync(redisCli, join(root, 'usr/bin/valkey-cli'));
  const probe = (name: string, env: NodeJS.ProcessEnv): string =>
    execFileSync(join(commands, name), ['-h', '127.0.0.1', '-p', String(port), '--user', 'default', 'PING'], { env, encoding: 'utf8' });
  expect([probe('valkey-cli', { VALKEYCLI_AUTH: 'a b' }), probe('redis-cli', { REDISCLI_AUTH: 'a b' })]).toEqual(['PONG\n', 'PONG\n']);
  await server.stop();
});

test.runIf(isLong && isRoot && process.platform === 'linux')('root hands over to the owner of the volume, and a volume of its own to the user of the image', async () => {
  const [port, data] = [await claimPort(), join(root, 'data')];
  const words = [join(commands, 'container-entrypoint'), '--port', String(port), '--bind', '127.0.0.1', '--appendonly', 'yes'];
  writeFileSync(join(data, 'notes.txt'), '');
  // A directory of the host, a volume of the official images, and one of another user.
  for (const [count, [owner, user]] of ([[0, userId], ...longOnly([userId, userId]), [1000, 1000]] as const).entries()) {
    execFileSync('chown', [`${owner}:${owner}`, data]);
    execFileSync('chmod', ['-R', 'go=', data]);
    const server = await start({ words, port, data, isAsRoot: true });
    expect(readFileSync(`/proc/${server.pid}/status`, 'utf8')).toContain(`Uid:\t${user}\t${user}\t`);
    const client = await RespClient.connect({ host: '127.0.0.1', port });
    expect(await client.call('INCR', 'starts')).toBe(count + 1);
    expect(statSync(join(data, 'notes.txt')).uid).toBe(0);
    client.close();
    await server.stop();
    // Files that were copied into the volume belong to root.
    execFileSync('chown', ['-R', '0:0', join(data, 'appendonlydir')]);
  }
});

test('the version is told whatever the variables hold', () => {
  const env = { PATH: `${commands}:${process.env.PATH}`, VALKEY_EXTRA_FLAGS: '--appendonly yes' };
  expect(execFileSync(join(commands, 'container-entrypoint'), ['--version'], { env, encoding: 'utf8' })).toMatch(/^Tessera server v=/);
});

test('the commands of tessera get no options of the server', () => {
  const env = { PATH: `${commands}:${process.env.PATH}`, REDIS_ARGS: '--appendonly yes' };
  const names = new Set(commandTable.map(({ name }) => name.split(' ')[0]!));
  expect(names).toContain('group');
  // This program stands where the server does, and tells its arguments.
  const program = join(makeTempDir('program'), 'tessera');
  writeFileSync(program, '#!/bin/sh\necho "$@"\n', { mode: 0o755 });
  for (const name of names) expect(execFileSync(join(commands, 'container-entrypoint'), [program, name, 'status'], { env, encoding: 'utf8' })).toBe(`${name} status\n`);
});

test('other programs run as they are', () => {
  const { stdout } = spawnSync(join(commands, 'container-entrypoint'), ['echo', '--protected-mode'], { encoding: 'utf8' });
  expect(stdout).toBe('--protected-mode\n');
});
