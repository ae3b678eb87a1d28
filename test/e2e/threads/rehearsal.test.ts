/** A rehearsal runs all its commands without an error, and leaves no trace in the real node. */
import { expect, test } from 'vitest';
import { longOnly } from '../../support/long-run.ts';
import { readState } from '../../support/server-reset.ts';
import { connect, startTessera } from '../../support/start-server.ts';

/** What differs between any two servers. */
const own = /^(run_id|process_id|master_replid|executable|config_file|rdb_last_save_time|CONFIG GET (dir|rehearsal))$/;

async function startAndLook(config: Readonly<Record<string, string | readonly string[]>>) {
  const server = await startTessera({ config: { ...config, loglevel: 'debug' }, asOperatorsDo: true });
  const client = await connect(server);
  const counts = String(await client.call('INFO', 'stats', 'commandstats', 'errorstats', 'keyspace'))
    .split('\r\n')
    .filter((line) => /^(cmdstat|errorstat|db\d|total_conn|total_comm|keyspace|expired_keys|evicted)/.test(line));
  const id = await client.call('CLIENT', 'ID');
  const state = Object.entries(await readState(client, server.dir)).filter(([name]) => !own.test(name));
  const script = await client.call('EVAL', 'return redis.call("SET", KEYS[1], 1)', 1, 'key');
  await server.stop();
  const lines = server.log.split('\n').filter((line) => /warm(ed |-)up/i.test(line));
  return { lines: lines.map((line) => JSON.parse(line)), seen: { counts, id, script, ...Object.fromEntries(state) } };
}

const onDemand = { 'io-threads-always-active': 'no', 'socket-driver': 'auto' };

test.each([
  ['an I/O thread', { 'io-threads': '2', shards: '3', appendonly: 'yes' }],
  ...longOnly<[string, Record<string, string | readonly string[]>]>(
    ['the main thread', { 'io-threads': '1', shards: '1', 'notify-keyspace-events': 'KEA' }],
    ["Node's sockets", { 'io-threads': '2', shards: '2', 'socket-driver': 'node', maxmemory: '100mb' }],
    ['renamed commands', { 'io-threads': '1', shards: '2', 'rename-command': ['MGET', 'GETMANY'] }],
  ),
])('a rehearsal leaves no trace: %s', async (_, config) => {
  const cold = await startAndLook({ ...onDemand, ...config, rehearsal: 'no' });
  const warm = await startAndLook({ ...onDemand, ...config, rehearsal: 'yes' });
  expect(cold.lines).toEqual([]);
  expect(warm.lines).toMatchObject([{ msg: 'Warmed up', problems: [] }]);
  expect(warm.seen).toEqual(cold.seen);
});
