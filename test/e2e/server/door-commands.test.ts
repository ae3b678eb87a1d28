/**
 * Every command that the door executes itself, wherever a client may put it: on its own, in a transaction with others around it, in a
 * script, and on the link of a replica, on a server without a replica, one with a replica, and one in a cluster. Whatever the answer
 * is, the server has to go on serving others.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { fullNames, Place, placeOf, rows } from '../../../src/commands/table/table.ts';
import type { DoorCommand } from '../../../src/commands/table/command.ts';
import { longOnly } from '../../support/long-run.ts';
import type { Server } from '../../support/server.ts';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

/** Arguments for commands that need some. `PORT` stands for the port of another server, and `BUS` for its claim, which no other test has as a bus port. */
const argumentsOf: Readonly<Record<string, string>> = {
  'acl|delrole': 'nothing', 'acl|deluser': 'nobody', 'acl|dryrun': 'default get k', 'acl|getrole': 'something', 'acl|getuser': 'default',
  'acl|setrole': 'something +get', 'acl|setuser': 'somebody on',
  'auth': 'wrong', 'client|caching': 'yes', 'client|capa': 'redirect', 'client|import-source': 'off', 'client|kill': 'type pubsub',
  'client|no-evict': 'off', 'client|no-touch': 'off', 'client|pause': '5 write', 'client|reply': 'skip', 'client|setinfo': 'lib-name x',
  'client|setname': 'x', 'client|tracking': 'on', 'client|unblock': '1',
  'cluster|addslots': '1', 'cluster|addslotsrange': '2 3', 'cluster|count-failure-reports': 'ID', 'cluster|countkeysinslot': '1', 'cluster|delslots': '1',
  'cluster|delslotsrange': '2 3', 'cluster|failover': 'force', 'cluster|forget': 'ID', 'cluster|keyslot': 'k', 'cluster|meet': '127.0.0.1 PORT BUS',
  'cluster|migrateslots': 'slotsrange 5 6 node ID', 'cluster|migration': 'cancel all', 'cluster|replicas': 'ID', 'cluster|replicate': 'ID',
  'cluster|set-config-epoch': '1', 'cluster|setslot': '7 stable', 'cluster|slaves': 'ID', 'cluster|slot-stats': 'slotsrange 1 2', 'cluster|syncslots': 'ack',
  'command|getkeys': 'get k', 'command|getkeysandflags': 'get k', 'commandlog|get': '1 slow', 'commandlog|len': 'slow', 'commandlog|reset': 'slow',
  'config|get': 'port', 'config|set': 'appendonly yes', 'debug advance-time': '1', 'debug error': 'x', 'debug log': 'x', 'debug protocol': 'string',
  'debug set-active-expire': '1', 'debug stringmatch-len': '10 a', 'echo': 'x', 'hello': '3', 'himport|discard': 'x', 'himport|prepare': 'x f', 'hotkeys|start': 'metrics 1 cpu', 'latency|graph': 'command',
  'latency|history': 'command', 'migrate': '127.0.0.1 PORT k 0 1000', 'module|load': 'x.so', 'module|loadex': 'x.so',
  'module|unload': 'x', 'psubscribe': 'x*', 'psync': '? -1', 'publish': 'x y', 'replicaof': 'no one',
  'script|debug': 'no', 'select': '1', 'shutdown': 'abort', 'slaveof': '127.0.0.1 PORT', 'spublish': 'x y', 'ssubscribe': 'x', 'subscribe': 'x',
  'wait': '1 10', 'waitaof': '1 1 10', 'client|act-as': 'default x', 'client|relay': 'member 1 default name 0 2 0 0',
  'client|import-guard': 'arm 0',
  'ft.create': 'i schema t text', 'ft.alter': 'i schema add n numeric', 'ft.dropindex': 'none', 'ft.drop': 'none', 'ft.aliasadd': 'a i', 'ft.aliasupdate': 'a i',
  'ft.aliasdel': 'a', 'ft.info': 'i', 'ft.tagvals': 'i t', 'ft.search': 'i word', 'ft.aggregate': 'i *', 'ft.explain': 'i word', 'ft.explaincli': 'i word',
  'ft.aliaslist': 'i', 'ft.synupdate': 'i g word', 'ft.syndump': 'i', 'ft.dictadd': 'd word', 'ft.dictdel': 'd word', 'ft.dictdump': 'd', 'ft.spellcheck': 'i word',
  'ft.hybrid': 'i search word vsim @v $v params 2 v abcd', 'ft.profile': 'i search query word', 'ft.config get': 'timeout', 'ft.config set': 'timeout 500',
  'ft.config help': 'timeout', 'ft.get': 'i k', 'ft.mget': 'i k',
  'group|declare': 'x', 'config|info': 'port',
  '_ft.peer': 'x y', 'ft.cursor read': 'i 1', 'ft.cursor del': 'i 1', 'group|add': '127.0.0.1:1', 'group|remove': '127.0.0.1:1',
  'group|bind': '1', 'group|handover': 'begin 1', 'group|users': 'x', 'pubsub|receivers': 'x',
};

/** All but the one that ends the process. */
const names = rows.map((_, id) => nameOf(id))
  .filter((name, id) => placeOf[id] === Place.door && name !== 'debug' && name !== 'debug segfault');
const changesRole = /failover|replicaof|slaveof/;
const readyTimeoutMs = 60_000;
let servers: readonly Server[] = [];
let [alone, primary, member, replica]: Server[] = [];

beforeAll(async () => {
  servers = await Promise.all([{}, {}, { 'cluster-enabled': 'yes' }].map((config) => startTessera({ shards: 2, config, readyTimeoutMs })));
  [alone, primary, member] = servers as [Server, Server, Server];
  replica = await startTessera({ shards: 1, readyTimeoutMs, config: { replicaof: `127.0.0.1 ${primary.address.port}` } });
  servers = [...servers, replica];
  const watcher = await connect(primary);
  await until('the replica follows', () => isFollowed(watcher));
  watcher.close();
}, 2 * readyTimeoutMs);

afterAll(async () => {
  await Promise.all(servers.map((server) => server.kill()));
});

test('SENTINEL is unknown outside a group', async () => {
  const client = await connect(alone!);
  expect(String(await client.callRaw('SENTINEL', 'masters'))).toBe(String(await client.callRaw('SENTINAL', 'masters')).replace('SENTINAL', 'SENTINEL'));
  client.close();
});

test('every command has the arguments that it needs', () => {
  const lacking = rows.filter((row, id) => placeOf[id] === Place.door && Math.abs((row as DoorCommand).arity) > wordsOf(nameOf(id), 0).length);
  expect(lacking.map(({ name }) => name)).toEqual([]);
});

test.each([
  ['without a replica', () => alone!], ...longOnly(['with a replica', () => primary!]), ['in a cluster', () => member!],
] as const)('a server %s survives them on their own, in transactions and in scripts', async (_, serverOf) => {
  const server = serverOf();
  const watcher = await connect(server, 'tcp', 20_000);
  for (const name of names) {
    const words = wordsOf(name, replica!.address.port);
    const client = await connect(server);
    client.write(inTransaction(['SET', 'k', 1], words, ['GET', 'k']));
    client.write(Buffer.concat([inTransaction(words), encodeCommand(['EVAL', 'return redis.call(unpack(ARGV))', 0, ...words]), encodeCommand(words)]));
    expect(await troubleAfter(name, watcher)).toBe('');
    if (changesRole.test(name)) await finish(client);
    client.close();
    if (server === primary) await restore(watcher, name);
  }
  watcher.close();
});

test('a replica cannot make its primary follow another server', async () => {
  const [link, watcher] = [await connect(primary!), await connect(primary!)];
  link.write(Buffer.concat([encodeCommand(['PSYNC', '?', '-1']), encodeCommand(['REPLICAOF', '127.0.0.1', replica!.address.port])]));
  link.socket.end();
  expect(String(await link.readToEnd())).toContain('-ERR Command is not valid when client is a replica.');
  expect(String(await watcher.call('INFO', 'replication'))).toContain('role:master');
  watcher.close();
});

test('a server survives them on the link of a replica', async () => {
  const watcher = await connect(primary!, 'tcp', 20_000);
  let link: RespClient | undefined;
  for (const name of names) {
    const words = wordsOf(name, replica!.address.port);
    if (link === undefined || link.closed) {
      link = await connect(primary!);
      link.write(encodeCommand(['PSYNC', '?', '-1']));
    }
    link.write(Buffer.concat([encodeCommand(words), inTransaction(words)]));
    expect(await troubleAfter(name, watcher)).toBe('');
    if (changesRole.test(name)) await finish(link);
    await restore(watcher, name);
  }
  link!.close();
  watcher.close();
});

function nameOf(id: number): string {
  if (['ft.cursor', 'ft.config'].includes(fullNames[id]!) && rows[id]!.name !== fullNames[id]) return `${fullNames[id]} ${rows[id]!.name}`;
  return fullNames[id] === 'debug' ? (rows[id] as DoorCommand).text.syntax.toLowerCase() : fullNames[id]!;
}

function wordsOf(name: string, otherPort: number): string[] {
  const given = (argumentsOf[name] ?? '').replace('PORT', String(otherPort)).replace('BUS', String(otherPort + 1)).replace('ID', 'a'.repeat(40));
  return [...name.split(/[| ]/), ...given.split(' ')].filter((word) => word !== '');
}

function inTransaction(...commands: readonly (readonly Word[])[]): Buffer {
  return Buffer.concat([['MULTI'], ...commands, ['EXEC']].map((words) => encodeCommand(words)));
}

/** Returns '' once the server answers another client, about data and about itself; else what is wrong. It may load its data anew before. */
async function troubleAfter(name: string, watcher: RespClient): Promise<string> {
  const answers = async (): Promise<boolean> => (await watcher.pipeline([['GET', 'k'], ['CONFIG', 'GET', 'port'], ['PING']])).at(-1) === 'PONG';
  return await until('it answers', answers, 20_000).then(() => '', (error: Error) => `${name}: ${error.message}`);
}

/** Waits until the server executes nothing more of a client. Otherwise a command behind slow ones could change the role after `restore`. */
async function finish(client: RespClient): Promise<void> {
  client.socket.end();
  await client.readToEnd();
}

/** Makes the server lead again, and its replica follow it. */
async function restore(watcher: RespClient, name: string): Promise<void> {
  if (!changesRole.test(name)) return;
  await watcher.call('FAILOVER', 'ABORT');
  await watcher.call('REPLICAOF', 'NO', 'ONE');
  const other = await connect(replica!);
  // The aborted failover's request to lead may reach the replica after the first REPLICAOF.
  await until('the replica follows again', async () => {
    await other.call('REPLICAOF', '127.0.0.1', primary!.address.port);
    return await isFollowed(watcher);
  });
  other.close();
}

async function isFollowed(watcher: RespClient): Promise<boolean> {
  return await watcher.call('WAIT', 1, 100) === 1;
}
