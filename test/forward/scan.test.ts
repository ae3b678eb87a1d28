/** A forwarded SCAN while slots move. Its calls go to the nodes by turns, as behind a load balancer. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { slotOfKey } from '../../src/base/slot-of-key.ts';
import type { RespClient } from '../support/resp-client.ts';
import { until } from '../support/until.ts';
import { join, type Member, openSlot, password, plainClient, say, startMember, succeed } from './support.ts';

let low: Member;
let high: Member;
let clients: RespClient[];
/** The tags of slots that `high` has at first. Each test takes its own. */
const tags = Array.from({ length: 60 }, (_, i) => `{${i}}`).filter((tag) => slotOfKey(tag) >= 8192);

beforeAll(async () => {
  [low, high] = await Promise.all([startMember(), startMember()]);
  await join([low, high]);
  clients = [await plainClient(low), await plainClient(high)];
});
afterAll(() => Promise.all([low.server.kill(), high.server.kill()]));
beforeEach(() => succeed(clients[0]!, 'FLUSHALL'));

async function fill(tag: string, count: number): Promise<string[]> {
  const keys = Array.from({ length: count }, (_, i) => `${tag}${i}`);
  await succeed(clients[0]!, 'MSET', ...keys.flatMap((key) => [key, 1]));
  return keys.toSorted();
}

/** Returns the keys of a whole walk. Each change is made once so many keys have been found. */
async function walk(count: number, ...changes: [foundCount: number, () => Promise<void>][]): Promise<string[]> {
  const found: string[] = [];
  for (let calls = 0, cursor = 0; calls === 0 || cursor !== 0; calls++) {
    const [next, keys] = await clients[calls % 2]!.call('SCAN', cursor, 'COUNT', count) as [string, string[]];
    cursor = Number(next);
    found.push(...keys);
    if (found.length >= (changes[0]?.[0] ?? Infinity)) await changes.shift()![1]();
  }
  expect(changes).toEqual([]);
  return found.toSorted();
}

const migrate = (keys: readonly string[]): Promise<void> =>
  succeed(high.own, 'MIGRATE', '127.0.0.1', low.server.address.port, '', 0, 10_000, 'AUTH', password, 'KEYS', ...keys);

test('returns each key once while nothing moves, also of a large slot', async () => {
  const keys = [...await fill(tags.pop()!, 20_000), ...await fill('', 300)].toSorted();
  expect(await walk(300)).toEqual(keys);
  expect(await say(clients[0]!, 'SCAN 0 MATCH', 'SCAN 0 COUNT x')).toEqual(['-ERR syntax error', '-ERR value is not an integer or out of range']);
});

test.each([0, 100])('returns the keys of a slot that moves whole once %i of them are found', async (foundCount) => {
  const tag = tags.pop()!;
  const keys = await fill(tag, 200);
  const found = await walk(10, [foundCount, async () => {
    await succeed(low.own, 'CLUSTER', 'MIGRATION', 'IMPORT', slotOfKey(tag), slotOfKey(tag));
    for (const { own } of [low, high]) {
      const tasks = async (): Promise<unknown[][]> => await own.call('CLUSTER', 'MIGRATION', 'STATUS', 'ALL') as unknown[][];
      await until('the slot has moved', async () => (await tasks()).every((task) => task.includes('completed')));
    }
  }]);
  expect([...new Set(found)]).toEqual(keys);
});

test.each([
  ['stays open', 0, undefined], ['opens during its walk', 50, undefined], ['closes at its owner', 0, 30], ['closes at its target', 0, 130],
])('returns the keys of a slot that moves key by key and %s', async (_, opensAt, closesAt) => {
  const tag = tags.pop()!;
  const keys = await fill(tag, 200);
  const open = async (): Promise<void> => {
    await openSlot(tag, high, low);
    await migrate(keys.slice(100));
  };
  const close = async (): Promise<void> => {
    await migrate(keys);
    for (const { own } of [low, high]) await succeed(own, 'CLUSTER', 'SETSLOT', slotOfKey(tag), 'NODE', low.id);
  };
  const found = await (closesAt === undefined ? walk(10, [opensAt, open]) : walk(10, [opensAt, open], [closesAt, close]));
  expect([...new Set(found)]).toEqual(keys);
});
