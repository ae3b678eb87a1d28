/** Takes a release through its life while a client writes: `play-pods.ts group | witness-tls | cluster | growing`. pods.test.ts gives it a network of its own. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { Client } from '../../src/cli/connect.ts';
import { certificates } from '../support/certificates.ts';
import { until } from '../support/until.ts';
import { StatefulSet } from './stateful-set.ts';

const pauseMsMax = 3000;
/** A cluster replaces a primary that was killed only after cluster-node-timeout, which is 5 s in the chart. */
const clusterFailoverMsMax = 12_000;
const [, , kind] = process.argv;
const hasTls = kind === 'witness-tls';
const settings = [
  'auth.existingSecret=auth', 'terminationGracePeriodSeconds=60',
  ...(hasTls ? ['witness=true', 'tls.existingSecret=tls'] : []), ...(kind === 'cluster' ? ['mode=cluster', 'cluster.forward=true'] : []),
];
const set = new StatefulSet();
const acknowledged: string[] = [];
let password = 'first';
let [lastWriteMs, longestPauseMs] = [0, 0];

try {
  await play();
} catch (error) {
  for (const { plan, log } of set.pods) console.error(`== ${plan.name}\n${log.slice(-2500)}`);
  console.error(error);
  process.exitCode = 1;
}
process.exit();

async function play(): Promise<void> {
  set.write('auth', { password });
  if (hasTls) {
    const { certFile, keyFile, caFile } = certificates();
    set.write('tls', { 'tls.crt': readFileSync(certFile, 'utf8'), 'tls.key': readFileSync(keyFile, 'utf8'), 'ca.crt': readFileSync(caFile, 'utf8') });
  }
  await set.apply(...settings, ...(kind === 'growing' ? ['mode=single'] : []));
  void write();
  if (kind === 'growing') return await grow();
  if (kind === 'cluster') {
    assert.deepEqual(await primariesBesideReplicas(), []);
    assert.match(await cluster('status'), /ZONE +NODES[^]*zone-2 +\S+:6379/);
  }
  await step('rolling upgrade', async () => {
    await set.apply(...settings, 'resources.limits.memory=1Gi', 'config.maxmemory-policy=volatile-lru');
    for (const ordinal of set.pods.keys()) {
      assert.match(await ask(ordinal, 'INFO', 'memory'), /maxmemory:698351616\r[^]*maxmemory_policy:volatile-lru/);
    }
  });
  await step('deleted primary', async () => await set.replace(await findRole('master'), 'deleted'));
  if (kind === 'group') {
    await step('deleted pod 0', async () => {
      await ask(1, 'CONFIG', 'SET', 'maxmemory-policy', 'volatile-ttl');
      await set.replace(0, 'deleted');
      assert.match(await ask(0, 'INFO', 'memory'), /maxmemory_policy:volatile-ttl/);
    });
  }
  await step('rotated password', rotate);
  if (kind === 'cluster') return await changeCluster();
  return await step('killed primary with a lost volume', async () => await set.replace(await findRole('master'), 'killed', true));
}

/** Makes a group of one server, with users and other directives in the same upgrade, and changes its size. */
async function grow(): Promise<void> {
  set.write('app', { password: 'of-app' });
  set.write('shop-tessera-metrics', { password: 'of-metrics' });
  settings.push('users.app.rules=~app:* +@all', 'users.app.existingSecret=app', 'serviceMonitor.enabled=true');
  for (const [count, policy] of [[3, 'volatile-lru'], [5, 'volatile-ttl'], [3, 'volatile-lru']]) {
    await step(`${count} members`, async () => {
      await set.apply(...settings, `group.members=${count}`, `config.maxmemory-policy=${policy}`);
      const status = await set.pods[0]!.exec('sh', '/etc/tessera/cli.sh', 'group', 'status', 'localhost:6379');
      assert.match(status, new RegExp(`${count} of ${count} copies in sync`));
      assert.equal(await ask(0, 'CONFIG', 'GET', 'maxmemory-policy'), `maxmemory-policy,${policy}`);
      for (const ordinal of set.pods.keys()) await checkUsers(ordinal);
    });
  }
  await step('deleted pod with a lost volume', () => set.replace(1, 'deleted', true));
}

async function checkUsers(ordinal: number): Promise<void> {
  const get = async (login: string, path: string): Promise<string> =>
    await (await fetch(`http://${set.pods[ordinal]!.plan.ip}:8080/${path}`, { headers: { Authorization: `Bearer ${login}` } })).text();
  assert.match(await ask(ordinal, 'ROLE'), /^master/);
  assert.match(await get('app:of-app', 'set/app:1/value'), /"OK"/);
  assert.match(await get('tessera-metrics:of-metrics', 'metrics'), /tessera_group_has_primary 1/);
  for (const path of ['get/app:1', 'slowlog/get', 'config/get/requirepass']) assert.match(await get('tessera-metrics:of-metrics', path), /NOPERM/);
}

/** Goes through the three steps of docs/deployment.md. */
async function rotate(): Promise<void> {
  const allHave = (name: string, value: string): Promise<unknown> => until(`all have ${name}`, async () =>
    (await Promise.all(set.pods.map((_, ordinal) => ask(ordinal, 'CONFIG', 'GET', name)))).every((reply) => reply === `${name},${value}`));
  set.write('auth', { 'second-password': 'next' });
  await allHave('requirepass-second', 'next');
  password = 'next';
  set.write('auth', { password, 'second-password': 'first' });
  await allHave('requirepass', 'next');
  set.write('auth', { 'second-password': '' });
  await allHave('requirepass-second', '');
}

/** Has pods lose their volumes, and runs the commands with which the chart refuses to scale. */
async function changeCluster(): Promise<void> {
  await step('deleted primary with a lost volume', async () => await loseVolume(await findRole('master'), 'deleted'));
  await step('deleted replica with a lost volume', async () => await loseVolume(await findRole('slave'), 'deleted'));
  await step('killed primary with a lost volume', async () => await loseVolume(await findRole('master'), 'killed'), clusterFailoverMsMax);
  await step('scaled up', async () => {
    await set.scale(8);
    await cluster('add', addressOf(6), '--replica', addressOf(7));
    await cluster('rebalance');
    assert.match(await cluster('status'), /4 primaries, 4 replicas/);
  });
  await step('scaled down', async () => {
    await cluster('remove', addressOf(6), addressOf(7));
    await set.scale(6);
    await cluster('rebalance');
    assert.match(await cluster('status'), /3 primaries, 3 replicas/);
  });
}

/** A pod has to have the data as soon as it is available, since a rollout goes on then. */
async function loseVolume(ordinal: number, how: 'deleted' | 'killed'): Promise<void> {
  await set.replace(ordinal, how, true);
  assert.match(await ask(ordinal, 'INFO', 'replication'), /master_link_status:up/);
  assert.match(await cluster('status'), /Cluster ok.*3 primaries, 3 replicas/);
}

function cluster(action: string, ...words: string[]): Promise<string> {
  return set.pods[0]!.exec('sh', '/etc/tessera/cli.sh', 'cluster', action, 'localhost:6379', ...words);
}

async function step(name: string, act: () => Promise<void>, allowedPauseMs = pauseMsMax): Promise<void> {
  longestPauseMs = 0;
  await act();
  const keys = [...acknowledged];
  await until('writes go on', () => acknowledged.length > keys.length);
  const client = await connect(set.endpoints[0]!.plan.ip);
  const found = await client.pipeline(keys.map((key) => ['EXISTS', key])).finally(() => client.close());
  const lost = keys.filter((_, at) => (found[at] as PromiseFulfilledResult<unknown>).value !== 1);
  console.log(`${name}: ${keys.length} acknowledged, ${lost.length} lost, longest pause ${Math.round(longestPauseMs)} ms`);
  assert.deepEqual(lost, []);
  assert.ok(longestPauseMs <= allowedPauseMs);
}

/** Writes new keys through the Service, and connects anew after each failure. A key is tried until it is taken, so a pause of one shard counts. */
async function write(): Promise<void> {
  lastWriteMs = performance.now();
  for (let turn = 0; ; await delay(20)) {
    const { endpoints } = set;
    const client = endpoints.length === 0 ? undefined : await connect(endpoints[turn++ % endpoints.length]!.plan.ip).catch(() => undefined);
    while (await client?.call('SET', `key:${acknowledged.length}`, 'value').catch(() => undefined) !== undefined) {
      acknowledged.push(`key:${acknowledged.length}`);
      longestPauseMs = Math.max(longestPauseMs, performance.now() - lastWriteMs);
      lastWriteMs = performance.now();
      await delay(20);
    }
    client?.close();
  }
}

async function primariesBesideReplicas(): Promise<string[]> {
  const lines = (await ask(0, 'CLUSTER', 'NODES')).trim().split('\n').map((line) => line.split(' '));
  const zones = new Map(lines.map(([id, address]) => [id, set.pods.find(({ plan }) => address!.startsWith(`${plan.ip}:`))!.plan.zone]));
  return lines.filter(([id, , , primaryId]) => zones.get(id) === zones.get(primaryId)).map(([id]) => id!);
}

async function findRole(role: 'master' | 'slave'): Promise<number> {
  return (await Promise.all(set.pods.map((_, ordinal) => ask(ordinal, 'INFO', 'replication', 'group')))).findIndex((info) => info.includes(`role:${role}`));
}

function addressOf(ordinal: number): string {
  return `shop-tessera-${ordinal}.shop-tessera-pods:6379`;
}

async function ask(ordinal: number, ...words: string[]): Promise<string> {
  const client = await connect(set.pods[ordinal]!.plan.ip);
  return String(await client.call(...words).finally(() => client.close()));
}

function connect(host: string): Promise<Client> {
  const tls = { insecure: true, certFile: undefined, keyFile: undefined, caFile: undefined, serverName: undefined };
  return Client.connect({ host, port: 6379 }, { login: { user: undefined, password }, silenceMsMax: 10_000, ...(hasTls && { tls }) });
}
