/** `tessera benchmark` with real servers. The runs are far too short for their figures to mean anything. */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { readText } from '../../../src/base/host-limits.ts';
import { isAlive } from '../../../src/base/is-alive.ts';
import { allowedCpus } from '../../../src/benchmark/affinity.ts';
import { roundTrip, shareExchanges } from '../../../src/benchmark/exchanges.ts';
import { GeneratorPool } from '../../../src/benchmark/generator-pool.ts';
import { forms } from '../../../src/cli/benchmark/command-forms.ts';
import { imitate } from '../../../src/cli/benchmark/imitation.ts';
import { readProfile } from '../../../src/cli/benchmark/profile.ts';
import type { LoadResult } from '../../../src/cli/benchmark/report.ts';
import { expectKeptJson } from '../../outputs/record.ts';
import { isLong } from '../../support/long-run.ts';
import { hasRedis, valkeyVersion } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const launcher = join(import.meta.dirname, '../../../src/launch.sh');
const serverCount = hasRedis() || valkeyVersion() !== undefined ? 2 : 1;

function start(...words: string[]) {
  const dir = makeTempDir('benchmark');
  const { promise: ended, resolve } = Promise.withResolvers<{ code: number | null; stdout: string; stderr: string }>();
  const options = { cwd: dir, env: { ...process.env, TMPDIR: dir } };
  const child = execFile('sh', [launcher, 'benchmark', '--cores', '1', ...words], options, (_, stdout, stderr) =>
    resolve({ code: child.exitCode, stdout, stderr }),
  );
  onTestFinished(() => void child.kill());
  return { dir, child, ended };
}

/** Resolves with the pids of the scratch servers. Each is the child of a shell. */
async function serversOf(pid: number): Promise<number[]> {
  const servers = (): number[] => childrenOf(pid).flatMap(childrenOf);
  await until('the load runs', () => servers().length === serverCount && readdirSync(`/proc/${pid}/fd`).length > 75);
  return servers();
}

function childrenOf(parent: number): number[] {
  const pids = readdirSync('/proc').map(Number).filter(Boolean);
  return pids.filter((pid) => /\) \S (\d+)/.exec(readText(`/proc/${pid}/stat`))?.[1] === String(parent));
}

describe.runIf(linuxFfi())('tessera benchmark', () => {
  let source: Server;
  let client: RespClient;
  let url: string;

  beforeAll(async () => {
    source = await borrowTessera();
    client = await connect(source);
    url = `redis://reader:secret@127.0.0.1:${source.address.port}`;
    await client.pipelineRaw([
      ['CONFIG', 'RESETSTAT'],
      ['ACL', 'SETUSER', 'reader', 'on', '>secret', '%R~*', '+@read', '+@connection', '+info', '-get', '-dump'],
      ['SET', 'text', 'x'.repeat(500), 'EX', 9000],
      ['RPUSH', 'list', ...Array.from({ length: 20 }, () => 'x'.repeat(200))],
      ['GET', 'text'],
      ['PUBLISH', 'news', 'x'],
    ]);
  });

  test('plays a load like that of a server which it only reads, and leaves only the chart', async () => {
    const { dir, ended } = start('--like', url, '--seconds', '1', '--json');
    const { code, stdout, stderr } = await ended;
    expect(code === 0 || stderr).toBe(true);
    expectKeptJson('benchmark', { code, output: stdout });
    const { like, loads } = JSON.parse(stdout) as { like: unknown; loads: LoadResult[] };
    expect(like).toEqual({ missedShare: 0.25, missed: { publish: 0.25 } });
    const figures = loads[0]!.servers.flatMap(({ perSecond, cpuUs, p99Ms }) => [...perSecond, ...cpuUs, ...p99Ms]);
    expect(figures.filter((figure) => figure > 0)).toHaveLength(serverCount * 18);
    expect(stdout + stderr).not.toContain('secret');
    expect(await client.call('ACL', 'LOG')).toEqual([]);
    expect(readdirSync(dir)).toEqual(['tessera-benchmark.svg']);
    expect(readFileSync(join(dir, 'tessera-benchmark.svg'), 'utf8')).toContain('Tessera, 1 core');
  });

  test.runIf(isLong)('pins its servers, and Ctrl-C leaves nothing', async () => {
    const { dir, child, ended } = start('--like', url, '--seconds', '600');
    const pids = await serversOf(child.pid!);
    for (const pid of pids) expect(readText(`/proc/${pid}/status`)).toMatch(/^Cpus_allowed_list:\s+\d+$/m);
    child.kill('SIGINT');
    expect(await ended).toMatchObject({ code: 1, stderr: expect.stringContaining('interrupted') });
    expect([...pids.filter((pid) => isAlive(pid)), ...readdirSync(dir)]).toEqual([]);
  });

  test.runIf(isLong)('SIGKILL leaves nothing either', async () => {
    const { dir, child } = start('--like', url, '--seconds', '600');
    const pids = await serversOf(child.pid!);
    child.kill('SIGKILL');
    await until('the directories are removed', () => readdirSync(dir).length === 0);
    expect(pids.filter((pid) => isAlive(pid))).toEqual([]);
  });

  test.runIf(isLong)('names a server that ends', async () => {
    const { dir, child, ended } = start('--like', url, '--seconds', '600');
    process.kill((await serversOf(child.pid!))[0]!, 'SIGKILL');
    expect(await ended).toMatchObject({ code: 1, stderr: expect.stringContaining('1 core" has ended') });
    expect(readdirSync(dir)).toEqual([]);
  });

  test.runIf(isLong)('prints a table for each default load', async () => {
    const { stdout, stderr } = await start('--seconds', '1').ended;
    expect(stdout.match(/^ {2}Tessera, 1 core +\d.*%/gm) ?? stderr).toHaveLength(4);
  });

  test('samples sizes, and every command that it can imitate is accepted', async () => {
    const profile = await readProfile({ name: 'source', address: source.address, access: {}, db: undefined });
    expect(profile.shapes.toSorted((a, b) => a.elementCount - b.elementCount)).toMatchObject([
      { type: 'string', nameBytes: 4, elementBytes: 500, expires: true },
      { type: 'list', elementCount: 20, elementBytes: expect.closeTo(220, -2), expires: false },
    ]);
    const calls = new Map([...forms.keys(), 'multi', 'exec', 'blpop'].map((name) => [name, 1]));
    const { load } = imitate({ ...profile, calls });
    const commands = Array.from({ length: 2000 }, (_, i) => load.exchange(i)).flat();
    expect(new Set(commands.map(([name]) => name)).size).toBe(calls.size);
    const replies = await client.pipelineRaw([...load.fill(), ...commands]);
    expect(replies.map(String).filter((reply) => /^-[A-Z]/m.test(reply))).toEqual([]);
  });

  test.runIf(isLong)('threads share the clients and the rate, and count what the server has executed', async () => {
    await client.call('CONFIG', 'SET', 'requirepass', 'other');
    const target = { port: source.address.port, password: 'other', cores: 4 };
    const pool = new GeneratorPool(Array.from({ length: 3 }, () => allowedCpus()[0]!));
    onTestFinished(() => pool.close());
    await pool.connect([target], shareExchanges([roundTrip([['INCR', 'sent']])]), 50);
    expect(String(await client.call('INFO', 'clients'))).toContain('connected_clients:51\r');
    const [full, paced] = [await pool.run(target, 0.1), await pool.run(target, 0.5, 57)];
    expect(paced.flatMap(({ latenciesMs }) => latenciesMs).length).toBeLessThanOrEqual(30);
    expect(await client.call('GET', 'sent')).toBe(
      String([...full, ...paced].reduce((sum, { count }) => sum + count, 0)),
    );
  });

  test.runIf(isLong).each(['a login', 'a large write'])('gives up on a server that freezes before %s', async (step) => {
    await client.call('CONFIG', 'SET', 'requirepass', 'other');
    const target = { port: source.address.port, password: 'other', cores: 1 };
    const pool = new GeneratorPool([allowedCpus()[0]!]);
    const logIn = () => pool.connect([target], shareExchanges([roundTrip([['EXISTS', 'k'.repeat(2e7)]])]), 1);
    onTestFinished(() => {
      vi.useRealTimers();
      process.kill(source.pid, 'SIGCONT');
      return pool.close();
    });
    await logIn();
    process.kill(source.pid, 'SIGSTOP');
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    const blocked = step === 'a login' ? logIn() : pool.run(target, 0.1);
    vi.advanceTimersByTime(61_000);
    await expect(blocked).rejects.toThrow(/^no reply within 6[01] s$/);
  });
});
