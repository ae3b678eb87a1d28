/** Who can log in at real members that start, apply their files, or survive their group. The tests share one group. */
import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { GroupView } from '../../src/commands/call/group.ts';
import { healthOf } from '../../src/health/health.ts';
import { notPrimary } from '../../src/protocol/forward-errors.ts';
import { tessera } from '../archive/support.ts';
import { say } from '../forward/support.ts';
import { open } from '../group-clients/support.ts';
import { isLong, longOnly } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { claimPorts, killMembers, nameOf, restart, startMember, startMembers } from './members.ts';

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

// A primary that is killed during a change has a revision in its file that its successor gives to another change.
test.each<[string, number]>([...longOnly<[string, number]>(['a lower', 0]), ['the same', 1]])(
  'a member that has missed a rotation, and has %s revision, closes clients of the old password',
  async (_, lead) => {
    await sayAt(primary, 'AUTH new', 'SET k data', 'ACL SETUSER app on >kept ~* +@all', 'CONFIG SET requirepass old');
    await replica.kill();
    const path = join(replica.dir, `group-${replica.address.port}.json`);
    const state = JSON.parse(readFileSync(path, 'utf8'));
    state.roster.settings.cutoffs.revision = state.roster.settings.revision += lead;
    writeFileSync(path, JSON.stringify({ ...state, checksum: undefined }));
    expect(await sayAt(primary, 'AUTH old', 'CONFIG SET requirepass new')).toEqual(['+OK', '+OK']);
    for (const { pid } of [primary, witness]) process.kill(pid, 'SIGSTOP');
    const replies: Promise<string>[] = [];
    try {
      replica = await restart(replica);
      for (const [login, mode, command] of [
        ['old', 'READWRITE', 'GET k'],
        ['old', 'READONLY', 'GET k'],
        ['old', 'READWRITE', 'ACL SETUSER late'],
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
    expect(await sayAt(replica, 'AUTH new', 'CONFIG SET timeout 900', 'ACL GETUSER late')).toEqual([
      '+OK',
      '+OK',
      '$-1',
    ]);
  },
);

test.runIf(isLong)(
  'logins at a suspended member last only if they precede the rotation, or have a valid password',
  async () => {
    await sayAt(primary, 'AUTH new', 'ACL SETUSER job on >first >second >third ~* +@all');
    const [healthy, early] = [await open(replica), await open(replica)];
    await say(healthy, 'AUTH job first');
    await say(early, 'AUTH job second');
    await sayAt(primary, 'AUTH new', 'ACL SETUSER job <first');
    const late = await Promise.all([0, 1, 2, 3].map(() => open(replica)));
    const bystander = await open(primary);
    const [, id] = await bystander.pipeline([
      ['AUTH', 'new'],
      ['CLIENT', 'ID'],
    ]);
    const runId = /run_id:(\w+)/.exec(String(await early.call('INFO', 'server')))![1];
    let replies: Promise<string>[];
    process.kill(replica.pid, 'SIGSTOP');
    try {
      expect(
        await sayAt(primary, 'AUTH new', 'ACL SETUSER job <second', `CLIENT RELAY ${runId} 1 job name 0 2 0 0`),
      ).toEqual(['+OK', '+OK', `-${notPrimary}`]);
      replies = [
        ['second', 'SET k stolen'],
        ['second', 'ACL SETUSER late'],
        ['second', `CLIENT KILL ID ${id}`],
        ['third', 'GET k'],
      ].map(([password, command], i) => say(late[i]!, `AUTH job ${password}`, command!).then(String, () => 'closed'));
    } finally {
      process.kill(replica.pid, 'SIGCONT');
    }
    // The member may also hear of the change before it reads the login.
    const refused = expect.stringMatching(/^closed|^-WRONGPASS/);
    expect(await Promise.all(replies)).toEqual([refused, refused, refused, '+OK,$4 data']);
    for (const client of [healthy, early]) {
      expect(await say(client, 'CONFIG SET timeout 800', 'GET k', 'ACL GETUSER late')).toEqual([
        '+OK',
        '$4 data',
        '$-1',
      ]);
    }
    expect(await say(early, `CLIENT KILL ID ${id}`)).toEqual([':1']);
  },
);

test.runIf(isLong)('a member that knows it is cut off accepts logins, and serves no READONLY reads', async () => {
  const early = await open(replica);
  await say(early, 'AUTH new', 'READONLY');
  const status = async (): Promise<GroupView> => JSON.parse(String(await early.call('GROUP', 'STATUS'))) as GroupView;
  await until('the replica is in sync', async () => (await status()).members.filter((m) => m.isInSync).length === 2);
  for (const { pid } of [primary, witness]) process.kill(pid, 'SIGSTOP');
  try {
    await until('the member is cut off', async () => (await status()).state === 'no-majority');
    expect(await say(early, 'GET k')).toEqual([expect.stringMatching(/^-MASTERDOWN/)]);
    expect(await sayAt(replica, 'AUTH new', 'READONLY', 'GET k')).toEqual([
      '+OK',
      '+OK',
      expect.stringMatching(/^-MASTERDOWN/),
    ]);
  } finally {
    for (const { pid } of [primary, witness]) process.kill(pid, 'SIGCONT');
  }
  await until('the group serves', async () => (await sayAt(replica, 'AUTH new', 'GET k'))[1] === '$4 data');
});

test('a member that has not heard of its group changes only the directives that are its own', async () => {
  const ports = await claimPorts(3);
  const lone = await startMember(ports[0]!, ports, { 'group-timeout': '100' }, { shards: 1 });
  for (const change of ['CONFIG SET requirepass lost', 'ACL SETUSER lost', 'ACL DELUSER app']) {
    expect(await sayAt(lone, change)).toEqual([expect.stringMatching(/^-MASTERDOWN This member is new/)]);
  }
  expect(await sayAt(lone, 'CONFIG SET group-settings no', 'ACL SETUSER own')).toEqual(['+OK', '+OK']);
  await lone.kill();
});

test('a forgotten password is replaced by the restart of a majority with a new one', async () => {
  writeFileSync(include, 'requirepass fresh');
  await witness.kill();
  witness = await restart(witness);
  await until('the change waits', () => witness.log.includes('is held back'));
  await replica.kill();
  replica = await restart(replica);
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

test('in a script, apply does not let everybody in without --yes', async () => {
  writeFileSync(include, '');
  const { code, text } = await tessera('group', 'apply', nameOf(primary), '-a', 'fresh');
  expect([code, text]).toEqual([1, expect.stringContaining('add --yes to let everybody in')]);
  expect(await sayAt(primary, 'GET k')).toEqual([expect.stringMatching(/^-NOAUTH/)]);
});

test.runIf(process.platform === 'linux')('at a terminal, apply lets everybody in only after a yes', async () => {
  writeFileSync(include, '');
  for (const [answer, reply] of [
    ['no', /^-NOAUTH/],
    ['yes', /data/],
  ] as const) {
    const command = `sh '${launcher}' group apply ${nameOf(primary)} -a fresh`;
    const text = await new Promise((resolve) => {
      execFile('script', ['-qc', command, '/dev/null'], (_, output) => resolve(output)).stdin!.write(`${answer}\n`);
    });
    expect(text).toMatch(/let everybody in, without a password\.\s+Let everybody in\? Type yes/);
    expect(await sayAt(primary, 'GET k')).toEqual([expect.stringMatching(reply)]);
  }
});

test.runIf(isLong)("a survivor without its roster keeps the group's users, also over further restarts", async () => {
  await sayAt(primary, 'AUTH fresh', 'CONFIG SET requirepass last');
  // Members write this copy of the settings in the background.
  const digest = hash('sha256', 'last');
  for (const { dir, address } of [primary, witness]) {
    const path = join(dir, `group-${address.port}.applied`);
    await until('the copy has the password', () => readFileSync(path, 'utf8').includes(digest));
  }
  await killMembers();
  rmSync(join(primary.dir, `group-${primary.address.port}.json`));
  for (let start = 0; start < 2; start++) {
    const alone = await restart(primary, { config: { include, shards: '1', appendonly: 'yes' } });
    expect(await sayAt(alone, 'GET k', 'AUTH app kept', 'AUTH last', 'GET k')).toEqual([
      expect.stringMatching(/^-NOAUTH/),
      '+OK',
      '+OK',
      '$4 data',
    ]);
    await alone.kill();
  }
});

test.runIf(isLong)('a new group gets the users of a survivor that does not lead it', async () => {
  rmSync(join(witness.dir, `group-${witness.address.port}.json`));
  const members = await Promise.all([
    restart(witness),
    ...[primary, replica].map((lost) => restart(lost, { dir: makeTempDir() })),
  ]);
  for (const member of members) {
    await until('the member serves', async () => String(await sayAt(member, 'AUTH app kept', 'GET k')) === '+OK,$-1');
    expect(await sayAt(member, 'GET k', 'AUTH last')).toEqual([expect.stringMatching(/^-NOAUTH/), '+OK']);
  }
});
