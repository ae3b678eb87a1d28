import { expect, onTestFinished, test } from 'vitest';
import { detectsFailures, restart, startMembers } from '../group/members.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { open } from './support.ts';

test('a forwarded command waits for the next primary if the former one comes back without its disk', async () => {
  const servers = await startMembers({ ...detectsFailures, shards: '1' });
  onTestFinished(async () => { await Promise.all(servers.map((server) => server.kill())); });
  expect(await (await open(servers[0])).call('INCR', 'count')).toBe(1);
  await servers[0].kill();
  // Some come after it listens again, and before the others know that it is empty.
  const replies: Promise<unknown>[] = [];
  const timer = setInterval(() => replies.push(open(servers[1 + (replies.length % 2)]!).then((client) => client.call('GET', 'count'))), 10);
  servers[0] = await restart(servers[0], { dir: makeTempDir() }).finally(() => clearInterval(timer));
  expect(new Set(await Promise.all(replies))).toEqual(new Set(['1']));
});
