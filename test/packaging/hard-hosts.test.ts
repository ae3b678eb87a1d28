/** Servers on hosts that refuse something: address space, the sync of directories, or system calls. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { claimPorts, listOf, settled, startMember, viewOf } from '../group/members.ts';
import { claimPort } from '../support/free-port.ts';
import { isLong } from '../support/long-run.ts';
import { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { canForbidCalls } from '../support/without-system-calls.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;
const isLinux = process.platform === 'linux';

/** Starts the launcher behind `prefix`, a command that becomes the one it is given, with a configuration file of these lines. */
async function launch(
  [command, ...args]: readonly string[], lines: readonly string[], dir = makeTempDir('host'), givenPort?: number,
): Promise<Server> {
  const port = givenPort ?? await claimPort();
  const config = join(dir, 'tessera.conf');
  writeFileSync(config, ['bind 127.0.0.1', `port ${port}`, `dir ${dir}`, 'save ""', ...lines, ''].join('\n'));
  return new Server({ command: command!, args: [...args, launcher, config], address: { host: '127.0.0.1', port }, dir });
}

function within(kilobytes: number): string[] {
  return ['sh', '-c', `ulimit -c 0 && ulimit -v ${kilobytes} && exec "$@"`, 'sh'];
}

describe.runIf(isLinux)('under ulimit -v', () => {
  const threads = ['shards 2', 'io-threads 2', 'appendonly yes', 'value-compression no'];

  test.runIf(isLong)('a server says how much it needs, and with just that much it refuses data that has no room, saves and stops', async () => {
    const refused = await launch(within(3_000_000), threads);
    expect(await refused.exited).toBe(1);
    const sentence = /^Your current 'ulimit -v' of 3000000 is not enough for the server to start\. Please increase it to at least (\d+), or lower shards and io-threads\. Exiting\.\n$/;
    expect(refused.log).toMatch(sentence);
    const server = await (await launch(within(Number(sentence.exec(refused.log)![1])), threads)).ready();
    expect(server.log).toContain('leaves room for 64 MB of data in each shard');
    const client = await connect(server);
    const value = 'v'.repeat(1_000_000);
    let count = 0;
    let reply = '';
    while (count < 100 && (reply = String(await client.callRaw('SET', `{a}${count}`, value))) === '+OK\r\n') count++;
    expect(reply).toMatch(/^-OOM /);
    expect(count).toBeGreaterThan(50);
    expect(await client.pipeline([['VADD', '{b}', 'VALUES', '2', '1', '2', 'point'], ['EVAL', 'return 1', '0'], ['SAVE']])).toEqual([1, 1, 'OK']);
    expect(await client.call('GET', '{a}0') === value).toBe(true);
    await server.stop();
  });

  test.runIf(isLong)('a replica without memory for a write is out of sync until the data fits', async () => {
    const ports = await claimPorts(2);
    const lines = [
      'shards 2', 'io-threads 1', `group "${listOf(ports)}"`, 'group-timeout 3600000', 'value-compression no',
    ];
    const refused = await launch(within(3_000_000), lines);
    await refused.exited;
    const limit = within(Number(/at least (\d+)/.exec(refused.log)![1]));
    const limited = await launch(limit, lines, undefined, ports[1]);
    const starts = [startMember(ports[0]!, ports, { 'value-compression': 'no' }), limited.ready()];
    const [primary, replica] = await settled(await Promise.all(starts)) as [Server, Server];
    const client = await connect(primary);
    const value = 'v'.repeat(1_000_000);
    for (let count = 0; count < 70; count++) expect(await client.call('SET', `{a}${count}`, value)).toBe('OK');
    await until('a full sync has failed', () => replica.log.includes('not enough memory for the data'));
    expect((await viewOf(primary)).members.map(({ isInSync }) => isInSync)).toEqual([true, false]);
    await client.call('FLUSHALL');
    await settled([primary, replica]);
  });

  test('shards leave room for the threads that start later, whatever the limit', async () => {
    const server = await (await launch(within(20 * 2 ** 20), threads)).ready();
    expect(await (await connect(server)).pipeline([['SET', 'a', '1'], ['SAVE']])).toEqual(['OK', 'OK']);
    await server.stop();
  });
});

describe.runIf(isLinux && spawnSync('cc', ['--version']).status === 0)('where directories cannot be synced (left out without a C compiler)', () => {
  const source = `
    #include <errno.h>
    #include <sys/stat.h>
    #include <sys/syscall.h>
    #include <unistd.h>
    int fsync(int file) {
      struct stat facts;
      if (fstat(file, &facts) != 0 || !S_ISDIR(facts.st_mode)) return syscall(SYS_fsync, file);
      errno = EINVAL;
      return -1;
    }`;

  test('everything is written all the same', async () => {
    const dir = makeTempDir('host');
    execFileSync('cc', ['-shared', '-fPIC', '-o', join(dir, 'fsync.so'), '-xc', '-'], { input: source });
    const prefix = ['env', `LD_PRELOAD=${join(dir, 'fsync.so')}`];
    const lines = ['shards 1', 'appendonly yes', 'cluster-enabled yes', `cluster-port ${await claimPort()}`, 'repl-diskless-sync-delay 0'];
    const server = await (await launch(prefix, lines, dir)).ready();
    const client = await connect(server);
    expect(await client.pipeline([['CLUSTER', 'ADDSLOTSRANGE', '0', '16383'], ['CLUSTER', 'SAVECONFIG'], ['CONFIG', 'REWRITE'], ['SAVE']])).toEqual(['OK', 'OK', 'OK', 'OK']);
    await client.call('BGREWRITEAOF');
    await until('the rewrite is over', () => /AOF rewrite finished|Could not rewrite/.test(server.log));
    execFileSync(prefix[0]!, [prefix[1]!, launcher, 'backup', `127.0.0.1:${server.address.port}`, join(dir, 'backup.rdb')]);
    expect(readFileSync(join(dir, 'backup.rdb'), 'latin1')).toMatch(/^REDIS/);
    await server.stop();
    expect(server.log).not.toMatch(/invalid argument/i);
  });
});

test.runIf(canForbidCalls)("rings are counted without mincore, for which systemd's @system-service kills", async () => {
  const script = new URL('../support/without-system-calls.ts', import.meta.url).pathname;
  const filter = [process.execPath, script, '--kill', process.arch === 'arm64' ? '232' : '27'];
  const server = await (await launch(filter, ['shards 1'])).ready();
  const client = await connect(server);
  // A script of this size runs on a worker, so it passes through a ring.
  expect(await client.call('EVAL', `return 1 -- ${'x'.repeat(100_000)}`, 0)).toBe(1);
  await until('they are counted', async () =>
    /^mem_process_rings:[1-9]/m.test(String(await client.call('INFO', 'memory'))),
  );
  await server.kill();
});

describe.runIf(canForbidCalls)("under a filter that ends the process for cachestat, as systemd's @system-service does", () => {
  const filter = [process.execPath, new URL('../support/without-system-calls.ts', import.meta.url).pathname, '--kill', '451'];

  test.runIf(isLong)('cold values are read', async () => {
    const lines = ['shards 1', 'maxmemory 4mb', 'maxmemory-cold 100mb', 'cold-directory cold', 'value-compression no'];
    const server = await (await launch(filter, lines)).ready();
    const client = await connect(server);
    const keys = Array.from({ length: 1000 }, (_, index) => `key:${index}`);
    for (const key of keys) await client.call('SET', key, key.padEnd(10_000));
    for (const key of keys.slice(0, 100)) expect(await client.call('GET', key)).toBe(key.padEnd(10_000));
    expect(String(await client.call('INFO', 'everything'))).toMatch(/^cold_reads:[1-9]/m);
    await server.stop();
  });
});
