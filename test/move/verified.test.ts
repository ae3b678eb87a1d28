/** An import says that clients can switch, and ends with 0, only when the target has what the source has. */
import { existsSync, readFileSync } from 'node:fs';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { isAlive } from '../../src/base/is-alive.ts';
import { longBytes } from '../../src/cli/move/resp-reader.ts';
import { runProgram } from '../support/cluster-command.ts';
import { isLong, longOnly } from '../support/long-run.ts';
import { hasRedis } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startRedis, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { Following, run, times, urlOf } from './support.ts';

const config = { 'repl-diskless-sync-delay': '0', 'repl-ping-replica-period': '1', save: '' };
const setEvents = (classes: string): string[] => ['CONFIG', 'SET', 'notify-keyspace-events', classes];

let source: Server, target: Server, from: RespClient, to: RespClient;

beforeAll(async () => {
  target = await startTessera({ shards: 1 });
  to = await connect(target);
});

function load(name: string, result: number): string[] {
  const code = `#!lua name=${name}\nredis.register_function("${name}", function() return ${result} end)`;
  return ['FUNCTION', 'LOAD', code];
}

/** Returns the exit code of `compare`, and its differences. */
async function compared(...words: string[]): Promise<unknown[]> {
  const { code, output } = await runProgram(['compare', urlOf(source), urlOf(target), '--json', ...words]);
  const { differences } = JSON.parse(output) as { differences: { kind: string; key: string }[] };
  return [code, ...differences.map(({ kind, key }) => `${kind} ${key.slice(1, -1)}`).toSorted()];
}

function useSource(start: () => Promise<Server>): void {
  beforeAll(async () => {
    source = await start();
    from = await connect(source);
    return () => source.stop();
  });
  beforeEach(async () => {
    await run(from, ['FLUSHALL', setEvents('')]);
    await run(to, ['FLUSHALL']);
  });
}

async function inSync(url: string, ...options: string[]): Promise<Following> {
  const following = new Following([url, urlOf(target), ...options]);
  await following.says(/clients can switch/);
  return following;
}

async function urlWith(rules: string): Promise<string> {
  await run(from, [`ACL SETUSER mover reset on >word ~* &* ${rules}`]);
  return urlOf(source, '', 'mover:word@');
}

function childrenOf(pid: number): number[] {
  const path = `/proc/${pid}/task/${pid}/children`;
  return existsSync(path) ? (readFileSync(path, 'utf8').match(/\d+/g) ?? []).map(Number) : [];
}

async function expectSameData(): Promise<void> {
  expect(await to.call('DEBUG', 'DIGEST')).toBe(await from.call('DEBUG', 'DIGEST'));
}

describe.each(hasRedis() ? ['redis', ...longOnly('tessera')] : ['tessera'])('from %s', (kind) => {
  const start = (): Promise<Server> => (kind === 'redis' ? startRedis({ config }) : startTessera({ shards: 2, config }));
  useSource(start);

  test.each(['+@all', ...longOnly('+@all -@read +dump +pexpiretime')])('a command on an expired key does no harm, with %s', async (rules) => {
    await run(from, ['SET rate 1 EX 5000', 'HSET session a 1', 'EXPIRE session 5000']);
    const following = await inSync(await urlWith(rules));
    // These stand for expiry, and so must not count as a client's writes.
    await run(to, ['CLIENT IMPORT-GUARD ON', 'PEXPIRE rate 0', 'PEXPIRE session 0', 'RESET']);
    await run(from, ['INCR rate', 'HSET session b 2']);
    await following.says(/can switch[^]*can switch/);
    expect(await to.call('TTL', 'rate')).toBeGreaterThan(0);
    await expectSameData();
    await following.end();
  });

  test.each([[[]], [['--scan']]])('it stops before it overwrites what a client writes, with %j', async (options) => {
    await run(from, ['SET session old', 'SET brief 1 PX 3600000']);
    const following = await inSync(urlOf(source), ...options);
    // Reads, expiry and writes to another database do not stop it.
    await run(to, ['CLIENT IMPORT-GUARD ON', 'PEXPIRE brief 1', 'RESET']);
    await until('the key has expired', async () => (await to.call('GET', 'brief')) === null);
    await run(to, ['SELECT 7', 'SET other 1', 'DEL other', 'SELECT 0']);
    await run(from, ['DEL brief']);
    await following.says(/can switch[^]*can switch/);
    await run(to, ['SET session new']);
    await run(from, ['DEL session']);
    await following.says(/a client has written to database 0|(can switch[^]*){3}/);
    expect([await to.call('GET', 'session'), (await following.interrupt()).code]).toEqual(['new', 1]);
  });

  test.each([
    ['the first copy', []],
    ['a round', ['--follow']],
  ])('it stops in the middle of %s when a client writes', async (_, options) => {
    const words = [urlOf(source), urlOf(target), '--scan', '--rate', '100', '--db', '0:0'];
    const following = options.length > 0 ? await inSync(words[0]!, ...words.slice(2)) : undefined;
    await run(from, times(2000, (i) => `SET key:${i} old`));
    const outcome = following?.outcome ?? runProgram(['import', ...words]);
    await until('keys arrive', async () => Number(await to.call('DBSIZE')) > 0);
    await run(to, ['SET mine new']);
    expect(await outcome).toMatchObject({ code: 1, errors: expect.stringContaining('a client has written') });
    expect(await to.call('DBSIZE')).toBeLessThan(2000);
  });

  test('one EXPIRE does not have a busy key dumped in each round, and no command is lost or repeated', async () => {
    const following = await inSync(urlOf(source));
    await run(from, ['CONFIG RESETSTAT', 'RPUSH busy 1', 'EXPIRE busy 5000']);
    const lengths = new Set<number>();
    for (let next = 2, endMs = performance.now() + 1500; lengths.size < 10 || performance.now() < endMs; next++) {
      await run(from, [`RPUSH busy ${next}`]);
      const [length, last] = (await to.pipeline([['MULTI'], ['LLEN', 'busy'], ['LINDEX', 'busy', -1], ['EXEC']])).at(-1) as [number, string];
      expect(Number(last)).toBe(length);
      lengths.add(length);
    }
    expect(await from.call('INFO', 'commandstats')).toMatch(/cmdstat_dump:calls=[1-5],/);
    await following.end();
    await expectSameData();
  });

  test.each([
    ['are switched off', '+@all', '', 'events off'],
    ['are of the wrong kinds, and CONFIG is barred', '+@all -config -client', 'Eh', 'does not tell which'],
    ...longOnly<string[]>(['go to other channels', '+@all', 'AK', 'events off']),
  ])('all changes arrive though events %s', async (_, rules, classes, reason) => {
    await run(from, [setEvents('AE'), 'MSET balance 0 gone 1']);
    const following = await inSync(await urlWith(rules), '--scan');
    await run(from, ['MULTI', setEvents(classes), 'INCR balance', 'DEL gone', 'HSET told a 1', ...times(50, (i) => `SET s:${i} 1 EX 900`), 'EXEC']);
    await following.end();
    await expectSameData();
    expect(following.output).toContain(reason);
  });

  test.each([
    ['+@all', 'CLIENT TRACKING', ''],
    ['+@all -client', 'keyspace events', 'AE'],
  ])('with %s, --enable-events uses %s, with the setting at %j until it ends', async (rules, way, classes) => {
    const setting = async () => (await from.call('CONFIG', 'GET', 'notify-keyspace-events') as string[])[1];
    const following = await inSync(await urlWith(rules), '--scan', '--enable-events');
    expect([await setting(), following.output]).toEqual([classes, expect.stringContaining(`by SCAN and ${way}`)]);
    await run(from, ['SET late 1']);
    await following.end();
    expect([await setting(), await to.call('GET', 'late')]).toEqual(['', '1']);
  });

  test('the setting is put back when the import is killed', async () => {
    const setting = async () => ((await from.call('CONFIG', 'GET', 'notify-keyspace-events')) as string[])[1];
    await run(from, [setEvents('x')]);
    const following = await inSync(await urlWith('+@all -client'), '--scan', '--enable-events');
    expect(await setting()).toBe('AE');
    const children = childrenOf(following.pid);
    following.signal('SIGKILL');
    await until('the setting is back', async () => (await setting()) === 'x');
    await until('no process is left', () => !children.some(isAlive));
  });

  test('a setting that somebody else has changed meanwhile stays', async () => {
    const following = await inSync(await urlWith('+@all -client'), '--scan', '--enable-events');
    await run(from, [setEvents('AKE')]);
    await following.end();
    expect(await from.call('CONFIG', 'GET', 'notify-keyspace-events')).toEqual(['notify-keyspace-events', 'AKE']);
  });

  test.runIf(isLong)('changes that events tell of need no comparison of all keys, and one that is only counted does', async () => {
    await run(from, [setEvents('AE')]);
    const following = await inSync(urlOf(source), '--scan');
    await run(from, ['PFADD visitors a b']);
    await following.says(/can switch[^]*can switch/);
    expect(following.output).not.toContain('Comparing');
    // This stores its result in the value.
    await run(from, ['PFCOUNT visitors']);
    await following.end();
    await expectSameData();
  });

  test.each([
    ['down', 'is down'], ...longOnly<string[]>(['silent', 'has heard nothing']),
  ])('a replica whose link is %s makes it fail', async (state, reason) => {
    const replica = await start();
    const client = await connect(replica);
    await run(client, [`REPLICAOF 127.0.0.1 ${source.address.port}`]);
    await until('the link is up', async () => String(await client.call('INFO', 'replication')).includes('link_status:up'));
    expect(await runProgram(['import', urlOf(replica), urlOf(target)])).toMatchObject({ code: 0 });
    const following = await inSync(urlOf(replica), '--timeout', '3');
    if (state === 'down') {
      await run(client, ['CONFIG SET masterauth wrong', 'CLIENT KILL TYPE master']);
      await following.says(/must not switch/);
    } else {
      await run(from, ['CONFIG SET repl-ping-replica-period 3600', 'SET last 1', 'WAIT 1 0']);
    }
    expect(await following.interrupt()).toMatchObject({ code: 1, errors: expect.stringContaining(reason) });
    expect(await runProgram(['import', urlOf(replica), urlOf(target), '--flush', '--timeout', '3']))
      .toMatchObject({ code: 1, errors: expect.stringContaining(reason) });
    await replica.stop();
  });
});

describe('with the types of modules', () => {
  useSource(() => startTessera({ shards: 1, config }));

  test.each([[[]], [['--scan', '--enable-events', '--dictionary', 'brands']]])('values, synonyms and words arrive, with %j', async (options) => {
    await run(from, [
      'FT.CREATE cars SCHEMA t TEXT', 'FT.SYNUPDATE cars g car auto', 'FT.ALIASADD stock cars', 'FT.DICTADD brands acme old',
      'TS.CREATE raw', 'TS.CREATE sums', 'TS.CREATERULE raw sums AGGREGATION sum 10',
    ]);
    const following = await inSync(urlOf(source), ...options);
    await run(from, [
      'HSET doc t car', 'BF.ADD seen a', 'FT.SYNUPDATE cars g wagon', 'FT.DICTDEL brands old', 'TS.ADD raw 1 5', 'TS.ADD raw 11 1', 'EXPIRE raw 5000',
    ]);
    await following.end();
    expect(following.output.includes('commands of modules')).toBe(options.length > 0);
    await run(to, ['TS.ADD raw 21 1']);
    const questions = [
      'BF.EXISTS seen a', 'FT.DICTDUMP brands', 'FT.SEARCH stock auto NOCONTENT', 'FT.SEARCH cars wagon NOCONTENT', 'TS.RANGE sums - +',
    ];
    expect(await to.pipeline(questions.map((line) => line.split(' ')))).toEqual([1, ['acme'], [1, 'doc'], [1, 'doc'], [[0, '5'], [10, '1']]]);
  });

  test('compare sees long members, and the settings of series and streams', async () => {
    const long = 'x'.repeat(longBytes + 1000);
    const planted = {
      policy: 'TS.ALTER policy DUPLICATE_POLICY max', chunks: 'TS.ALTER chunks CHUNK_SIZE 128', raw: 'TS.CREATERULE raw sums AGGREGATION sum 10',
      added: 'XSETID added 1-0 ENTRIESADDED 9', read: 'XGROUP SETID read g 0 ENTRIESREAD 1', idle: 'XGROUP CREATECONSUMER idle g c',
      producers: 'XCFGSET producers IDMP-MAXSIZE 7',
    };
    for (const client of [from, to]) {
      await run(client, [
        ...['policy', 'chunks', 'raw', 'sums'].map((key) => `TS.CREATE ${key}`),
        ...['added', 'read', 'idle', 'producers'].flatMap((key) => [`XADD ${key} 1-0 a b`, `XGROUP CREATE ${key} g 0`]),
        ['SADD', 'members', long + (client === to ? 'a' : 'b')], ['HSET', 'same', long, long],
        ['JSON.SET', 'document', '$', JSON.stringify(client === to ? { a: 1, long } : { long, a: 1 })],
      ]);
    }
    await run(to, Object.values(planted));
    const { output } = await runProgram(['compare', urlOf(source), urlOf(target), '--json']);
    const { differences } = JSON.parse(output) as { differences: { key: string }[] };
    expect(differences.map(({ key }) => key.slice(1, -1)).toSorted()).toEqual([...Object.keys(planted), 'sums', 'members'].toSorted());
  });

  test('compare sees libraries of functions, and indexes', async () => {
    const both = [load('same', 1), ...['same', 'alias', 'synonym'].map((name) => `FT.CREATE ${name} SCHEMA t TEXT`)];
    const reset = ['SELECT 0', 'FLUSHALL', 'FUNCTION FLUSH'];
    await run(from, [...reset, ...both, load('lost', 1), load('code', 1), 'FT.CREATE lost SCHEMA t TEXT']);
    await run(from, ['FT.CREATE field SCHEMA t TAG', 'FT.ALIASADD other alias', 'FT.SYNUPDATE synonym g car auto']);
    await run(to, [...reset, ...both, load('added', 1), load('code', 2), 'FT.CREATE field SCHEMA t TEXT']);
    const indexes = ['index alias', 'index field', 'index lost', 'index synonym'];
    expect(await compared()).toEqual([1, ...indexes, 'library added', 'library code', 'library lost']);
    expect(await compared('--db', '0:1')).toEqual([1, 'library code', 'library lost']);
    for (const client of [from, to]) await run(client, reset);
  });

  test('a target that evicts makes it fail', async () => {
    await run(from, times(300, (i) => ['SET', `key:${i}`, 'x'.repeat(1000)]));
    await to.call('CONFIG', 'SET', 'value-compression', 'no');
    await run(to, [['CONFIG', 'SET', 'database-maxmemory', '2 100kb allkeys-lru']]);
    expect(await runProgram(['import', urlOf(source, '/0'), urlOf(target, '/2')]))
      .toMatchObject({ code: 1, errors: expect.stringContaining('has evicted') });
  });
});
