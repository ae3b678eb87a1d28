/** Measures what grows with the nodes and the slot ranges of a cluster, and how long the loss of a zone takes. */
import { setTimeout as delay } from 'node:timers/promises';
import { median } from '../../../src/benchmark/statistics.ts';
import { connect } from '../../../test/support/start-server.ts';
import type { Contestant } from '../../support/contestants.ts';
import { type Report, round } from '../../support/report.ts';
import { type FleetNode, cpuSecondsOf, isUp, kill, patienceMs, viewOf, withFleet } from './fleet.ts';

export interface FleetOptions {
  /** The nodes of the large cluster, half of them replicas. */
  readonly nodeCount: number;
  readonly nodeTimeoutMs: number;
  /** Counts and times are divided by this. */
  readonly hurry: number;
}

/** Figures by the titles of their rows. */
type Figures = Record<string, number>;

const zoneCount = 3;
const smallCount = 8;
const pipelineDepth = 20;

export async function measureFleet(
  contestants: readonly Contestant[],
  options: FleetOptions,
  report: Report,
): Promise<void> {
  report.section(`Clusters on one host, cluster-node-timeout ${options.nodeTimeoutMs} ms`);
  const columns: Figures[] = [];
  for (const contestant of contestants) {
    columns.push({
      ...(await smallCluster(contestant, options)),
      ...(await largeCluster(contestant, options)),
      ...(await scatteredCluster(contestant, options)),
    });
  }
  const titles = Object.keys(columns[0]!);
  report.table(
    ['', ...contestants.map(({ name }) => name)],
    titles.map((title) => [title, ...columns.map((figures) => round(figures[title]!))]),
  );
  report.remark(
    `Messages are published in pipelines of ${pipelineDepth}, and have one subscriber. Their CPU time is that of all ` +
      'nodes. The processes of the lost zone, a third of the nodes, are killed at once.',
  );
  for (const title of titles) report.figure(title, round(columns[0]![title]!));
}

function smallCluster(contestant: Contestant, { nodeTimeoutMs, hurry }: FleetOptions): Promise<Figures> {
  const config = { 'cluster-node-timeout': String(nodeTimeoutMs) };
  return withFleet(contestant, { primaryCount: smallCount, replicaCount: 0, config }, async (nodes) => ({
    [`an idle node of ${smallCount}, CPU ms a second`]: await idleMs(nodes, hurry),
    [`PUBLISH among ${smallCount}, CPU µs`]: await publishUs(nodes, hurry),
  }));
}

function largeCluster(contestant: Contestant, { nodeCount, nodeTimeoutMs, hurry }: FleetOptions): Promise<Figures> {
  const primaryCount = Math.ceil(nodeCount / 2);
  const config = { 'cluster-node-timeout': String(nodeTimeoutMs) };
  return withFleet(contestant, { primaryCount, replicaCount: nodeCount - primaryCount, config }, async (nodes) => {
    // Each replica is in the zone after its primary's.
    const lost = nodes.filter((_, at) => ((at % primaryCount) + Math.floor(at / primaryCount)) % zoneCount === 0);
    const left = nodes.filter((node) => !lost.includes(node));
    return {
      [`an idle node of ${nodeCount}, CPU ms a second`]: await idleMs(nodes, hurry),
      [`PUBLISH among ${nodeCount}, CPU µs`]: await publishUs(nodes, hurry),
      [`a zone of ${nodeCount} nodes is lost, seconds until all slots are served`]: await outageSeconds(lost, left),
      [`an idle node beside ${lost.length} dead ones, CPU ms a second`]: await idleMs(left, hurry),
    };
  });
}

function scatteredCluster(contestant: Contestant, { hurry }: FleetOptions): Promise<Figures> {
  const config = { 'repl-ping-replica-period': '1' };
  return withFleet(contestant, { primaryCount: 3, replicaCount: 3, isScattered: true, config }, async (nodes) => {
    const asked = nodes.slice(0, 1);
    const costsMs: number[] = [];
    for (let left = Math.ceil(40 / hurry); left > 0; left--) {
      const before = cpuSecondsOf(asked);
      await asked[0]!.client.callRaw('CLUSTER', 'SLOTS');
      costsMs.push((cpuSecondsOf(asked) - before) * 1000);
    }
    return { 'CLUSTER SLOTS with 16,384 ranges, CPU ms': median(costsMs) };
  });
}

/** Returns the median of the nodes, once what came before has died down. */
async function idleMs(nodes: readonly FleetNode[], hurry: number): Promise<number> {
  const spanMs = 20_000 / hurry;
  await delay(spanMs);
  const before = nodes.map((node) => cpuSecondsOf([node]));
  await delay(spanMs);
  return (median(nodes.map((node, at) => cpuSecondsOf([node]) - before[at]!)) * 1e6) / spanMs;
}

async function publishUs(nodes: readonly FleetNode[], hurry: number): Promise<number> {
  const subscriber = await connect(nodes.at(-1)!.server, 'tcp', patienceMs);
  await subscriber.call('SUBSCRIBE', 'news');
  const pipeline = Array.from({ length: pipelineDepth }, () => ['PUBLISH', 'news', 'x'.repeat(100)]);
  const run = async (pipelineCount: number): Promise<number> => {
    const before = cpuSecondsOf(nodes);
    for (let left = pipelineCount; left > 0; left--) {
      await nodes[0]!.client.pipelineRaw(pipeline);
      for (let due = pipelineDepth; due > 0; due--) await subscriber.readReply();
    }
    return ((cpuSecondsOf(nodes) - before) * 1e6) / (pipelineCount * pipelineDepth);
  };
  await run(Math.ceil(1000 / hurry));
  const us = await run(Math.ceil(500 / hurry));
  subscriber.close();
  return us;
}

async function outageSeconds(lost: readonly FleetNode[], left: readonly FleetNode[]): Promise<number> {
  const lostIds = new Set(lost.map(({ id }) => id));
  const serves = async (node: FleetNode): Promise<boolean> =>
    !(await viewOf(node)).some(({ id, slots }) => lostIds.has(id) && slots !== '') && (await isUp(node));
  const startMs = performance.now();
  await Promise.all(lost.map(kill));
  for (const node of left) {
    while (!(await serves(node))) {
      if (performance.now() - startMs > patienceMs) return Infinity;
      await delay(100);
    }
  }
  return (performance.now() - startMs) / 1000;
}
