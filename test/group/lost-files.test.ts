/** Members whose files are deleted while they run. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { reasonToStay } from '../../src/health/reason-to-stay.ts';
import { until } from '../support/until.ts';
import { ask, killMembers, nameOf, startMembers, viewOf } from './members.ts';

afterEach(killMembers);

test.each([
  ['its AOF', 'appendonlydir', 0],
  ['its directory', '', 1],
])('a primary that has lost %s hands over, and may then stop', async (_, name, exitCode) => {
  const [primary, replica] = await startMembers({ appendonly: 'yes', 'group-timeout': '3000' });
  expect(await ask(primary, 'INCR', 'kept')).toBe(1);
  rmSync(join(primary.dir, name), { recursive: true, maxRetries: 5 });
  await until('it follows another member', async () => (await viewOf(primary)).state === 'following');
  expect((await viewOf(primary)).primary?.name).not.toBe(nameOf(primary));
  expect([await ask(replica, 'INCR', 'kept'), await ask(primary, 'INCR', 'kept')]).toEqual([2, 3]);
  expect(reasonToStay({ info: String(await ask(primary, 'INFO')) })).toBe('');
  process.kill(primary.pid, 'SIGTERM');
  expect(await primary.exited).toBe(exitCode);
});
