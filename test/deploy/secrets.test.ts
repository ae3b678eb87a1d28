/** Passwords that change in their files while servers run. */
import { rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { ask, claimPorts, killMembers, restart, startMember, startMembers } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

afterEach(killMembers);

function fileWith(text: string): string {
  const path = join(makeTempDir(), 'password');
  writeFileSync(path, text);
  return path;
}

async function writes(server: Server, password: string): Promise<boolean> {
  const client = await RespClient.connect(server.address);
  const replies = await client.pipelineRaw([['AUTH', password], ['SET', 'key', 'value']]).finally(() => client.close());
  return replies.join('') === '+OK\r\n+OK\r\n';
}

async function isClosed(server: Server): Promise<boolean> {
  return JSON.stringify(await ask(server, 'PING')).includes('NOAUTH');
}

test('a server takes new passwords from its files, and keeps them when a file is emptied', async () => {
  const [first, second] = [fileWith('old\n'), fileWith('')];
  const server = await startTessera({ shards: 1, config: { 'requirepass-file': first, 'requirepass-second-file': second } });
  expect(await writes(server, 'old')).toBe(true);
  writeFileSync(first, 'new\n');
  writeFileSync(second, 'next\n');
  await until('the new password counts', () => writes(server, 'new'));
  writeFileSync(first, '');
  await until('the server has noticed', () => server.log.includes('it is empty'));
  expect(await Promise.all(['old', 'new', 'next'].map((password) => writes(server, password)))).toEqual([false, true, true]);
  await server.kill();
});

test('a member with a password is never open, and a second one closes a group that has none', async () => {
  const path = fileWith('sesame');
  const config = { shards: '1' };
  const servers = await startMembers(config);
  const [primary, ...replicas] = servers;
  const ports = servers.map(({ address }) => address.port);
  for (const { address: { port }, dir } of replicas) {
    expect(await isClosed(primary)).toBe(false);
    await servers[ports.indexOf(port)]!.kill();
    // Without its record the member cannot tell that the password is new.
    rmSync(join(dir, `group-${port}.applied`));
    const guarded = await startMember(port, ports, { ...config, 'requirepass-file': path }, { dir });
    expect(await isClosed(guarded)).toBe(true);
    await until('it serves', () => writes(guarded, 'sesame'));
  }
  await until('the group has the password', () => isClosed(primary));
});

test.runIf(isLong)("two members' files change the group's password, an old file takes nothing back, and one that changed during a stop counts", async () => {
  const ports = await claimPorts(3);
  const files = ports.map(() => fileWith('old'));
  let servers = await Promise.all(ports.map((port, i) => startMember(port, ports, { 'requirepass-file': files[i]!, appendonly: 'yes' }, { shards: 1 })));
  const allTake = (password: string): Promise<unknown> => until(`all take ${password}`, async () => !(await Promise.all(servers.map((server) => writes(server, password)))).includes(false));
  await allTake('old');
  await servers[2]!.kill();
  writeFileSync(files[2]!, 'old');
  for (const file of files.slice(0, 2)) writeFileSync(file, 'new');
  await until('the others have it', () => writes(servers[0]!, 'new'));
  servers[2] = await restart(servers[2]!);
  await allTake('new');
  expect(await writes(servers[2]!, 'old')).toBe(false);

  await Promise.all(servers.map((server) => server.kill()));
  for (const file of files) writeFileSync(file, 'newest');
  for (const file of files) utimesSync(file, 1, 1);
  servers = await Promise.all(servers.map((server) => restart(server)));
  await allTake('newest');
});
