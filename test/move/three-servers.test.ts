/** Whole moves: three servers become one group while they are written to, a cluster becomes another, and TLS. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { afterEach, describe, expect, test } from 'vitest';
import { MixedCluster } from '../cluster/mixed-cluster.ts';
import { runProgram } from '../support/cluster-command.ts';
import { ask, killMembers, never, startMembers } from '../group/members.ts';
import { certificates } from '../support/certificates.ts';
import { isLong } from '../support/long-run.ts';
import { noise } from '../support/noise.ts';
import { hasRedis } from '../support/redis-binary.ts';
import type { Server } from '../support/server.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { coreKeys, expectEqual, Following, hostedUrlOf, hostedUser, run, times, urlOf } from './support.ts';

const config = { 'repl-diskless-sync-delay': '0' };
const page = 'x'.repeat(1000);
const cacheLimitBytes = 4 * 2 ** 20;

const connectionTo = ({ address }: Server, db = 0): { connection: { host: string; port: number; db: number } } => ({ connection: { host: '127.0.0.1', port: address.port, db } });

/** Calls `step` again and again. The result stops that, and resolves with the number of calls. */
function keepOn(step: (i: number) => Promise<unknown>): () => Promise<number> {
  const stop = new AbortController();
  const calls = (async (): Promise<number> => {
    let i = 0;
    for (; !stop.signal.aborted; await sleep(5)) await step(i++);
    return i;
  })();
  return () => {
    stop.abort();
    return calls;
  };
}

afterEach(killMembers);

describe.runIf(isLong && hasRedis())('from redis-server', () => {
  test('a cache, a queue and sessions move into a group through its failover, and the flooded cache costs no job and no session', async () => {
    const [cache, jobs, sessions] = await Promise.all(times(3, () => startRedis({ config }))) as [Server, Server, Server];
    const limits = `1 ${cacheLimitBytes} allkeys-lru 2 50mb noeviction 3 50mb noeviction`;
    const members = await startMembers({ ...never, 'database-maxmemory': limits, maxmemory: '110mb' });
    const group = members[1]!;
    const [toCache, toSessions] = [await connect(cache), await connect(sessions)];
    await run(toSessions, [hostedUser]);
    const done = new Set<string>();
    const work = ({ name }: { name: string }): Promise<void> => Promise.resolve(void done.add(name));
    let [queue, worker] = [new Queue('mail', connectionTo(jobs)), new Worker('mail', work, connectionTo(jobs))];
    const writers = [
      keepOn((i) => run(toCache, times(10, (j) => ['SET', `page:${(i * 10 + j) % 2000}`, page + i, 'EX', 3600]))),
      keepOn((i) => queue.add(`old:${i}`, {}, { delay: i % 5 === 0 ? 15_000 : 0 })),
      keepOn((i) => run(toSessions, [`HINCRBY session:${i % 500} visits 1`, `EXPIRE session:${i % 500} 3600`])),
    ];
    const sources = [urlOf(cache), urlOf(jobs), hostedUrlOf(sessions)];
    const imports = sources.map((url, i) => new Following([url, urlOf(group), '--db', `0:${i + 1}`]));
    // On a busy host the writers are faster than the group, so an import may catch up only once they have stopped.
    for (const each of imports) await each.says(/Caught up|Lag/);
    expect(await ask(members[0]!, 'GROUP', 'FAILOVER')).toBe('OK');
    await sleep(1000);
    const [, jobCount] = await Promise.all(writers.map((stop) => stop()));
    await Promise.all([worker.close(), queue.close()]);
    for (const each of imports) await each.says(/clients can switch[^\n]*\n$/);
    await Promise.all(imports.map((each) => each.end()));
    expect(imports.map(({ output }) => [/by (\w+)/.exec(output)![1], output.includes('everything again')])).toEqual([['PSYNC', false], ['PSYNC', false], ['SCAN', false]]);
    for (const [i, url] of sources.entries()) await expectEqual(`${url}/0`, urlOf(group, `/${i + 1}`));

    const [flood, visitor] = [await connect(group), await connect(group)];
    await Promise.all([run(flood, ['SELECT 1']), run(visitor, ['SELECT 3'])]);
    [queue, worker] = [new Queue('mail', connectionTo(group, 2)), new Worker('mail', work, connectionTo(group, 2))];
    const users = [keepOn((i) => queue.add(`new:${i}`, {})), keepOn((i) => run(visitor, [`HSET later:${i} visits 1`]))];
    for (let i = 0; i < (10 * cacheLimitBytes) / page.length; i += 200)
      await run(
        flood,
        times(200, (j) => ['SET', `flood:${i + j}`, noise(page.length, j)]),
      );
    const [newJobCount, newSessionCount] = await Promise.all(users.map((stop) => stop()));
    await until('all jobs are done', () => done.size === jobCount! + newJobCount!);
    await Promise.all([worker.close(), queue.close()]);
    expect(await visitor.call('DBSIZE')).toBe(Number(await toSessions.call('DBSIZE')) + newSessionCount!);
    expect(Number(/database_1:used_bytes=(\d+)/.exec(String(await flood.call('INFO', 'databases')))![1]) / cacheLimitBytes).toBeCloseTo(1, 1.4);
    await Promise.all([cache, jobs, sessions].map((server) => server.stop()));
  });

  test.each([[[]], [['--scan']]])('a cluster moves into a cluster with other slots, with %j', async (options) => {
    const [old, fresh] = [await MixedCluster.start(['redis', 'redis', 'redis'], config), await MixedCluster.start(['tessera', 'tessera', 'tessera', 'tessera'])];
    await Promise.all([old.create(), fresh.create()]);
    // Each node refuses the keys of the others.
    const write = (lines: readonly string[]): Promise<unknown> => Promise.all(old.members.map(({ client }) => client.pipeline(lines.map((line) => line.split(' ')))));
    await write(times(3000, (i) => `SET key:${i} ${i}`));
    const stop = keepOn((i) => write([`INCR key:${i}`, `DEL key:${2999 - i}`, `RPUSH {q}a ${i} ${i}`, 'RPOPLPUSH {q}a {q}b', `MSET {${i}}a 1 {${i}}b 2`]));
    const urls = [urlOf(old.members[1]!.server), urlOf(fresh.members[2]!.server)];
    const following = new Following([...urls, ...options]);
    await following.says(/Lag/);
    await stop();
    await following.end();
    expect(following.output).not.toContain('everything again');
    await expectEqual(...urls);
    await Promise.all([old.stop(), fresh.stop()]);
  });
});

test.runIf(isLong)('both sides may want TLS', async () => {
  const [source, target] = await Promise.all(times(2, () => startTessera({ tls: true, config }))) as [Server, Server];
  await run(await connect(source), coreKeys());
  const { caFile, clientCertFile, clientKeyFile } = certificates();
  const words = [...[source, target].map(({ address }) => `rediss://127.0.0.1:${address.tlsPort}?cacert=${caFile}`), '--cert', clientCertFile, '--key', clientKeyFile];
  expect(await runProgram(['import', ...words])).toMatchObject({ code: 0, output: expect.stringContaining('by PSYNC') });
  await expectEqual(...words);
  await Promise.all([source.stop(), target.stop()]);
});
