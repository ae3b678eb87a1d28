/**
 * ioredis, node-redis and BullMQ with their default options, through failovers: one, three in the long run, or as many as TEST_FAILOVERS says. They reach the group
 * through a plain TCP load balancer, or take its members for Sentinels.
 */
import { type AddressInfo, connect, createServer } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { createClient, createSentinel } from '@redis/client';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { say } from '../forward/support.ts';
import { detectsFailures, restart, settled, startMembers, usualTimeout, viewOf } from '../group/members.ts';
import { sized } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { until } from '../support/until.ts';
import { open } from './support.ts';

const failoverCount = Number(process.env['TEST_FAILOVERS'] ?? sized(1, 3));
const host = '127.0.0.1';
/** A job whose worker was cut off is taken up again when its lock has expired, and the next look for such jobs has come. */
const stalledMs = 150_000;
let servers: Server[] = [];

beforeAll(async () => {
  // In the suite, the pauses of a busy machine are not to put the replica out of sync.
  servers = await startMembers(failoverCount > 3 ? usualTimeout : detectsFailures, { witness: 'yes' });
});

afterAll(() => Promise.all(servers.map((server) => server.kill())));

/** Starts a load balancer that gives each connection to the next member, alive or not. Resolves with its port. */
async function startBalancer(): Promise<number> {
  let count = 0;
  const balancer = createServer({ noDelay: true }, (client) => {
    const member = connect({ host, port: servers[count++ % 3]!.address.port, noDelay: true });
    for (const [from, to] of [[client, member], [member, client]] as const) from.on('error', ignore).on('close', () => to.destroySoon()).pipe(to);
  });
  await new Promise<void>((resolve) => { balancer.listen(0, host, resolve); });
  onTestFinished(() => void balancer.close());
  return (balancer.address() as AddressInfo).port;
}

/** Writes one number after the other, and keeps those that were acknowledged. */
class Writer {
  readonly acknowledged: string[] = [];
  failedCount = 0;
  isOver = false;
  readonly ended: Promise<void>;

  constructor(write: (value: string) => Promise<unknown>) {
    this.ended = this.#run(write);
  }

  async #run(write: (value: string) => Promise<unknown>): Promise<void> {
    for (let i = 0; !this.isOver; i++) {
      await write(`n${i}`).then(() => this.acknowledged.push(`n${i}`), () => this.failedCount++);
      await delay(sized(80, 20));
    }
  }
}

function ignore(): void {}

test('no job and no write is lost', { timeout: 240_000 + failoverCount * 60_000 }, async () => {
  const port = await startBalancer();
  const sentinels = servers.map(({ address }) => ({ host, port: address.port }));
  const ioredis = [0, 1, 2].map(() => new Redis(port, host).on('error', ignore));
  ioredis.push(new Redis({ sentinels, name: 'mymaster' }).on('error', ignore));
  const nodeRedis = [
    ...await Promise.all([0, 1, 2].map(() => createClient({ socket: { host, port } }).on('error', ignore).connect())),
    await createSentinel({ name: 'mymaster', sentinelRootNodes: sentinels }).on('error', ignore).connect(),
  ];
  const done = new Set<string>();
  const queue = new Queue('jobs', { connection: { host, port } }).on('error', ignore);
  const workers = [0, 1].map(() => new Worker('jobs', ({ name }) => Promise.resolve(void done.add(name)), { connection: { host, port } }).on('error', ignore));
  const writes = [
    ...ioredis.map((client) => (key: string, value: string) => client.rpush(key, value)),
    ...nodeRedis.map((client) => (key: string, value: string) => client.rPush(key, value)),
  ];
  const writers = [...writes.map((write, i) => new Writer((value) => write(`list:${i}`, value))), new Writer((name) => queue.add(name, {}))];
  onTestFinished(async () => {
    for (const writer of writers) writer.isOver = true;
    await Promise.all([...workers.map((worker) => worker.close(true)), queue.close(), ...nodeRedis.map(async (client) => await client.destroy())]);
    for (const client of ioredis) client.disconnect();
  });

  const allGoOn = async (): Promise<void> => {
    const before = writers.map(({ acknowledged }) => acknowledged.length);
    for (const [i, { acknowledged }] of writers.entries()) await until(`writer ${i} goes on`, () => acknowledged.length > before[i]! + 3);
  };
  for (let i = 0; i < failoverCount; i++) {
    await allGoOn();
    const primary = (await settled(servers))[0]!;
    await (i % 3 === 1 ? primary.stop() : primary.kill());
    await allGoOn();
    servers[servers.indexOf(primary)] = await restart(primary);
  }
  for (const writer of writers) writer.isOver = true;
  await Promise.all(writers.map(({ ended }) => ended));

  for (const [i, { acknowledged }] of writers.slice(0, -1).entries()) {
    const stored = await ioredis[0]!.lrange(`list:${i}`, 0, -1);
    expect(acknowledged.filter((value) => !stored.includes(value))).toEqual([]);
    // ioredis itself sends a command again that has had no reply. node-redis does not, and neither does a member.
    const mayRepeat = i < ioredis.length || i === writes.length - 1;
    expect(mayRepeat ? 0 : stored.length - new Set(stored).size).toBe(0);
  }
  const jobs = writers.at(-1)!.acknowledged;
  const active = async (): Promise<string[]> => (await queue.getActive()).map(({ name }) => name);
  // Waiting for stalled jobs takes a minute, so the short run is content with finding them.
  await until('all jobs are done', async () => {
    const stalled = failoverCount > 3 ? [] : await active();
    return jobs.every((name) => done.has(name) || stalled.includes(name));
  }, stalledMs);
  if (failoverCount > 3) console.log(writers.map(({ acknowledged, failedCount }) => `${acknowledged.length} acknowledged, ${failedCount} failed`).join('\n'));
});

test('without a majority clients get an error that says so', async () => {
  const client = await open(servers[2]!);
  await Promise.all(servers.slice(0, 2).map((server) => server.kill()));
  await until('the witness has noticed', async () => (await viewOf(servers[2]!)).state === 'no-majority');
  expect(await say(client, 'SET a 1', 'MULTI', 'GET a', 'EXEC', 'PUBLISH news a', 'SENTINEL GET-MASTER-ADDR-BY-NAME mymaster')).toEqual([
    expect.stringMatching(/^-.*majority/), '+OK', '+QUEUED', expect.stringMatching(/^-.*majority/), expect.stringMatching(/^-.*majority/), '*-1',
  ]);
});
