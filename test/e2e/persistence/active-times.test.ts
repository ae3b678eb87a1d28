/** A stream's consumers keep the times at which they were last active, in forms that older servers still read. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { commandOf, redisVersion, REFERENCE_VERSION, newestOf } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { freeze, pass, unfreeze } from '../../support/server-time.ts';
import { connect, startProgram, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

let server: Server;
let client: RespClient;
let wanted: string[];

async function timesAt(at: RespClient, key = 's'): Promise<string[]> {
  return JSON.stringify(await at.call('XINFO', 'STREAM', key, 'FULL')).match(/"(seen|active)-time",-?\d+/g) ?? [];
}

async function payloadOf(key: string): Promise<Buffer> {
  const reply = await client.callRaw('DUMP', key);
  return reply.subarray(reply.indexOf('\n') + 1, -2);
}

const infoHas = (at: RespClient, text: RegExp) =>
  until(`INFO has ${text}`, async () => text.test(String(await at.call('INFO'))));

beforeAll(async () => {
  const config = { appendonly: 'yes', 'repl-diskless-sync-delay': '0' };
  server = await startTessera({ shards: 2, config });
  client = await connect(server);
  const poll = 'XREADGROUP GROUP g polls STREAMS s >';
  const run = (...lines: string[]) => client.pipeline(lines.map((line) => line.split(' ')));
  await freeze(client);
  await run('XADD s 1 f v', 'XGROUP CREATE s g 0', poll, 'XGROUP CREATECONSUMER s g never');
  await pass(client, 3000);
  await run(poll);
  await unfreeze(client);
  wanted = await timesAt(client);
});

test('through DUMP, an RDB file and a rewritten AOF', async () => {
  const [, never, seen, active] = wanted.map((text) => Number(text.split(',')[1]));
  expect([never, seen! - active!]).toEqual([-1, 3000]);
  expect([await client.call('DEBUG', 'RELOAD'), await timesAt(client)]).toEqual(['OK', wanted]);
  await client.call('BGREWRITEAOF');
  await infoHas(client, /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/);
  expect([await client.call('DEBUG', 'LOADAOF'), await timesAt(client)]).toEqual(['OK', wanted]);
  await client.call('RESTORE', 'copy', 0, await payloadOf('s'));
  expect(await timesAt(client, 'copy')).toEqual(wanted);
  expect([await client.call('DEBUG', 'LOADAOF'), await timesAt(client, 'copy')]).toEqual(['OK', wanted]);
  expect(server.log).not.toContain('contradicts itself');
});

test('through a full sync', async () => {
  const replica = await connect(await startTessera({ config: { replicaof: `127.0.0.1 ${server.address.port}` } }));
  await infoHas(replica, /master_link_status:up/);
  expect(await timesAt(replica)).toEqual(wanted);
  await replica.call('REPLICAOF', 'NO', 'ONE');
  replica.close();
});

const others = [redisVersion() && 'redis-server', commandOf(REFERENCE_VERSION), newestOf('valkey')?.command];

test.each(others.filter((command) => command !== undefined))('%s reads the file and the payload', async (command) => {
  const dir = makeTempDir('server');
  await client.call('SAVE');
  copyFileSync(join(server.dir, 'dump.rdb'), join(dir, 'dump.rdb'));
  const program = await startProgram(command, { dir });
  const other = await connect(program);
  expect(await other.call('RESTORE', 'restored', 0, await payloadOf('s'))).toBe('OK');
  expect([await other.call('XLEN', 's'), await other.call('XLEN', 'restored')]).toEqual([1, 1]);
  other.close();
  await program.stop();
});
