/**
 * Tests what commandstats, errorstats and stats count of the same commands, on Tessera and, where it is there, on redis-server:
 * the table holds for both. A command is shown as `calls`, or `calls/rejected/failed` if not all went well.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { splitWords } from '../../support/quoting.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect, startRedis } from '../../support/start-server.ts';

const table: readonly (readonly [title: string, commands: string, counts: string])[] = [
  ['commands that succeed and fail', 'SET s x|GET s|LPUSH s 1|INCR s|GET s', 'get=2 incr=1/0/1 lpush=1/0/1 set=1 ERR=1 WRONGTYPE=1 hits=2 processed=6'],
  ['the wrong number of arguments', 'GET|GET a b|CONFIG GET', 'config|get=0/1/0 get=0/2/0 ERR=3 processed=1'],
  ['unknown commands and subcommands', 'NOSUCH|CONFIG NOSUCH|XGROUP NOSUCH', 'ERR=3 processed=1'],
  ['a transaction', 'MULTI|SET a 1|INCR a|LPUSH a 1|EXEC', 'exec=1 incr=1 lpush=1/0/1 multi=1 set=1 WRONGTYPE=1 processed=6'],
  ['a transaction with a refused command', 'MULTI|GET|SET a 1|EXEC', 'exec=1/0/1 get=0/1/0 multi=1 ERR=1 EXECABORT=1 processed=3'],
  ['an unknown command in a transaction', 'MULTI|NOSUCH|EXEC', 'exec=1/0/1 multi=1 ERR=1 EXECABORT=1 processed=3'],
  ['EXEC and DISCARD alone', 'EXEC|DISCARD', 'discard=1/0/1 exec=1/0/1 ERR=2 processed=3'],
  ['MULTI and WATCH in a transaction', 'MULTI|MULTI|WATCH a|DISCARD', 'discard=1 multi=2/0/1 watch=1/0/1 ERR=2 processed=5'],
  ['a transaction about the server and the client', 'MULTI|SET a 1|SELECT 1|CONFIG GET port|SET a 1|EXEC', 'config|get=1 exec=1 multi=1 select=1 set=2 processed=7'],
  [
    'writes without room', 'CONFIG SET maxmemory 1|SET q 1|SET q 2|GET q|MULTI|SET q 1|EXEC|CONFIG SET maxmemory 0',
    'config|set=2 exec=1/0/1 get=1 multi=1 set=0/3/0 EXECABORT=1 OOM=3 misses=1 processed=6',
  ],
  [
    'a transaction that finds no room', 'MULTI|SET q 1|CONFIG SET maxmemory 1|EXEC|CONFIG SET maxmemory 0|DISCARD',
    'config|set=2 discard=1/0/1 exec=1 multi=1 set=1 ERR=1 processed=7',
  ],
  [
    'keys that are found and missed', 'SET a 1|MGET a b c|EXISTS a b|TTL a|TYPE b|DEL a b|GETDEL a|SETNX a 1|INCR a|SCAN 0|TOUCH a|RENAME a b|COPY c d',
    'copy=1 del=1 exists=1 getdel=1 incr=1 mget=1 rename=1 scan=1 set=1 setnx=1 touch=1 ttl=1 type=1 hits=4 misses=6 processed=14',
  ],
  ['keys whose time is over', 'SET a 1 PX 1|DEBUG SLEEP 0.01|GET a|SET b 1|EXPIRE b -1', 'debug=1 expire=1 get=1 set=2 expired=1 misses=1 processed=6'],
  ['error replies that no command has caused', 'DEBUG ERROR "OWN words"|DEBUG ERROR alone', 'debug=2 processed=3'],
  [
    'what scripts call', `SET s x|EVAL "redis.call('select', 0) redis.pcall('lpush', 's', 1) redis.pcall('get') redis.pcall('multi') redis.pcall('nosuch') return redis.call('ping')" 0`,
    'eval=1 get=0/1/0 lpush=1/0/1 multi=0/1/0 ping=1 select=1 set=1 ERR=3 WRONGTYPE=1 processed=6',
  ],
  [
    'errors that scripts make', `EVAL "return redis.error_reply('MINE is here')" 0|EVAL "return {err = 'YOURS too'}" 0|EVAL "error({err = 'MINE again'})" 0|EVAL "return redis.error_reply('bare')" 0`,
    'eval=4/0/4 ERR=1 MINE=2 YOURS=1 processed=5',
  ],
  ['passwords', 'AUTH wrong|AUTH nobody wrong|HELLO 9', 'auth=2/0/2 hello=1/0/1 ERR=1 NOPROTO=1 WRONGPASS=1 processed=4'],
];

const subjects: readonly { readonly name: string; readonly start: () => Promise<Server> }[] = [
  { name: 'Tessera', start: () => borrowTessera() },
  ...(hasRedis() ? [{ name: 'redis-server', start: () => startRedis() }] : []),
];

describe.each(subjects)('$name counts', ({ start }) => {
  let server: Server;
  let client: RespClient;
  beforeAll(async () => {
    server = await start();
    client = await connect(server);
  });
  afterAll(async () => {
    client.close();
    await server.stop();
  });

  it.each(table)('%s', async (_title, commands, counts) => {
    await client.pipeline([['FLUSHALL'], ['CONFIG', 'RESETSTAT']]);
    const guest = await connect(server);
    for (const line of commands.split('|')) await guest.call(...splitWords(line));
    guest.close();
    expect(await countsOf(client)).toBe(counts);
  });
});

/** Returns all counts that are not 0, without those of the questions themselves. */
async function countsOf(client: RespClient): Promise<string> {
  const stats = await valuesOf(client, 'stats');
  const commands = await valuesOf(client, 'commandstats');
  const errors = await valuesOf(client, 'errorstats');
  const calls = Object.entries(commands).map(([name, line]) => {
    const [count, rejected, failed] = ['calls', 'rejected_calls', 'failed_calls'].map((field) => new RegExp(`\\b${field}=(\\d+)`).exec(line)![1]);
    return `${name.replace('cmdstat_', '')}=${rejected === '0' && failed === '0' ? count : `${count}/${rejected}/${failed}`}`;
  });
  const prefixes = Object.entries(errors).map(([name, line]) => `${name.replace('errorstat_', '')}=${line.replace('count=', '')}`);
  const others = [['expired', 'expired_keys'], ['hits', 'keyspace_hits'], ['misses', 'keyspace_misses'], ['processed', 'total_commands_processed']];
  return [
    ...calls.filter((call) => !/^(info|config\|resetstat)=/.test(call)).toSorted(),
    ...prefixes.toSorted(),
    ...others.map(([word, field]) => `${word}=${stats[field!]}`).filter((count) => !count.endsWith('=0')),
  ].join(' ');
}

async function valuesOf(client: RespClient, section: string): Promise<Record<string, string>> {
  const lines = (await client.call('INFO', section) as string).split('\r\n').filter((line) => line.includes(':'));
  return Object.fromEntries(lines.map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1)]));
}
