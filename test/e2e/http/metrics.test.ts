/**
 * /metrics has the names and labels of redis_exporter. exporter-names.txt has those that its version 1.45 gave for a node of a cluster with
 * keys, without those about the exporter itself.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { claimPort } from '../../support/free-port.ts';
import { ask } from '../../support/http-request.ts';
import { isLong } from '../../support/long-run.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const hasPromtool = spawnSync('promtool', ['--version']).status === 0;
/** What promtool would name otherwise. The names are those that dashboards know. */
const aboutStyle = /abbreviated units|should (?:not )?have "_(?:total|count)" suffix/;

/** What the alerts, rules and Grafana dashboard of redis_exporter ask for. */
const askedFor = `up uptime_in_seconds connected_clients blocked_clients memory_used_bytes memory_max_bytes memory_used_rss_bytes
  total_system_memory_bytes commands_total commands_duration_seconds_total keyspace_hits_total keyspace_misses_total net_input_bytes_total
  net_output_bytes_total db_keys db_keys_expiring expired_keys_total evicted_keys_total connected_slaves`.split(/\s+/);
const askedForInCluster = ['cluster_state', 'cluster_slots_fail', 'cluster_slots_pfail'];

/** Returns the series of a scrape, after checking that Prometheus takes it. */
async function scrape(port: number): Promise<string[]> {
  const { body } = await ask(port, '/metrics');
  const lines = body.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  // Prometheus refuses a scrape in which anything else stands, or a figure is there twice.
  expect(lines.filter((line) => !/^[a-z_]+(?:\{[a-z_]+="[^"]*"(?:,[a-z_]+="[^"]*")*\})? (?:-?\d+(?:\.\d+)?(?:e[+-]?\d+)?|\+Inf)$/.test(line))).toEqual([]);
  expect(new Set(lines.map((line) => line.replace(/ \S+$/, ''))).size).toBe(lines.length);
  expect(hasPromtool ? objectionsOfPromtool(body) : []).toEqual([]);
  return lines;
}

function objectionsOfPromtool(input: string): string[] {
  const { stdout, stderr } = spawnSync('promtool', ['check', 'metrics'], { input, encoding: 'utf8' });
  return (stdout + stderr).split('\n').filter((line) => line !== '' && !aboutStyle.test(line));
}

function missingOf(names: readonly string[], lines: readonly string[]): string[] {
  return names.filter((name) => !lines.some((line) => new RegExp(`^redis_${name}[ {]`).test(line)));
}

test('every name of redis_exporter is there with its labels, and figures are those of INFO', async () => {
  const port = await claimPort();
  const server = await startTessera({ shards: 2, config: { 'http-port': String(port), 'cluster-enabled': 'yes', 'slowlog-log-slower-than': '0' } });
  const client = await connect(server);
  expect(await ask(port, '/health/ready')).toMatchObject({ status: 503, body: 'the cluster is down\n' });
  await client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  await until('the cluster serves', async () => (await ask(port, '/health/ready')).status === 200);
  for (let i = 0; i < 20; i++) await client.call('SET', `key:${i}`, 'value', 'EX', 1000);
  await client.call('NOSUCH');
  expect((await ask(port, '/metrics')).headers['content-type']).toBe('text/plain; version=0.0.4; charset=utf-8');
  const lines = await scrape(port);
  const names = new Set(lines.map((line) => line.replaceAll(/"[^"]*"/g, '""').replace(/ \S+$/, '')));
  const wanted = readFileSync(new URL('exporter-names.txt', import.meta.url), 'utf8').trim().split('\n');
  expect(wanted.length).toBeGreaterThan(100);
  expect(wanted.filter((name) => !names.has(name))).toEqual([]);
  expect(lines).toContain('redis_commands_total{cmd="set"} 20');
  expect(lines).toContain('redis_db_keys{db="db0"} 20');
  expect(lines).toContain('redis_errors_total{err="ERR"} 1');
  expect(lines).toContain('redis_errors_total{err="OOM"} 0');
  expect(lines).toContain('redis_cluster_slots_assigned 16384');
  expect(lines.filter((line) => line.startsWith('tessera_shard_keys')).map((line) => Number(line.split(' ')[1])).reduce((sum, keys) => sum + keys)).toBe(20);
  client.close();
  await server.stop();
});

test('a node without keys has what alerts and dashboards ask for', async () => {
  const port = await claimPort();
  const server = await startTessera({ config: { 'http-port': String(port), databases: '3' } });
  const client = await connect(server);
  await client.call('PING');
  expect(missingOf(askedFor, await scrape(port))).toEqual([]);
  await client.pipeline([['SELECT', 1], ['SET', 'k', 'v']]);
  const lines = await scrape(port);
  expect(lines.filter((line) => line.startsWith('redis_db_keys{')).toSorted()).toEqual(['redis_db_keys{db="db0"} 0', 'redis_db_keys{db="db1"} 1', 'redis_db_keys{db="db2"} 0']);
  expect(lines).toContain('redis_config_client_output_buffer_limit_bytes{class="slave",limit="hard"} 268435456');
  client.close();
  await server.stop();
});

const start = async () => {
  const [port, busPort] = [await claimPort(), await claimPort()];
  const config = { 'http-port': String(port), 'cluster-enabled': 'yes', 'cluster-port': String(busPort), 'repl-diskless-sync-delay': '0' };
  const server = await startTessera({ shards: 1, config });
  return { port, busPort, server, client: await connect(server) };
};

test.runIf(isLong)('Prometheus reads both nodes after a failover', async () => {
  const [voter, winner] = [await start(), await start()];
  const replication = async ({ client }: typeof voter): Promise<string> => String(await client.call('INFO', 'replication'));
  await voter.client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  await winner.client.call('CLUSTER', 'MEET', '127.0.0.1', voter.server.address.port, voter.busPort);
  const voterId = String(await voter.client.call('CLUSTER', 'MYID'));
  await until('the primary is known', async () => await winner.client.call('CLUSTER', 'REPLICATE', voterId) === 'OK');
  await until('the link is up', async () => (await replication(winner)).includes('master_link_status:up'));
  await until('the replica is known', async () => String(await voter.client.call('CLUSTER', 'NODES')).includes('slave'));
  await winner.client.call('CLUSTER', 'FAILOVER');
  await until('they have changed places', async () => (await replication(voter)).includes('master_link_status:up'));
  const [ofVoter, ofWinner] = [await scrape(voter.port), await scrape(winner.port)];
  expect(missingOf([...askedFor, ...askedForInCluster, 'master_last_io_seconds_ago', 'cluster_stats_messages_auth_ack_sent'], ofVoter)).toEqual([]);
  expect(missingOf([...askedFor, ...askedForInCluster, 'cluster_stats_messages_auth_req_sent'], ofWinner)).toEqual([]);
  for (const { client, server } of [voter, winner]) {
    client.close();
    await server.stop();
  }
});
