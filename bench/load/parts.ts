/** The parts of the benchmark, each with its servers and sizes, and the options that change those. */
import type { parseArgs } from 'node:util';
import { peers, tessera, tesseraFor } from '../support/contestants.ts';
import type { Contestant } from '../support/contestants.ts';
import type { Report } from '../support/report.ts';
import type { Effort } from '../support/workloads.ts';
import { measureBusyShards } from './busy-shards.ts';
import { measureCold } from './cold.ts';
import { measureComplexity } from './complexity.ts';
import { measureCompressedMemory, measureCompressionCost } from './compression.ts';
import { measureCores } from './cores.ts';
import { measureDatabases } from './databases.ts';
import { measureDisturbances } from './disturbances.ts';
import { measureFailover } from './failover.ts';
import { measureFleet } from './fleet.ts';
import { measureForwarding } from './forwarding.ts';
import { measureGroup } from './group.ts';
import { measureHeap } from './heap.ts';
import { measureHitRate } from './hit-rate.ts';
import { measureImport } from './importing.ts';
import { measureJson } from './json.ts';
import { measureLargeHost } from './large-host.ts';
import { measureMemory } from './memory.ts';
import { measureMessages } from './messages.ts';
import { measureMigration } from './migration.ts';
import { measureRamp } from './ramp.ts';
import { measureQueues } from './queues.ts';
import { measureReadiness } from './readiness.ts';
import { measureRebalance } from './rebalance.ts';
import { measureReplay } from './replay.ts';
import { measureReplication } from './replication.ts';
import { measureRights } from './rights.ts';
import { measureScripts } from './scripts.ts';
import { measureNearest, measureSearch } from './search.ts';
import { measureCorpus } from './search-corpus.ts';
import { measureSetups } from './setups.ts';
import { measureLoading, measureSmallIndex } from './shards.ts';
import { measureEachCommand } from './shards-commands.ts';
import { measureJobs } from './shards-jobs.ts';
import { measureWrites } from './shards-writes.ts';
import { measureSnapshots } from './snapshots.ts';
import { measureStorm } from './storm.ts';
import { measureLogged, measureThroughput } from './throughput.ts';
import { measureTypes } from './types.ts';
import { measureVectors } from './vectors.ts';
import { measureWaiting } from './waiting.ts';
import { measureWholeValues } from './whole-values.ts';

/** The parts of a default run. Those that README quotes come first. */
export const usualParts = [
  'applications', 'memory', 'snapshots', 'cores', 'group', 'throughput', 'queues', 'logged',
  'failover', 'replication', 'json', 'scripts', 'types', 'hits', 'messages', 'readiness', 'shards',
];

const [flag, text] = [{ type: 'boolean' }, { type: 'string' }] as const;
export const optionTable = {
  parts: text, cores: text, 'queues-from': text, 'no-save': flag, out: text, quick: flag, smoke: flag,
  only: text, rounds: text, warm: text, shards: text, keys: text, requests: text, vectors: text, whole: text,
  kills: text, 'quiet-minutes': text, 'node-timeout': text, 'fleet-nodes': text, 'fleet-of': text, 'fleet-timeouts': text,
};

type Values = ReturnType<typeof parseArgs<{ options: typeof optionTable }>>['values'];

export function partsOf(values: Values): Readonly<Record<string, (report: Report) => Promise<void>>> {
  /** Sizes and times are divided by this. */
  const hurry = values.smoke ? 100 : values.quick ? 5 : 1;
  const size = (usual: number, given?: string): number => Math.ceil(Number(given ?? usual) / hurry);
  const rounds = (usual: number): number => Number(values.rounds ?? (values.smoke ? 1 : usual));
  const effort = (usualRounds: number): Effort => ({ rounds: rounds(usualRounds), hurry, only: values.only ?? '' });
  const subject = (usualShards?: number): Contestant => tessera(values.shards === undefined ? usualShards : Number(values.shards));

  return {
    applications: async (report) => {
      // Its load generator can only be loaded on Linux.
      const { measureApplications } = await import('./applications/measure.ts');
      const cores = Number(values.cores ?? 16);
      const contestants = withPeers(tessera(Number(values.shards ?? cores), 1), tesseraFor(cores));
      const warmUpSeconds = Number(values.warm ?? 7 / hurry);
      await measureApplications(contestants, { ...effort(3), warmUpSeconds, queuesFrom: values['queues-from'] ?? '.' }, report);
    },
    throughput: (report) => measureThroughput(withPeers(tessera(1), subject(16)), effort(5), report),
    memory: (report) => measureMemory(withPeers(subject(1)), size(1_000_000, values.keys), effort(3), report),
    snapshots: (report) => measureSnapshots(withPeers(subject(2)), size(3_000_000, values.keys), effort(3), report),
    cores: (report) => measureCores(effort(5), report),
    setups: (report) => measureSetups(withRedis(tessera(4, 2)), effort(3), report),
    group: (report) => measureGroup(effort(5), report),
    queues: (report) => measureQueues(withPeers(tessera(1), subject(2)), values['queues-from'] ?? '.', effort(7), report),
    logged: (report) => measureLogged(withPeers(tessera(1), subject(16)), effort(5), report),
    failover: (report) => measureFailover({
      killCount: size(5, values.kills), quietMinutes: Number(values['quiet-minutes'] ?? 0.25) / hurry, nodeTimeoutMs: Number(values['node-timeout'] ?? 1000),
    }, report),
    replication: (report) => measureReplication(withPeers(subject(1)), size(1_000_000, values.keys), effort(3), report),
    json: (report) => measureJson(subject(1), rounds(3), size(200_000, values.requests), report),
    scripts: (report) => measureScripts(withPeers(subject(1)), effort(3), report),
    types: (report) => measureTypes(withPeers(subject(1)), effort(3), report),
    hits: (report) => measureHitRate(withPeers(subject(1)), effort(3), report),
    messages: (report) => measureMessages(withPeers(subject(1)), effort(3), report),
    readiness: (report) => measureReadiness(withPeers(subject()), rounds(7), report),
    shards: async (report) => {
      const contestants = [tessera(1, 1), ...withRedis(tesseraFor(Number(values.cores ?? 16)))];
      await measureWrites(contestants, effort(5), report);
      await measureLoading(contestants, size(10_000_000, values.keys), effort(1), report);
      await measureSmallIndex(contestants, effort(1), report);
    },

    busy: (report) => measureBusyShards(tessera(2), 3, report),
    cold: (report) => measureCold(subject(1), size(200_000, values.requests), report),
    compression: (report) =>
      measureCompressedMemory([subject(16), ...peers(['valkey'])], size(1_000_000, values.keys), values.only ?? '', report),
    'compression-cost': (report) => measureCompressionCost(subject(16), size(20_000, values.keys), values.only ?? '', report),
    complexity: async (report) => {
      const commands = values.whole?.split(',') ?? [];
      if (commands.length === 0) await measureComplexity(withRedis(subject()), [1000, 100_000, 1_000_000].map((count) => size(count)), report);
      // There are two shards, so that COPY and RENAME go from one to the other.
      await measureWholeValues(withRedis(subject(2)), [10_000, 100_000, 1_000_000].map((count) => size(count)), rounds(3), commands, report);
    },
    corpus: (report) => measureCorpus(subject(1), size(200_000, values.keys), rounds(3), report),
    databases: (report) => measureDatabases(subject(4), effort(15), report),
    disturbances: (report) => measureDisturbances(tessera(4, 2), size(10_000), effort(9), report),
    fleet: (report) => measureFleet(withRedis(tessera(1)).filter(({ kind }) => (values['fleet-of'] ?? 'tessera').split(',').includes(kind)), {
      nodeCount: Math.max(6, size(30, values['fleet-nodes'])), nodeTimeoutsMs: (values['fleet-timeouts'] ?? '5000').split(',').map(Number), restSeconds: size(20),
    }, report),
    forwarding: (report) => measureForwarding(subject(1), rounds(5), size(2_000_000, values.requests), report),
    heap: (report) => measureHeap(tessera(2), size(5_000_000, values.keys), report),
    import: (report) => measureImport(withRedis(subject()), size(1_000_000, values.keys), rounds(5), report),
    'large-host': (report) => measureLargeHost([tessera(1, 1), tesseraFor(Number(values.cores ?? 16))], values['queues-from'] ?? '.', effort(5), report),
    ramp: (report) => measureRamp(tesseraFor(Number(values.cores ?? 16)), effort(1), report),
    migration: (report) => measureMigration(withRedis(subject(1)), size(1_000_000, values.keys), 20_000, report),
    nearest: (report) => measureNearest(subject(1), size(100_000, values.vectors), report),
    rebalance: (report) => measureRebalance(size(1_000_000, values.keys), report),
    replay: (report) => measureReplay(withRedis(subject()), size(5_000_000, values.keys), report),
    rights: (report) => measureRights(withRedis(subject(1)), rounds(7), size(1_000_000, values.requests), report),
    search: (report) => measureSearch(subject(1), [...new Set([100_000, Math.max(100_000, size(1_000_000, values.keys))])], report),
    'shards-commands': (report) => measureEachCommand([tessera(1, 1), tesseraFor(16), tesseraFor(64)], effort(3), report),
    'shards-jobs': (report) => measureJobs([tessera(1, 1), tesseraFor(16), tesseraFor(64)], size(500_000, values.keys), report),
    storm: (report) => measureStorm(withRedis(subject()), size(10_000), rounds(3), report),
    vectors: (report) => measureVectors(withRedis(subject(1)), size(100_000, values.vectors), report),
    waiting: (report) => measureWaiting(withRedis(subject(1)), hurry, report),
  };
}

function withPeers(...ours: Contestant[]): Contestant[] {
  return [...ours, ...peers()];
}

function withRedis(ours: Contestant): Contestant[] {
  return [ours, ...peers(['redis'])];
}
