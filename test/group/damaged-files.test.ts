/** A member whose files are damaged is not elected, keeps them aside, and gets the data from the others. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { afterEach, expect, it } from 'vitest';
import { isLong, longOnly } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import {
  ask, claimPorts, detectsFailures, killMembers, never, refusalOf, restart, settled, startMember, startMembers,
} from './members.ts';

const config = { ...detectsFailures, 'repl-diskless-sync-delay': '0', appendonly: 'yes', appendfsync: 'always' };
const increments = 'appendonlydir/gen-*/*/*.incr.aof';

afterEach(killMembers);

function damage({ dir }: Server, pattern: string, from = 'balance=1', to = 'balance=9'): void {
  const path = globSync(`${dir}/${pattern}`).find((each) => readFileSync(each).includes(from))!;
  writeFileSync(path, readFileSync(path, 'latin1').replace(from, to), 'latin1');
}

async function ownValue(server: Server): Promise<unknown> {
  const client = await connect(server);
  return (await client.pipeline([['READONLY'], ['GET', 'account']]).finally(() => client.close()))[1];
}

async function membersWithAccount(more: Record<string, string> = {}): Promise<[Server, Server, Server]> {
  const members = await startMembers({ ...config, ...more });
  expect(await ask(members[0], 'SET', 'account', 'balance=1000')).toBe('OK');
  for (const member of members) await until('it has the write', async () => await ownValue(member) === 'balance=1000');
  return members;
}

it.each([increments, ...longOnly('dump.rdb')])('a flipped bit in %s of the primary does not spread', async (pattern) => {
  const members = await membersWithAccount({ appendonly: pattern === increments ? 'yes' : 'no' });
  for (const member of members) await ask(member, 'SAVE');
  await killMembers();
  damage(members[0], pattern);
  damage(members[1], 'group-*.json', '"timeout": "0"', '"timeout": "1"');
  const again = await settled(await Promise.all(members.map((member) => restart(member))));
  for (const member of again) expect(await ownValue(member)).toBe('balance=1000');
  expect(again[0]!.dir).not.toBe(members[0].dir);
  expect(globSync(`${members[0].dir}/**/damaged-*/**/*.{aof,rdb}`).filter((path) => readFileSync(path).includes('balance=9'))).toHaveLength(1);
  expect(globSync(`${members[0].dir}/**/*.damaged`)).toEqual([]);
  expect(globSync(`${members[1].dir}/group-*.damaged-*`)).toHaveLength(1);
});

it.runIf(isLong)('a replica that was damaged after a graceful shutdown does not go on from its place in the stream', async () => {
  const [primary, replica, other] = await membersWithAccount();
  await replica.stop();
  damage(replica, increments);
  const again = await restart(replica);
  await settled([primary, again, other]);
  expect(await ownValue(again)).toBe('balance=1000');
});

it.runIf(isLong)('members that are all damaged wait for an operator, also after another restart', async () => {
  let members: Server[] = await membersWithAccount();
  for (const isFirst of [true, false]) {
    await killMembers();
    if (isFirst) for (const member of members) damage(member, increments);
    members = await Promise.all(members.map((member) => restart(member)));
    const [first] = members as [Server];
    await until('it says so', async () => String(await ask(first, 'INFO', 'group')).includes('came back without them'));
  }
  await ask(members[0]!, 'GROUP', 'FAILOVER', 'FORCE');
  await settled(members);
  expect(await ask(members[0]!, 'DBSIZE')).toBe(0);
});

it('the only copy does not start, names file and byte, and leaves its files where they are', async () => {
  const [port] = await claimPorts(1) as [number];
  const server = await startMember(port, [port], { ...config, ...never });
  await settled([server]);
  await ask(server, 'SET', 'account', 'balance=1000');
  await server.kill();
  damage(server, increments);
  expect(await refusalOf({ port, dir: server.dir, config: { ...config, group: `127.0.0.1:${port}` } }))
    .toMatch(/incr\.aof at byte 0: it is damaged, .* truncate -s 0 /);
  expect(globSync(`${server.dir}/**/*damaged*`)).toEqual([]);
});
