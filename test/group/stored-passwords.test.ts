/** No file of a group has the text of a password, and passwords that only commands have set outlast restarts. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { ask, killMembers, restart, settled, startMembers } from './members.ts';

afterEach(killMembers);

async function accepted(server: Server, ...passwords: string[]): Promise<string[]> {
  const client = await connect(server);
  const replies = await client.pipeline(passwords.map((password) => ['AUTH', password]));
  client.close();
  return passwords.filter((_, index) => replies[index] === 'OK');
}

test('members store hashes, and retire a password whose text none of them knows', async () => {
  const first = await startMembers({ requirepass: 'secret-of-files' }, { witness: 'yes' });
  await ask(first[0], 'CONFIG', 'SET', 'requirepass-second', 'secret-of-command');
  await Promise.all(first.map((server) => server.stop()));
  for (const { dir } of first) {
    const texts = globSync(join(dir, 'group-*')).map((path) => readFileSync(path, 'latin1'));
    expect(texts.join()).toContain('user default on');
    expect(texts.join()).not.toContain('secret-of');
  }

  const servers = await settled(await Promise.all(first.map((server) => restart(server))));
  const [, known] = (await ask(servers[1]!, 'CONFIG', 'GET', 'requirepass')) as string[];
  const [, standIn] = (await ask(servers[1]!, 'CONFIG', 'GET', 'requirepass-second')) as string[];
  expect([known, standIn]).toEqual(['secret-of-files', expect.stringMatching(/^sha256#[\da-f]{64}$/)]);
  const tried = ['secret-of-files', 'secret-of-command', standIn!];
  await ask(servers[1]!, 'CONFIG', 'SET', 'timeout', '1000');
  for (const server of servers) expect(await accepted(server, ...tried)).toEqual(tried.slice(0, 2));
  await ask(servers[1]!, 'CONFIG', 'SET', 'requirepass-second', '');
  for (const server of servers) expect(await accepted(server, ...tried)).toEqual(['secret-of-files']);
});
