import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { ask, claimPorts, detectsFailures, killMembers, settled, startMember, viewOf } from './members.ts';

afterEach(killMembers);

test('members that start one after the other say what they wait for, and warn of nothing', async () => {
  const ports = await claimPorts(3);
  const first = await startMember(ports[0]!, ports, detectsFailures);
  await until('it says what it waits for', () => first.log.includes('This member is new to the group, and waits'));
  const others = await Promise.all(ports.slice(1).map((port) => startMember(port, ports, detectsFailures)));
  await until('all are in sync', async () => (await viewOf(first)).members.every(({ isInSync }) => isInSync));
  const lines = [first, ...others].flatMap(({ log }) => log.split('\n'));
  expect(lines.filter((line) => /"level":[4-6]0/.test(line))).toEqual([]);
});

test("the first primary's typo evicts none of the keys that it brings, and its own user does not get in", async () => {
  const alone = await startTessera({ shards: 1, config: { 'value-compression': 'no' } });
  await (await connect(alone)).pipeline(Array.from({ length: 2000 }, (_, i) => ['SET', `k${i}`, randomBytes(4000)]));
  await ask(alone, 'SAVE');
  await alone.kill();
  const [ports, right] = [await claimPorts(3), { maxmemory: '4gb', 'maxmemory-policy': 'allkeys-lru' }];
  const include = join(makeTempDir(), 'users.conf');
  writeFileSync(include, 'user guest on nopass ~* +@all');
  const wrong = { ...right, maxmemory: '4mb', include };
  const members = await settled(
    await Promise.all([
      startMember(ports[0]!, ports, wrong, { dir: alone.dir }),
      ...ports.slice(1).map((port) => startMember(port, ports, right)),
    ]),
  );
  const limit = ['maxmemory', String(4 * 2 ** 30)];
  await until(
    'the limit is that of the majority',
    async () => String(await ask(members[0]!, 'CONFIG', 'GET', 'maxmemory')) === String(limit),
  );
  await ask(members[0]!, 'SET', 'more', 1);
  expect([await ask(members[0]!, 'DBSIZE'), await ask(members[1]!, 'ACL', 'USERS')]).toEqual([2001, ['default']]);
});
