/**
 * Measures failovers in a cluster of three primaries with a replica each under load, by default with a node timeout of one second. First
 * nothing fails, but shards are busy for longer than that now and then; no node may be replaced for it. Then primaries are killed
 * while clients write. The figures are the time until the replica takes writes, and whether it has everything that WAIT 1 had
 * acknowledged.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../src/base/random.ts';
import { MixedCluster } from '../../test/cluster/mixed-cluster.ts';
import type { ClusterMember } from '../../test/cluster/mixed-cluster.ts';
import { connect } from '../../test/support/start-server.ts';
import { round, spread } from '../support/report.ts';
import type { Report } from '../support/report.ts';
import { median } from '../../src/benchmark/statistics.ts';
import { TimerWatch } from '../support/timer-watch.ts';

export interface FailoverOptions {
  readonly killCount: number;
  /** The time for which nothing fails. */
  readonly quietMinutes: number;
  readonly nodeTimeoutMs: number;
}

/** A hash tag for each third of the slots. */
const tags = ['06S', 'c', 'foo'];
const writingMs = 300;
const askAgainMs = 10;
const patienceMs = 30_000;
const busySeconds = 1.5;
const busyPauseMs = 3000;
const keysAtOnce = 1000;

interface Shard {
  readonly tag: string;
  primary: ClusterMember;
  replica: ClusterMember;
  /** The numbers of all writes that a replica has acknowledged, over all kills. */
  readonly acknowledged: string[];
  /** Resolves once the primary that was last killed has started again. */
  isBack: Promise<void>;
}

export async function measureFailover(options: FailoverOptions, report: Report): Promise<void> {
  const { killCount, quietMinutes, nodeTimeoutMs } = options;
  const cluster = await MixedCluster.start(tags.flatMap(() => ['tessera', 'tessera'] as const), { 'cluster-node-timeout': String(nodeTimeoutMs) });
  try {
    await cluster.create(cluster.members.length, '--cluster-replicas', '1');
    const shards = await shardsOf(cluster.members);
    for (const { replica } of shards) await isLinked(replica);
    if (quietMinutes > 0) await measureQuiet(cluster.members, shards, options, report);
    if (killCount > 0) await measureKills(shards, options, report);
  } finally {
    await cluster.stop();
  }
}

async function measureQuiet(members: readonly ClusterMember[], shards: readonly Shard[], { quietMinutes: minutes, nodeTimeoutMs }: FailoverOptions, report: Report): Promise<void> {
  report.section(`3 + 3 under load for ${round(minutes * 60)} s, shards busy for ${busySeconds} s now and then, cluster-node-timeout ${nodeTimeoutMs} ms`);
  const endMs = performance.now() + minutes * 60_000;
  const timers = new TimerWatch();
  const epochs = (): Promise<number[]> => Promise.all(members.map(epochOf));
  const before = Math.max(...(await epochs()));
  const writeCounts = Promise.all(shards.map(({ tag, primary }) => writeUntil(primary, tag, endMs)));
  const random = new Random(1);
  let busyCount = 0;
  while (performance.now() < endMs) {
    const { server } = members[random.below(members.length)]!;
    const sleeper = await connect(server, 'tcp', patienceMs);
    await sleeper.call('DEBUG', 'SLEEP', String(busySeconds));
    sleeper.close();
    busyCount++;
    await delay(random.below(busyPauseMs));
  }
  const writeCount = (await writeCounts).reduce((sum, count) => sum + count, 0);
  const failoverCount = Math.max(...(await epochs())) - before;
  report.table(['failovers', 'times that shards were busy', 'writes', 'timers late by at most, ms'], [
    [String(failoverCount), String(busyCount), String(writeCount), round(timers.stop())],
  ]);
}

/** Returns the cluster's epoch, which grows with every election. */
async function epochOf({ client }: ClusterMember): Promise<number> {
  return Number(/cluster_current_epoch:(\d+)/.exec(String(await client.call('CLUSTER', 'INFO')))![1]);
}

async function writeUntil({ client }: ClusterMember, tag: string, endMs: number): Promise<number> {
  let count = 0;
  for (; performance.now() < endMs; count++) {
    const reply = await client.callRaw('SET', `{${tag}}load:${count % keysAtOnce}`, String(count));
    if (!reply.toString().startsWith('+OK')) throw new Error(`a write is refused while nothing fails: ${reply}`);
  }
  return count;
}

async function measureKills(shards: readonly Shard[], { killCount, nodeTimeoutMs }: FailoverOptions, report: Report): Promise<void> {
  report.section(`${killCount} primaries of a cluster of 3 + 3 killed under load, cluster-node-timeout ${nodeTimeoutMs} ms`);
  const timers = new TimerWatch();
  const outagesMs: number[] = [];
  let lostAtOnce = 0;
  for (let kill = 0; kill < killCount; kill++) {
    const { outageMs, lost } = await killPrimary(shards[kill % shards.length]!, kill);
    outagesMs.push(outageMs);
    lostAtOnce += lost;
  }
  const timersMs = timers.stop();
  // By now the former primaries have come back, taken over the data of their successors, and led again.
  let lostInTheEnd = 0;
  for (const { isBack } of shards) await isBack;
  for (const { primary, acknowledged } of shards) lostInTheEnd += await countLost(primary, acknowledged);
  report.table(['until the replica takes writes, ms', 'longest', 'writes confirmed by WAIT 1', 'lost', 'lost in the end', 'timers late by at most, ms'], [[
    spread(outagesMs), round(Math.max(...outagesMs)), String(shards.reduce((sum, { acknowledged }) => sum + acknowledged.length, 0)),
    String(lostAtOnce), String(lostInTheEnd), round(timersMs),
  ]]);
  report.figure(`seconds, timeout ${nodeTimeoutMs}`, (median(outagesMs) / 1000).toFixed(1));
}

async function shardsOf(members: readonly ClusterMember[]): Promise<Shard[]> {
  const [first] = members;
  await first!.when('every primary has a replica', async () => (await first!.nodes()).filter(({ primaryId }) => /^[\da-f]{40}$/.test(primaryId)).length === tags.length);
  const lines = await first!.nodes();
  const at = (port: number): ClusterMember => members.find((member) => member.port === port)!;
  const primaries = lines.filter(({ slots }) => slots !== '').toSorted((a, b) => Number.parseInt(a.slots, 10) - Number.parseInt(b.slots, 10));
  return primaries.map(({ id, port }, i) => ({ tag: tags[i]!, primary: at(port), replica: at(lines.find(({ primaryId }) => primaryId === id)!.port), acknowledged: [], isBack: Promise.resolve() }));
}

async function killPrimary(shard: Shard, kill: number): Promise<{ outageMs: number; lost: number }> {
  await shard.isBack;
  const { tag, primary, replica } = shard;
  await isLinked(replica);
  const writing = write(primary, `{${tag}}${kill}:`);
  await delay(writingMs);
  const killedMs = performance.now();
  await primary.server.kill();
  while (!(await replica.client.callRaw('SET', `{${tag}}`, '1')).toString().startsWith('+OK')) {
    if (performance.now() - killedMs > patienceMs) throw new Error(`kill ${kill}: nobody takes the place of ${primary.port}\n${replica.server.log.slice(-patienceMs / 10)}`);
    await delay(askAgainMs);
  }
  const outageMs = performance.now() - killedMs;
  const acknowledged = await writing;
  const lost = await countLost(replica, acknowledged);
  shard.acknowledged.push(...acknowledged);
  // The next shard loses its primary while this one starts.
  shard.isBack = primary.start();
  [shard.primary, shard.replica] = [replica, primary];
  return { outageMs, lost };
}

/**
 * Sends one write after the other until the server is gone. Returns each key that a replica has acknowledged; its value is its
 * own name.
 */
async function write({ client }: ClusterMember, prefix: string): Promise<string[]> {
  const acknowledged: string[] = [];
  for (let i = 0; ; i++) {
    const key = `${prefix}${i}`;
    try {
      await client.callRaw('SET', key, key);
      if (Number(await client.call('WAIT', '1', '1000')) >= 1) acknowledged.push(key);
    } catch {
      return acknowledged;
    }
  }
}

async function countLost({ client }: ClusterMember, keys: readonly string[]): Promise<number> {
  let lostCount = 0;
  for (let from = 0; from < keys.length; from += keysAtOnce) {
    const asked = keys.slice(from, from + keysAtOnce);
    const values = ((await client.call('MGET', ...asked)) as unknown[]).map(String);
    lostCount += asked.filter((key, i) => values[i] !== key).length;
  }
  return lostCount;
}

async function isLinked(member: ClusterMember): Promise<void> {
  await member.when('the link to the primary is up', async () => (await member.client.callRaw('INFO', 'replication')).includes('master_link_status:up'));
}
