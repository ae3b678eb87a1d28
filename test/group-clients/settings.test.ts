/** Users and directives that a group keeps for all its members. */
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';
import { say } from '../forward/support.ts';
import { ask, claimPorts, killMembers, never, restart, settled, startMember } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { lead, next, open } from './support.ts';

afterEach(killMembers);

const fileOf = (server: Server): string => join(server.dir, `group-${server.address.port}.json`);
const settingsOf = (server: Server): Record<string, unknown> | undefined => JSON.parse(readFileSync(fileOf(server), 'utf8')).roster.settings;
const sayAt = async (server: Server, ...lines: string[]): Promise<string[]> => await say(await open(server), ...lines);

async function startGroup(...configs: Record<string, string>[]): Promise<[Server, Server, Server]> {
  const ports = await claimPorts(3);
  const servers = await Promise.all(ports.map((port, i) => startMember(port, ports, { ...never, ...configs[i], ...(i === 2 && { witness: 'yes' }) }, { shards: 1 })));
  await lead(servers[0]!, servers);
  return servers as [Server, Server, Server];
}

test('a change through any member holds on all, also on one that was down while the password changed', async () => {
  const aclfile = join(makeTempDir(), 'users.acl');
  writeFileSync(aclfile, 'user default on nopass ~* &* +@all\n');
  const [primary, replica, witness] = await startGroup({}, { 'io-threads': '2', 'maxmemory-policy': 'allkeys-lfu' }, { aclfile });
  const servers = [primary, replica, witness];
  await expect.poll(() => replica.log).toMatch(/replace those of this member's configuration: maxmemory-policy/);
  expect(await sayAt(replica, 'CONFIG SET notify-keyspace-events Kl loglevel verbose', 'ACL SETUSER app on >pw ~é% +get', 'ACL SETUSER gone')).toEqual(['+OK', '+OK', '+OK']);
  expect(await sayAt(witness, 'CONFIG SET loglevel debug maxmemory-policy none', 'ACL SETUSER app +none', 'ACL DELUSER gone (member)', 'MULTI', 'CONFIG SET timeout 600', 'EXEC')).toEqual([
    expect.stringMatching(/^-ERR CONFIG SET failed/), expect.stringMatching(/^-ERR Error in ACL SETUSER/), ':1', '+OK', '+QUEUED', '*1 +OK',
  ]);
  for (const server of servers) {
    expect(await sayAt(server, 'CONFIG GET notify-keyspace-events', 'CONFIG GET timeout', 'CONFIG GET loglevel', 'ACL USERS', 'AUTH app pw', 'GET é%')).toEqual([
      expect.stringMatching(/ lK$/), expect.stringMatching(/ 600$/), expect.stringMatching(server === replica ? /verbose$/ : /notice$/), '*2 $3 app $7 default', '+OK', '$-1',
    ]);
  }

  expect([...await sayAt(replica, 'FT.CONFIG SET TIMEOUT 70', 'FT.CONFIG SET TIMEOUT x'), ...await sayAt(primary, 'FT.CONFIG SET MINPREFIX 3')])
    .toEqual(['+OK', expect.stringMatching(/^-Bad value for TIMEOUT/), '+OK']);
  for (const server of servers) expect((await sayAt(server, 'CONFIG GET search-timeout', 'CONFIG GET search-min-prefix')).map((reply) => reply.split(' ').at(-1))).toEqual(['70', '3']);

  writeFileSync(aclfile, 'user default on nopass ~* &* +@all\nuser loaded on >pw +ping\n');
  expect(await ask(witness, 'ACL', 'LOAD')).toBe('OK');
  expect(await ask(replica, 'ACL', 'USERS')).toEqual(['default', 'loaded']);

  await witness.kill();
  const { key } = settingsOf(witness)!;
  expect(await sayAt(replica, 'CONFIG SET requirepass new', 'SET a 1')).toEqual(['+OK', '+OK']);
  const back = await restart(witness);
  await until('the witness has the password', async () => (await sayAt(back, 'AUTH new').catch(() => []))[0] === '+OK');
  expect(await sayAt(back, 'GET a', 'AUTH new', 'GET a')).toEqual([expect.stringMatching(/^-NOAUTH/), '+OK', '$1 1']);
  await until('the key is replaced', () => [primary, replica, back].every((server) => !Object.values(settingsOf(server)!).includes(key)));
  // A member stores settings before it puts them in force.
  await until('the former key is refused', async () => (await sayAt(primary, `AUTH (member) ${String(key)}`))[0]!.startsWith('-WRONGPASS'));
  expect(await sayAt(replica, 'AUTH new', 'INCR a')).toEqual(['+OK', ':2']);
  expect(statSync(fileOf(primary)).mode & 0o077).toBe(0);
});

test.runIf(isLong)('a member that loads its data passes commands on from its first client, with the password of the group', async () => {
  const [primary, replica] = await startGroup({}, {});
  expect(await sayAt(replica, 'SET a 1', 'SAVE', 'CONFIG SET requirepass new')).toEqual(['+OK', '+OK', '+OK']);
  // A member with a retired key gets no link until it has loaded its data.
  await until('the key is replaced', () => !/nextKey|formerKey/.test(JSON.stringify(settingsOf(replica))));
  await replica.kill();
  const config = { ...never, group: JSON.parse(readFileSync(fileOf(primary), 'utf8')).roster.members.join(' '), 'key-load-delay': '600000000' };
  await restart(replica, { awaitReady: false, config });
  const client = await until('the member listens', () => open(replica).catch(() => false as const));
  expect(await say(client, 'AUTH new', 'INCR a', 'INFO persistence')).toEqual(['+OK', ':2', expect.stringContaining(' loading:1')]);
});

test('a member that loads its data forwards no login with a password that has just been retired', async () => {
  const [primary, replica] = await startGroup({}, {});
  await sayAt(replica, 'SET a 1', 'CONFIG SET requirepass old', 'SAVE');
  await until('the key is replaced', () => !/nextKey|formerKey/.test(JSON.stringify(settingsOf(replica))));
  await replica.kill();
  const group = JSON.parse(readFileSync(fileOf(primary), 'utf8')).roster.members.join(' ');
  await restart(replica, { awaitReady: false, config: { ...never, group, 'key-load-delay': '600000000' } });
  const early = await until('the member listens', () => open(replica).catch(() => false as const));
  const late = await open(replica);
  expect(await say(early, 'AUTH old', 'INCR a')).toEqual(['+OK', ':2']);
  expect(await sayAt(primary, 'AUTH old', 'CONFIG SET requirepass new')).toEqual(['+OK', '+OK']);
  const reply = say(late, 'AUTH old', 'INCR a').catch(() => 'closed');
  // The command may wait for the end of the load.
  await Promise.race([reply, delay(1000)]);
  expect(await sayAt(primary, 'AUTH new', 'INCR a')).toEqual(['+OK', ':3']);
});

test('a member keeps the subscribers and blocked clients that have come while it loaded its data', async () => {
  const [primary, replica] = await startGroup({}, {});
  await sayAt(replica, `MSET ${Array.from({ length: 1000 }, (_, i) => `k${i} 1`).join(' ')}`, 'WAIT 1 0');
  await until('the replica has the keys', async () => (await sayAt(replica, 'READONLY', 'GET k999'))[1] === '$1 1');
  await sayAt(replica, 'SAVE');
  await replica.kill();
  await restart(replica, { awaitReady: false, config: { ...never, group: JSON.parse(readFileSync(fileOf(primary), 'utf8')).roster.members.join(' '), 'key-load-delay': '3000' } });
  const subscriber = await until('the member listens', () => open(replica).catch(() => false as const));
  const worker = await open(replica);
  expect(await say(subscriber, 'EVAL return(1) 0', 'INFO persistence', 'SUBSCRIBE news')).toEqual([':1', expect.stringContaining(' loading:1'), '*3 $9 subscribe $4 news :1']);
  worker.write('BLPOP jobs 0\r\n');
  await until('the member follows', async () => (await sayAt(replica, 'INFO group'))[0]!.includes('group_state:following'));
  expect(await sayAt(primary, 'PUBLISH news a', 'RPUSH jobs b')).toEqual([':1', ':1']);
  expect([await next(subscriber), await next(worker)]).toEqual(['*3 $7 message $4 news $1 a', '*2 $4 jobs $1 b']);
});

test.runIf(isLong)('a group without settings gets them by a directive, and gives them up once all members say so', async () => {
  const servers = await startGroup({ 'group-settings': 'no' }, { 'group-settings': 'no' }, { 'group-settings': 'no' });
  const [primary, replica] = servers;
  await ask(primary, 'ACL', 'SETUSER', 'first');
  await ask(replica, 'ACL', 'SETUSER', 'second');
  expect(await ask(primary, 'ACL', 'USERS')).toEqual(['default', 'first']);
  for (const server of servers) await ask(server, 'CONFIG', 'SET', 'group-settings', server === replica ? 'yes' : 'auto');
  await until("the replica has the primary's users", async () => String(await ask(replica, 'ACL', 'USERS')) === 'default,first');
  for (const server of servers) await ask(server, 'CONFIG', 'SET', 'group-settings', 'no');
  await until('each has its own again', () => servers.every((server) => server.log.includes('its own users')));
  await ask(replica, 'ACL', 'SETUSER', 'third');
  expect(await ask(primary, 'ACL', 'USERS')).toEqual(['default', 'first']);
  await settled(servers);
  expect(await ask(replica, 'INCR', 'a')).toBe(1);
});

test('a member that loads its data without its file refuses changes that the group would undo', async () => {
  const [primary] = await startGroup({}, {});
  expect(await sayAt(primary, 'SET a 1', 'SAVE')).toEqual(['+OK', '+OK']);
  await primary.kill();
  const group = JSON.parse(readFileSync(fileOf(primary), 'utf8')).roster.members.join(' ');
  rmSync(fileOf(primary));
  await restart(primary, { awaitReady: false, config: { ...never, group, 'key-load-delay': '600000000' } });
  const client = await until('the member listens', () => open(primary).catch(() => false as const));
  for (const change of ['CONFIG SET requirepass lost', 'ACL SETUSER lost', 'CONFIG SET group 127.0.0.1:1']) {
    expect(await say(client, change)).toEqual([expect.stringMatching(/^-LOADING/)]);
  }
  expect(await say(client, 'CONFIG SET slowlog-max-len 5')).toEqual(['+OK']);
  const [httpPort] = await claimPorts(1);
  expect(await say(client, `CONFIG SET http-port ${httpPort}`)).toEqual(['+OK']);
  expect((await fetch(`http://127.0.0.1:${httpPort}/`)).status).toBe(200);
});

test.each([
  ['auto', ['default', 'early']],
  ['no', ['default']],
])('a change waits for the group to form, whose other members have group-settings %s', async (wish, theirUsers) => {
  const ports = await claimPorts(3);
  const witness = await startMember(ports[0]!, ports, { ...never, witness: 'yes' }, { shards: 1 });
  const reply = say(await open(witness), 'ACL SETUSER early');
  const config = { ...never, 'group-settings': wish };
  const others = await Promise.all(ports.slice(1).map((port) => startMember(port, ports, config, { shards: 1 })));
  const [primary] = await settled([witness, ...others]);
  expect(await reply).toEqual(['+OK']);
  expect(await ask(witness, 'ACL', 'USERS')).toEqual(['default', 'early']);
  expect(await ask(primary!, 'ACL', 'USERS')).toEqual(theirUsers);
});
