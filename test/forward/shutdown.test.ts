/** The graceful shutdown of a node whose clients are blocked on another one. */
import { afterEach, expect, test } from 'vitest';
import { next, open } from '../group-clients/support.ts';
import { ask, killMembers, restart, settled, startMembers } from '../group/members.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { until } from '../support/until.ts';
import { blockedCount, join, plainClient, startMember } from './support.ts';

afterEach(killMembers);

/** Stops the workers' server while jobs are pushed. There are enough workers for some to be blocked until the end. */
async function lostJobs(server: Server, connect: () => Promise<RespClient>, producer: RespClient): Promise<number> {
  const idle = await connect();
  idle.write('BRPOP nothing 0\r\n');
  const workers = await Promise.all(Array.from({ length: 100 }, connect));
  let [pushedCount, deliveredCount] = [0, 0];
  const working = Promise.all(workers.map(async (worker) => {
    for (; ; deliveredCount++) {
      worker.write('BRPOP queue 0\r\n');
      const reply = await next(worker);
      if (reply === 'closed') return;
      expect(reply).toBe('*2 $5 queue $3 job');
    }
  }));
  const stopped = new AbortController();
  const stopping = until('jobs are delivered', () => deliveredCount > 100).then(() => server.stop()).finally(() => stopped.abort());
  for (; !stopped.signal.aborted; pushedCount++) expect(await producer.call('LPUSH', 'queue', 'job')).toBeTypeOf('number');
  await Promise.all([stopping, working]);
  expect(await next(idle)).toBe('closed');
  expect(await server.lastWords()).not.toContain('has not confirmed');
  return pushedCount - deliveredCount - Number(await producer.call('LLEN', 'queue'));
}

test("a group's replica and its primary deliver every job that they have popped", async () => {
  const [first, replica, third] = await startMembers({ appendonly: 'yes', shards: '1' });
  expect(await lostJobs(replica, () => open(replica), await open(first))).toBe(0);
  await ask(first, 'DEL', 'queue');
  const [primary, other] = await settled([first, third, await restart(replica)]) as [Server, Server];
  expect(await lostJobs(primary, () => open(primary), await open(other))).toBe(0);
});

test('a forwarding node of a cluster delivers every job that it has popped', async () => {
  const [owner, proxy] = await Promise.all([startMember(), startMember({ 'io-threads': '2', 'io-threads-always-active': 'yes' })]);
  await join([owner], [proxy]);
  expect(await lostJobs(proxy.server, () => plainClient(proxy), owner.own)).toBe(0);
});

test('two nodes whose clients are blocked on each other stop at once', async () => {
  const members = await Promise.all([startMember(), startMember()]);
  await join(members);
  (await plainClient(members[0])).write('BRPOP a 0\r\n');
  (await plainClient(members[1])).write('BRPOP b 0\r\n');
  for (const member of members) await until('both commands block', async () => await blockedCount(member) === 2);
  await Promise.all(members.map(({ server }) => server.stop()));
  for (const { server } of members) expect(await server.lastWords()).not.toContain('has not confirmed');
});
