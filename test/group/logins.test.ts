/** Who can log in at real members that start, apply their files, or survive their group. The tests share one group. */
import { execFile } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { healthOf } from '../../src/health/health.ts';
import { tessera } from '../archive/support.ts';
import { say } from '../forward/support.ts';
import { open } from '../group-clients/support.ts';
import type { Server } from '../support/server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { killMembers, nameOf, restart, startMembers } from './members.ts';

const launcher = join(import.meta.dirname, '../../src/launch.sh');
const sayAt = async (server: Server, ...lines: string[]): Promise<string[]> => await say(await open(server), ...lines);
let include: string;
let primary: Server;
let replica: Server;
let witness: Server;

beforeAll(async () => {
  include = join(makeTempDir(), 'users.conf');
  writeFileSync(include, '');
  const config = { include, shards: '1', 'io-threads': '2', appendonly: 'yes', 'group-timeout': '5000' };
  [primary, replica, witness] = await startMembers(config, { witness: 'yes' });
});

afterAll(killMembers);

test('a member that has missed a rotation closes the clients that came with the retired password', async () => {
  await sayAt(primary, 'SET k data', 'ACL SETUSER app on >kept ~* +@all', 'CONFIG SET requirepass old');
  await replica.kill();
  expect(await sayAt(primary, 'AUTH old', 'CONFIG SET requirepass new')).toEqual(['+OK', '+OK']);
  for (const { pid } of [primary, witness]) process.kill(pid, 'SIGSTOP');
  const replies: Promise<string>[] = [];
  try {
    replica = await restart(replica);
    for (const [login, mode, command] of [
      ['old', 'READWRITE', 'GET k'], ['old', 'READONLY', 'GET k'], ['old', 'READWRITE', 'ACL SETUSER late'],
      ['app kept', 'READWRITE', 'GET k'],
    ] as const) {
      const client = await open(replica);
      expect(await say(client, `AUTH ${login}`, mode)).toEqual(['+OK', '+OK']);
      replies.push(say(client, command).then(String, () => 'closed'));
    }
  } finally {
    for (const { pid } of [primary, witness]) process.kill(pid, 'SIGCONT');
  }
  expect(await Promise.all(replies)).toEqual(['closed', 'closed', 'closed', '$4 data']);
  expect(await sayAt(replica, 'AUTH new', 'CONFIG SET timeout 900', 'ACL GETUSER late')).toEqual(['+OK', '+OK', '$-1']);
});

test('a forgotten password is replaced by the restart of one member with a new one', async () => {
  writeFileSync(include, 'requirepass fresh');
  await witness.kill();
  witness = await restart(witness);
  await until('the new password works', async () => (await sayAt(primary, 'AUTH fresh'))[0] === '+OK');
  expect(await sayAt(primary, 'AUTH new')).toEqual([expect.stringMatching(/^-WRONGPASS/)]);
});

test('apply and health name a requirepass that a line overrides', async () => {
  writeFileSync(include, 'requirepass edited\nuser default on >fresh ~* &* +@all');
  const { text } = await tessera('group', 'apply', nameOf(primary), '-a', 'fresh');
  expect(text).toContain('without effect:\n  requirepass, by the line of user default\n');
  expect(text).not.toContain('is in force');
  const [, info] = await (await open(primary)).pipeline([['AUTH', 'fresh'], ['INFO']]);
  expect(healthOf({ info: String(info) }).problems.map(({ code }) => code)).toContain('password-overridden');
});

test.runIf(process.platform === 'linux')('at a terminal, apply lets everybody in only after a yes', async () => {
  writeFileSync(include, '');
  for (const [answer, reply] of [['no', /^-NOAUTH/], ['yes', /data/]] as const) {
    const command = `sh '${launcher}' group apply ${nameOf(primary)} -a fresh`;
    const text = await new Promise((resolve) => {
      execFile('script', ['-qc', command, '/dev/null'], (_, output) => resolve(output)).stdin!.write(`${answer}\n`);
    });
    expect(text).toMatch(/let everybody in, without a password\.\s+Let everybody in\? Type yes/);
    expect(await sayAt(primary, 'GET k')).toEqual([expect.stringMatching(reply)]);
  }
});

test("a survivor without its roster keeps the group's users, also over further restarts", async () => {
  await sayAt(primary, 'AUTH fresh', 'CONFIG SET requirepass last');
  await killMembers();
  rmSync(join(primary.dir, `group-${primary.address.port}.json`));
  for (let start = 0; start < 2; start++) {
    const alone = await restart(primary, { config: { include, shards: '1', appendonly: 'yes' } });
    expect(await sayAt(alone, 'GET k', 'AUTH app kept', 'AUTH last', 'GET k'))
      .toEqual([expect.stringMatching(/^-NOAUTH/), '+OK', '+OK', '$4 data']);
    await alone.kill();
  }
});
