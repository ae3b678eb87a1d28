/**
 * What scripts and functions say that they need decides where they run: each row of a table has the flags of one, each column the
 * command that calls it. The reference gives the same tables where it is installed.
 */
import { expect, test } from 'vitest';
import { claimPort } from '../../support/free-port.ts';
import { commandOf, REFERENCE_VERSION } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect, startProgram } from '../../support/start-server.ts';

const flagSets = [undefined, '', 'no-writes', 'allow-stale', 'allow-oom', 'no-writes,allow-stale'];
const body = "return redis.call('get', KEYS[1])";

async function textOf(client: RespClient, words: readonly string[]): Promise<string> {
  const text = (await client.callRaw(...words)).toString();
  return text.startsWith('-') ? text.slice(1).split(' ', 1)[0]! : text.startsWith('+QUEUED') ? 'queued' : 'runs';
}

/** Returns what becomes of each call in a situation. `within` has the situation begin and end. */
async function tableOf(server: Server, within: (client: RespClient, work: () => Promise<void>) => Promise<void>): Promise<string[]> {
  const client = await connect(server);
  await client.call('SET', 'k', 'v');
  const rows: { flags: string; calls: string[][] }[] = [];
  for (const [i, flags] of flagSets.entries()) {
    const text = flags === undefined ? body : `#!lua flags=${flags}\n${body}`;
    const digest = String(await client.call('SCRIPT', 'LOAD', text));
    const calls = [['EVAL', text, '1', 'k'], ['EVAL_RO', text, '1', 'k'], ['EVALSHA', digest, '1', 'k']];
    if (flags !== undefined) {
      const list = flags.split(',').filter((flag) => flag !== '').map((flag) => `'${flag}'`);
      await client.call('FUNCTION', 'LOAD', 'REPLACE', `#!lua name=l${i}
redis.register_function{function_name='f${i}', callback=function(KEYS) ${body} end, flags={${list.join(',')}}}`);
      calls.push(['FCALL', `f${i}`, '1', 'k'], ['FCALL_RO', `f${i}`, '1', 'k']);
    }
    rows.push({ flags: flags ?? 'undeclared', calls });
  }
  const table: string[] = [];
  await within(client, async () => {
    for (const { flags, calls } of rows) {
      const results = [];
      for (const call of calls) results.push(await textOf(client, call));
      await client.call('MULTI');
      results.push(`MULTI ${await textOf(client, calls[0]!)}`);
      await client.call('DISCARD');
      table.push(`${flags}: ${results.join(' ')}`);
    }
  });
  client.close();
  return table;
}

/** Has a situation last as long as an option has another value than usual. */
const configured = (name: string, value: string, usual: string) => async (client: RespClient, work: () => Promise<void>): Promise<void> => {
  await client.call('CONFIG', 'SET', name, value);
  await work();
  await client.call('CONFIG', 'SET', name, usual);
};

const reference = commandOf(REFERENCE_VERSION);
const subjects = [
  ['Tessera', borrowTessera],
  ...(reference === undefined ? [] : [['redis-server', async () => await startProgram(reference)] as const]),
] as const;

test.each(subjects)('%s runs scripts by the flags that they declare', async (_, start) => {
  const server = await start();
  const closedPort = String(await claimPort());
  const follow = async (client: RespClient, work: () => Promise<void>): Promise<void> => {
    await client.call('REPLICAOF', '127.0.0.1', closedPort);
    await work();
    await client.call('REPLICAOF', 'NO', 'ONE');
  };

  // No memory left.
  expect(await tableOf(server, configured('maxmemory', '1', '0'))).toMatchInlineSnapshot(`
    [
      "undeclared: runs runs runs MULTI queued",
      ": OOM OOM OOM OOM OOM MULTI OOM",
      "no-writes: runs runs runs runs runs MULTI queued",
      "allow-stale: OOM OOM OOM OOM OOM MULTI OOM",
      "allow-oom: runs ERR runs runs ERR MULTI queued",
      "no-writes,allow-stale: runs runs runs runs runs MULTI queued",
    ]
  `);
  // Too few replicas.
  expect(await tableOf(server, configured('min-replicas-to-write', '1', '0'))).toMatchInlineSnapshot(`
    [
      "undeclared: runs runs runs MULTI queued",
      ": NOREPLICAS NOREPLICAS NOREPLICAS NOREPLICAS NOREPLICAS MULTI NOREPLICAS",
      "no-writes: runs runs runs runs runs MULTI queued",
      "allow-stale: NOREPLICAS NOREPLICAS NOREPLICAS NOREPLICAS NOREPLICAS MULTI NOREPLICAS",
      "allow-oom: NOREPLICAS NOREPLICAS NOREPLICAS NOREPLICAS NOREPLICAS MULTI NOREPLICAS",
      "no-writes,allow-stale: runs runs runs runs runs MULTI queued",
    ]
  `);
  // A replica.
  expect(await tableOf(server, follow)).toMatchInlineSnapshot(`
    [
      "undeclared: runs runs runs MULTI queued",
      ": READONLY READONLY READONLY READONLY READONLY MULTI READONLY",
      "no-writes: runs runs runs runs runs MULTI queued",
      "allow-stale: READONLY READONLY READONLY READONLY READONLY MULTI READONLY",
      "allow-oom: READONLY READONLY READONLY READONLY READONLY MULTI READONLY",
      "no-writes,allow-stale: runs runs runs runs runs MULTI queued",
    ]
  `);
  // A replica that must not give old data, and has lost its primary.
  const stale = configured('replica-serve-stale-data', 'no', 'yes');
  expect(await tableOf(server, (client, work) => stale(client, () => follow(client, work)))).toMatchInlineSnapshot(`
    [
      "undeclared: MASTERDOWN MASTERDOWN MASTERDOWN MULTI queued",
      ": READONLY READONLY READONLY READONLY READONLY MULTI READONLY",
      "no-writes: MASTERDOWN MASTERDOWN MASTERDOWN MASTERDOWN MASTERDOWN MULTI MASTERDOWN",
      "allow-stale: READONLY READONLY READONLY READONLY READONLY MULTI READONLY",
      "allow-oom: READONLY READONLY READONLY READONLY READONLY MULTI READONLY",
      "no-writes,allow-stale: ERR ERR ERR ERR ERR MULTI queued",
    ]
  `);
  await server.stop();
});

test.each(subjects)('a pause for writes of %s holds scripts that may write', async (_, start) => {
  const server = await start();
  const [admin, client] = [await connect(server), await connect(server)];
  await admin.call('CLIENT', 'PAUSE', '60000', 'WRITE');
  expect(await client.call('EVAL', '#!lua flags=no-writes\nreturn 1', '0')).toBe(1);
  expect(await client.call('EVAL_RO', 'return 2', '0')).toBe(2);
  const held = [];
  for (const text of ['return 3', '#!lua\nreturn 4']) held.push((await connect(server)).call('EVAL', text, '0'));
  expect(await Promise.race([...held, admin.call('PING')])).toBe('PONG');
  expect(await admin.call('CLIENT', 'UNPAUSE')).toBe('OK');
  expect(await Promise.all(held)).toEqual([3, 4]);
  await server.stop();
});
