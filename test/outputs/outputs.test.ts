/** What scripts read stays: the JSON and the exit codes of our commands, and the metrics (record.ts). */
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { commands } from '../../src/cli/commands.ts';
import { makeDirectoryBucket } from '../archive/buckets.ts';
import { uploaded } from '../archive/support.ts';
import { neverSuspects } from '../cluster/mixed-cluster.ts';
import { ask, nameOf } from '../group/members.ts';
import { newRoot, processesIn, runProgram } from '../support/cluster-command.ts';
import { runLine } from '../support/command-line.ts';
import { claimPort, claimPortRow } from '../support/free-port.ts';
import { ask as askHttp } from '../support/http-request.ts';
import { startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import {
  expectKept,
  expectKeptCode,
  expectKeptJson,
  fieldsOf,
  isRecording,
  lostOf,
  metricsOf,
  recordedNames,
} from './record.ts';

const timeout = 300_000;
const [groupDir, clusterDir] = [newRoot(), newRoot()];
/** No warning about a slow host changes an exit code, and no sync is put off. */
const calm = { 'latency-target': '0', 'repl-diskless-sync-delay': '0' };
const asOptions = (config: object): string[] => Object.entries(config).flatMap(([name, value]) => [`--${name}`, value]);
/** These have series only once the node has had such a problem, wait, thread or message. */
const varyingMetrics = /health_problem|request_wait|confirmation|thread_running|latency_spike|stats_messages/;

const ofServer = 'metrics of a server';
const firstWord = (line: string): string => line.split(' ')[0]!;

afterAll(() => [groupDir, clusterDir].flatMap(processesIn).forEach((pid) => process.kill(pid, 'SIGKILL')));

async function expectJson(name: string, line: string, sureList?: string): Promise<void> {
  expectKeptJson(name, await runLine(`${line} --json`), sureList);
}

async function expectCode(name: string, line: string): Promise<void> {
  expectKeptCode(name, await runProgram(line.split(' ')));
}

async function healthy(address: string): Promise<void> {
  await until(`${address} is healthy`, async () => (await runLine(`status ${address}`)).code === 0, 60_000);
}

/** Some figures come only with the node's next second. Those of a plain server are recorded only once. */
async function expectMetrics(name: string, httpPort: number, sure = /^$/): Promise<void> {
  const scrape = async (): Promise<string[]> => metricsOf((await askHttp(httpPort, '/metrics')).body);
  const isComplete = async (): Promise<boolean> => lostOf(name, await scrape()).length === 0;
  if (!isRecording) await until('all metrics are there', isComplete).catch(() => undefined);
  const common = new Set(name === ofServer ? [] : lostOf(ofServer, []).map(firstWord));
  const isToRecord = (line: string): boolean =>
    !common.has(firstWord(line)) && (!varyingMetrics.test(line) || sure.test(line));
  expectKept(name, await scrape(), '', isToRecord);
}

const lostOfFailure = (value: object): string[] => lostOf('a failure', ['exit 1', ...fieldsOf(value, '')]);

test('a field that is lost or has another type shows, and a new one does not', () => {
  expect(lostOfFailure({ isOk: false, error: '', more: 1 })).toEqual([]);
  expect(lostOfFailure({ isOk: 0 })).toEqual(['.error string', '.isOk boolean']);
});

test('of a server, its replica and its archive', { timeout }, async () => {
  const [bucket, httpPort, replicaHttpPort] = [makeDirectoryBucket(), await claimPort(), await claimPort()];
  const config = { ...calm, ...bucket.config, appendonly: 'yes', 'metrics-key-patterns': 'user:*' };
  const server = await startTessera({ shards: 2, config: { ...config, 'http-port': String(httpPort) } });
  const replica = await startTessera({ shards: 1, config: { ...calm, 'http-port': String(replicaHttpPort) } });
  const [at, replicaAt] = [nameOf(server), nameOf(replica)];
  await uploaded(server);
  await ask(server, 'EVAL', "for i = 1, 200 do redis.call('HSET', 'user:' .. i, 'name', i) end", 0);
  await uploaded(server);
  await ask(server, 'NOSUCHCOMMAND').catch(() => undefined);
  await expectJson('compare, with a difference', `compare ${at} ${replicaAt}`);
  await expectCode('import', `import ${at} ${replicaAt}`);
  await expectCode('import, into a target with keys', `import ${at} ${replicaAt}`);
  await expectJson('compare', `compare ${at} ${replicaAt}`);
  await expectCode('check', `check ${at}`);
  await ask(server, 'FT.CREATE', 'users', 'PREFIX', 1, 'user:', 'SCHEMA', 'name', 'TAG');
  await ask(replica, 'FLUSHALL');
  await ask(replica, 'REPLICAOF', '127.0.0.1', server.address.port);
  await until('the replica is in sync', async () => String(await ask(server, 'INFO')).includes('state=online'));
  await healthy(replicaAt);

  await expectJson('status of a server', `status ${at}`);
  await expectJson('status of a replica', `status ${replicaAt}`);
  await expectJson('memory', `memory ${at}`);
  await expectCode('keys', `keys ${at} --count`);
  await expectCode('backup', `backup ${at} ${join(makeTempDir(), 'backup.rdb')}`);
  await expectJson('archive list', `archive list ${bucket.url}`);
  await expectJson('archive history', `archive history ${bucket.url} user:1`);
  await expectCode('archive verify', `archive verify ${bucket.url}`);
  await expectCode('restore', `restore ${bucket.url} --output ${join(makeTempDir(), 'restored.rdb')}`);
  await expectCode('restore, with nothing to restore', `restore ${bucket.url} --match none --into ${at}`);
  await expectMetrics(ofServer, httpPort);
  await expectMetrics('metrics of a replica', replicaHttpPort);

  await ask(server, 'CONFIG', 'SET', 'min-replicas-to-write', '2');
  await expectJson('status of a server with a problem', `status ${at}`, 'problems');
  await expectJson('doctor, with a finding', `doctor ${at} --seconds 3`, 'problems');
  await expectMetrics('metrics of a problem', httpPort, /^tessera_health_problem/);

  await Promise.all([server.kill(), replica.kill()]);
  await expectCode('archive release', `archive release ${bucket.url}`);
  await expectJson('a failure', `status ${at}`);
  await expectJson('a failure of compare', `compare ${at} ${replicaAt}`);
  await expectJson('wrong arguments', `status ${at} --no-such-option`);
  await expectCode('rewind, with nothing to undo', `rewind ${server.dir} --at ${new Date().toISOString()}`);
});

test('of a group', { timeout }, async () => {
  const port = await claimPortRow(6);
  const options = asOptions({ ...calm, 'group-timeout': '8000', 'http-port': String(port + 3) });
  const create = ['group', 'create', groupDir, '--witness', '--shards', '1', '-p', String(port), '--', ...options];
  expectKeptCode('group create', await runProgram(create));
  const [at, file] = [`127.0.0.1:${port}`, join(makeTempDir(), 'backup.rdb')];
  await healthy(at);
  await expectJson('status of a group', `status ${at}`);
  await expectJson('group status', `group status ${at}`);
  await expectJson('group diff', `group diff ${at}`);
  await expectJson('group apply', `group apply ${at}`);
  await expectJson('group backup', `group backup ${at} ${file}`);
  await expectJson('group restore', `group restore ${at} ${file}`);
  await expectJson('group restart, planned', `group restart ${at} --dry-run`);
  const { primary } = JSON.parse((await runLine(`group status ${at} --json`)).output);
  await expectMetrics("metrics of a group's primary", Number(primary.split(':')[1]) + 3);
  await expectCode('group failover', `group failover ${at}`);

  const newPort = await claimPort();
  const group = [port, port + 1, port + 2, newPort].map((each) => `127.0.0.1:${each}`).join(' ');
  const newcomer = await startTessera({
    shards: 1,
    port: newPort,
    config: { ...calm, 'group-timeout': '8000', group },
  });
  await healthy(at);
  await expectCode('group add', `group add ${at} ${nameOf(newcomer)}`);
  await expectCode('group remove', `group remove ${at} ${nameOf(newcomer)}`);
  await expectCode('group remove, of no member', `group remove ${at} ${nameOf(newcomer)}`);
  await newcomer.kill();
  await expectCode('group stop', `group stop ${groupDir}`);
  await expectCode('group start', `group start ${groupDir}`);
});

test('of a cluster', { timeout }, async () => {
  const port = await claimPortRow(6);
  const options = asOptions({ ...calm, ...neverSuspects, 'http-port': String(port + 4) });
  const ports = ['-p', String(port), '--bus-port', String(port + 2)];
  const create = ['cluster', 'create', clusterDir, '-n', '1', '-r', '1', '--shards', '1', ...ports, '--', ...options];
  expectKeptCode('cluster create', await runProgram(create));
  const spareConfig = { ...calm, ...neverSuspects, 'cluster-enabled': 'yes', 'cluster-announce-ip': '127.0.0.1' };
  const spare = await startTessera({ shards: 1, config: spareConfig });
  const [at, backup] = [`127.0.0.1:${port}`, join(makeTempDir(), 'backup')];
  await healthy(at);
  await askHttp(port + 4, '/set/key/value', { headers: { authorization: 'Bearer none' } });
  await expectJson('status of a cluster', `status ${at}`);
  await expectJson('cluster status', `cluster status ${at}`);
  await expectMetrics("metrics of a cluster's primary", port + 4);
  await expectJson('cluster backup', `cluster backup ${at} ${backup}`);
  await expectJson('cluster restore', `cluster restore ${at} ${backup} --replace`);
  await expectJson('cluster restore, refused', `cluster restore ${at} ${backup}`);
  const restart = ['cluster', 'restart', '--dir', clusterDir, '--json'];
  expectKeptJson('cluster restart', await runProgram(restart, undefined, { XDG_STATE_HOME: makeTempDir('state') }));
  await expectJson('cluster add', `cluster add ${at} ${nameOf(spare)}`);
  await expectJson('cluster rebalance', `cluster rebalance ${at} --by slots`);
  await expectJson('cluster remove', `cluster remove ${at} ${nameOf(spare)}`);
  await expectCode('cluster stop', `cluster stop ${clusterDir}`);
  await expectCode('cluster start', `cluster start ${clusterDir}`);
});

test('of the completion', async () => {
  await expectCode('completion', 'completion bash');
  await expectCode('completion, for an unknown shell', 'completion none');
});

test('each command has a record', () => {
  const lacking = commands.filter(
    ({ name }) => !recordedNames().some((each) => `${each} `.replace(',', ' ').startsWith(`${name} `)),
  );
  expect(lacking.map(({ name }) => name)).toEqual([]);
});
