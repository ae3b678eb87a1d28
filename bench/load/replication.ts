/** Measures what replicas cost: writes with one replica, a full sync while a client writes, and a move under load from a peer to Tessera and back. */
import { setTimeout as delay } from 'node:timers/promises';
import { moveLive, PersistentWriter } from '../../test/support/live-move.ts';
import type { RespClient } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { connect } from '../../test/support/start-server.ts';
import { until } from '../../test/support/until.ts';
import type { Contestant } from '../support/contestants.ts';
import { info } from '../support/info.ts';
import { loadKeys } from '../support/loader.ts';
import { grouped, type Report, round, spread } from '../support/report.ts';
import { benchmark, byTurns, compare, type Effort, reportCosts, usualLoad } from '../support/workloads.ts';

const waitMs = 300_000;
const { valueBytes } = usualLoad;
const config = { 'repl-diskless-sync-delay': '0' };

/** A primary with a replica of the same kind. */
interface Pair {
  readonly name: string;
  readonly primary: Server;
  readonly replica: Server;
  readonly primaryClient: RespClient;
  readonly replicaClient: RespClient;
}

export async function measureReplication(contestants: readonly Contestant[], syncedKeyCount: number, effort: Effort, report: Report): Promise<void> {
  const pairs: Pair[] = [];
  try {
    for (const contestant of contestants) pairs.push(await startPair(contestant));
    report.section(`Writes with one replica on the same host: the primary's CPU time, pipelines of 16, ${effort.rounds} rounds`);
    for (const pair of pairs) await follow(pair);
    const primaries = pairs.map(({ primary }) => primary);
    reportCosts(contestants, await compare(contestants, primaries, [benchmark('SET', 'set')], effort), 'request', report);
    await measureFullSync(pairs, syncedKeyCount, effort.rounds, report);
    if (pairs.length > 1) await measureMove(pairs[1]!, pairs[0]!, report);
  } finally {
    for (const { primary, replica } of pairs) await Promise.all([primary.kill(), replica.kill()]);
  }
}

async function startPair({ name, start }: Contestant): Promise<Pair> {
  const [primary, replica] = await Promise.all([start(config), start(config)]);
  return { name, primary, replica, primaryClient: await connect(primary, 'tcp', waitMs), replicaClient: await connect(replica, 'tcp', waitMs) };
}

async function follow({ primary, replicaClient }: Pair): Promise<void> {
  await replicaClient.call('REPLICAOF', '127.0.0.1', primary.address.port);
  await until('the replica has the data', async () => (await info(replicaClient, 'replication')).get('master_link_status') === 'up', waitMs);
}

async function measureFullSync(pairs: readonly Pair[], keyCount: number, rounds: number, report: Report): Promise<void> {
  report.section(`Full sync of ${grouped(keyCount)} keys with values of ${valueBytes} bytes, while one client writes: ${rounds} rounds`);
  await Promise.all(pairs.map(({ primary }) => loadKeys(primary.address.port, keyCount, valueBytes)));
  const syncs = await byTurns(pairs, rounds, async (pair) => {
    await pair.replicaClient.call('REPLICAOF', 'NO', 'ONE');
    await pair.replicaClient.call('FLUSHALL', 'SYNC');
    const writer = new PersistentWriter(pair.primary.address.port);
    const fromMs = performance.now();
    await follow(pair);
    const tookMs = performance.now() - fromMs;
    await writer.stop();
    return { tookMs, slowestMs: writer.longestPauseMs };
  });
  report.table(['server', 'until the replica is connected, ms', 'slowest write, ms'], pairs.map(({ name }, i) => [
    name, spread(syncs[i]!.map(({ tookMs }) => tookMs)), spread(syncs[i]!.map(({ slowestMs }) => slowestMs)),
  ]));
}

async function measureMove({ name: peer, primary: redis }: Pair, { primary: tessera }: Pair, report: Report): Promise<void> {
  report.section(`One live move from ${peer} to Tessera and back, while a client writes`);
  const writer = new PersistentWriter(redis.address.port);
  const rows: string[][] = [];
  for (const [name, from, to] of [['to Tessera', redis, tessera], ['back', tessera, redis]] as const) {
    writer.longestPauseMs = 0;
    await moveLive(from.address.port, to.address.port, writer);
    await delay(500);
    rows.push([name, round(writer.longestPauseMs)]);
  }
  await writer.stop();
  const client = await connect(redis, 'tcp', waitMs);
  let lostCount = 0;
  for (const [key, number] of writer.acknowledged) if ((await client.call('GET', key)) !== String(number)) lostCount++;
  client.close();
  report.table(['move', 'longest pause ms'], rows);
  report.remark(`${grouped(writer.writeCount)} writes were acknowledged, ${lostCount} values were lost.`);
}
