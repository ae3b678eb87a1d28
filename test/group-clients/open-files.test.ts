/** Each forwarded client takes a second descriptor, so a member can run out of them below maxclients. */
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { claimPorts, never, startMember } from '../group/members.ts';
import { lead, open } from './support.ts';

test.runIf(process.platform === 'linux')('a member warns of too few open files, and goes on when it has none left', async () => {
  const ports = await claimPorts(2);
  const servers = await Promise.all(ports.map((port, i) => startMember(port, ports, never, i === 1 ? { openFilesMax: 300 } : { shards: 1 })));
  onTestFinished(async () => { await Promise.all(servers.map((server) => server.kill())); });
  await lead(servers[0]!, servers);
  const member = servers[1]!;
  expect(member.log).toContain("Increase 'ulimit -n' from 300, or lower maxclients.");
  const first = await open(member);
  expect(await first.call('SET', 'key', 1)).toBe('OK');
  const crowd = await Promise.all(Array.from({ length: 180 }, () => open(member)));
  await Promise.all(crowd.map((client) => client.call('PING')));
  for (const client of crowd) client.write('GET key\r\n');
  // Each thread measures its memory once a second.
  await delay(1500);
  expect(await first.call('INFO', 'everything')).toMatch(/used_memory_rss:[1-9]/);
  expect(await first.call('INCR', 'key')).toBe(2);
});
