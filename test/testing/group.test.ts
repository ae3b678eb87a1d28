/** Groups for tests: what is done to their members and links, and what clients and supervisors see meanwhile. */
import { readdirSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { startGroup } from '../../src/testing/library.ts';
import type { TestGroup, TestServer } from '../../src/testing/library.ts';
import { detectsFailures } from '../group/members.ts';
import { firstFrame } from '../support/live-frames.ts';
import { isLong } from '../support/long-run.ts';
import { until } from '../support/until.ts';

let group: TestGroup;
let redis: Redis;

beforeAll(async () => {
  group = await startGroup({ witness: true, requirepass: 'open sesame', appendonly: true, ...detectsFailures });
  redis = new Redis(group.url, { maxRetriesPerRequest: null }).on('error', () => undefined);
});
afterAll(async () => {
  redis.disconnect();
  await group.stop();
});

const readiness = async (node: TestServer, probe = 'ready'): Promise<string> => await (await fetch(`${node.httpUrl}/health/${probe}`)).text();
/** A busy machine may cause an election at any time, which a command may not outlast. */
const valueOf = (key: string): Promise<string | null> => until('a reply comes', () => redis.get(key).then((value) => [value], () => undefined)).then(([value]) => value!);
const write = (...words: [string, ...string[]]): Promise<unknown> => until('a write is taken', () => redis.call(...words).catch(() => undefined));

test('one address serves through the death of the primary, and the member comes back', async () => {
  await write('SET', 'job', '1');
  const first = await group.primary();
  await first.kill();
  expect(await group.primary()).not.toBe(first);
  expect(await valueOf('job')).toBe('1');
  await first.restart();
  await group.failOver(first);
  expect(await valueOf('job')).toBe('1');
  await expect(group.failOver(group.nodes[2])).rejects.toThrow('The primary reaches no replica at port');
});

test.runIf(isLong)('a primary that hangs is replaced', async () => {
  const first = await group.primary();
  await first.pause();
  expect(await group.primary()).not.toBe(first);
  await first.resume();
  await group.settled();
  expect(await valueOf('job')).toBe('1');
});

test('a primary that is cut off is not ready, and the others go on', async () => {
  const first = await group.primary();
  // The primary and the witness are slow to take the cut, as on a busy machine.
  const slow = [first, group.nodes[2]!].map((node) => {
    const command = node.command.bind(node) as (...words: unknown[]) => Promise<never>;
    return vi.spyOn(node, 'command').mockImplementation((...words: unknown[]) => delay(200).then(() => command(...words)));
  });
  await group.cut(first);
  for (const spy of slow) spy.mockRestore();
  const second = await group.primary();
  expect(second).not.toBe(first);
  await until('it says why', async () => await readiness(first) === 'this member has no majority that can vote\n');
  expect(await readiness(first, 'in-sync')).not.toBe('ok\n');
  await until('the new primary is ready', async () => await readiness(second) === 'ok\n');
  await group.heal();
  await until('the former primary is in sync', async () => await readiness(first, 'in-sync') === 'ok\n');
  await expect(first.command('DEBUG', 'PARTITION', 'nobody:1')).rejects.toThrow('Unknown node nobody:1');
});

test('clocks move and stand still while members still fail over', async () => {
  await group.freezeTime();
  await write('SET', 'session', 'joe', 'EX', '3600');
  await group.advanceTime({ minutes: 59 });
  await group.failOver();
  expect(await valueOf('session')).toBe('joe');
  await group.advanceTime({ minutes: 2 });
  expect(await valueOf('session')).toBe(null);
  await group.unfreezeTime();
  await group.flush();
  expect(await valueOf('job')).toBe(null);
});

test('the witness has had no thread for its shard, and no data files', async () => {
  const witness = group.nodes[2]!;
  await expect(witness.command('CONFIG', 'SET', 'appendonly', 'yes')).rejects.toThrow('A witness holds no data');
  const frame = await firstFrame(witness.httpPort, undefined, `default:${witness.httpToken}`);
  expect(frame.figures.group.members.filter(({ role }: any) => role === 'witness')).toMatchObject([{ condition: 'votes' }]);
  const [, dir] = await witness.command('CONFIG', 'GET', 'dir') as string[];
  expect(readdirSync(dir!).filter((name) => /append|\.rdb$/.test(name))).toEqual([]);
  expect(await witness.command('INFO', 'shards')).toMatch(/^shard0:.*heap_used_bytes=0,/m);
});

test('another number of members is refused', async () => {
  await expect(startGroup({ members: 4 })).rejects.toThrow('A group has 3 or 5 members, not 4');
});
