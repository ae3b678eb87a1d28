import { afterEach, expect, test } from 'vitest';
import { until } from '../support/until.ts';
import { claimPorts, detectsFailures, killMembers, startMember, viewOf } from './members.ts';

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
