/** The parts of the benchmark, each with its servers and sizes, and the options that change those. */
import type { parseArgs } from 'node:util';
import { peers, tessera, tesseraFor, tesseraIn } from '../support/contestants.ts';
import type { Contestant } from '../support/contestants.ts';
import type { Report } from '../support/report.ts';
import type { Effort } from '../support/workloads.ts';
import { measureCold } from './cold.ts';
import { measureCache } from './compression.ts';
import { measureCores } from './cores.ts';
import { obstacleToCounting } from './counts/tracer.ts';
import { measureFleet } from './fleet/measure.ts';
import { measureMigration } from './fleet/migration.ts';
import { measureFootprint } from './footprint/measure.ts';
import { measureForwarding } from './forwarding.ts';
import { measureGroup } from './group.ts';
import { measureJson } from './json.ts';
import { measureMemory } from './memory.ts';
import { measureCorpus } from './search-corpus.ts';
import { measureSetups } from './setups.ts';
import { measureSize } from './size.ts';
import { measureSnapshots } from './snapshots.ts';
import { measureVectors } from './vectors.ts';

/** These look for costly commands, and run only if they are named. */
export const surveys = ['commands', 'growth'];

const [flag, text] = [{ type: 'boolean' }, { type: 'string' }] as const;
export const optionTable = {
  parts: text,
  cores: text,
  'queues-from': text,
  'no-save': flag,
  out: text,
  quick: flag,
  smoke: flag,
  only: text,
  rounds: text,
  warm: text,
  shards: text,
  keys: text,
  requests: text,
  vectors: text,
  nodes: text,
  'node-timeout': text,
  checkout: text,
  rate: text,
  gb: text,
  turns: text,
};

type Values = ReturnType<typeof parseArgs<{ options: typeof optionTable }>>['values'];

export function partsOf(values: Values): Readonly<Record<string, (report: Report) => Promise<void>>> {
  /** Sizes and times are divided by this. */
  const hurry = values.smoke ? 100 : values.quick ? 5 : 1;
  const size = (usual: number, given?: string): number => Math.ceil(Number(given ?? usual) / hurry);
  const rounds = (usual: number): number => Number(values.rounds ?? (values.smoke ? 1 : usual));
  const effort = (usualRounds: number): Effort => ({ rounds: rounds(usualRounds), hurry, only: values.only ?? '' });
  const subject = (usualShards?: number): Contestant =>
    tessera(values.shards === undefined ? usualShards : Number(values.shards));
  const turns = (usual: number): number => Number(values.turns ?? Math.ceil(usual / hurry));
  const mix =
    (isProduction: boolean, usualWarmUpSeconds: number) =>
    async (report: Report): Promise<void> => {
      const { measureMix } = await import('./mix/measure.ts');
      const contestants = (isProduction ? withRedis : withPeers)(tessera(Number(values.shards ?? 16), 1));
      const warmUpSeconds = Number(values.warm ?? usualWarmUpSeconds / hurry);
      await measureMix(contestants, { isProduction, hurry, turnCount: turns(100), warmUpSeconds }, report);
    };

  return {
    applications: async (report) => {
      // Its load generator can only be loaded on Linux.
      const { measureApplications } = await import('./applications/measure.ts');
      const cores = Number(values.cores ?? 16);
      const contestants = withPeers(tessera(Number(values.shards ?? cores), 1), tesseraFor(cores));
      const warmUpSeconds = Number(values.warm ?? 7 / hurry);
      const queuesFrom = values['queues-from'] ?? '.';
      await measureApplications(contestants, { ...effort(3), turnCount: turns(60), warmUpSeconds, queuesFrom }, report);
    },
    counts: async (report: Report) => {
      const obstacle = obstacleToCounting();
      if (obstacle !== undefined) return console.log(`Nothing was counted: ${obstacle}.`);
      const { measureCounts } = await import('./counts/measure.ts');
      return await measureCounts(withPeers(tesseraFor(16)), effort(3), report);
    },
    commands: async (report: Report) => {
      const { measureCommands } = await import('./commands.ts');
      const contestants = withRedis(tessera(Number(values.shards ?? 16), 1));
      await measureCommands(contestants, effort(24), Number(values.keys ?? 1000), report);
    },
    growth: async (report: Report) => {
      const { measureGrowth } = await import('./growth.ts');
      await measureGrowth(tessera(Number(values.shards ?? 4), 1), effort(3), size(2000, values.keys), report);
    },
    'first-minute': async (report: Report) => {
      const { measureFirstMinute } = await import('./first-minute.ts');
      await measureFirstMinute(
        withRedis(tesseraFor(Number(values.cores ?? 16))),
        {
          rounds: rounds(3),
          hurry,
          jobsPerSecond: Number(values.rate ?? 200),
          queuesFrom: values['queues-from'] ?? '.',
        },
        report,
      );
    },
    fleet: async (report: Report) => {
      const ours = tesseraFor(Number(values.cores ?? 2));
      if (values.only !== 'migration') {
        await measureFleet(
          [ours, ...peers(['valkey'])],
          {
            nodeCount: Number(values.nodes ?? (values.smoke ? 6 : 30)),
            hurry,
            nodeTimeoutMs: Number(values['node-timeout'] ?? (values.smoke ? 2000 : 15_000)),
          },
          report,
        );
      }
      await measureMigration([ours, ...peers()], hurry, report);
    },
    listeners: async (report: Report) => {
      const { measureListeners } = await import('./listeners.ts');
      const shards = Number(values.shards ?? 16);
      const others = values.checkout?.split(',').map((checkout) => tesseraIn(checkout, shards)) ?? [];
      const own = { ...effort(1), turnCount: turns(40), warmUpSeconds: Number(values.warm ?? 6 / hurry) };
      await measureListeners(withPeers(tessera(shards, 1), ...others), own, report);
    },
    mix: mix(false, 20),
    production: mix(true, 100),
    day: async (report: Report) => {
      const { measureDay } = await import('./day/measure.ts');
      const ours = (values.cores ?? '16,2').split(',').map((cores) => tesseraFor(Number(cores)));
      await measureDay(
        [...ours, ...peers(['redis'])],
        {
          ...effort(1),
          warmUpSeconds: Number(values.warm ?? 6 / hurry),
          perSecond: values.rate === undefined ? undefined : Number(values.rate),
        },
        report,
      );
    },
    size: (report: Report) => {
      const contestants = withRedis(tesseraFor(Number(values.cores ?? 16)));
      return measureSize(contestants, Number(values.gb ?? 1) / hurry, rounds(1), report);
    },
    'second-core': async (report: Report) => {
      const { measureSecondCore } = await import('./second-core/measure.ts');
      await measureSecondCore(
        {
          ...effort(3),
          warmUpSeconds: Number(values.warm ?? 8 / hurry),
          queuesFrom: values['queues-from'] ?? '.',
          shards: Number(values.shards ?? 16),
        },
        report,
      );
    },
    memory: (report) => measureMemory(withPeers(subject(1)), size(1_000_000, values.keys), effort(3), report),
    footprint: async (report) => {
      const setBytes = (values.gb === undefined ? 400 : 1024 * Number(values.gb)) * 2 ** 20;
      const contestants = withPeers(tesseraFor(Number(values.cores ?? 16)));
      await measureFootprint(contestants, setBytes / hurry, effort(1), report);
    },
    snapshots: (report) => measureSnapshots(withPeers(subject(2)), size(3_000_000, values.keys), effort(3), report),
    cores: (report) => measureCores(withPeers(), effort(5), report),
    setups: (report) => measureSetups(withRedis(tessera(4, 2)), effort(3), report),
    group: (report) => measureGroup(effort(5), report),
    json: (report) => measureJson(subject(1), rounds(3), size(200_000, values.requests), report),
    cold: (report) => measureCold(subject(1), Math.max(4, size(48)) * 2 ** 20, size(200_000, values.requests), report),
    compression: async (report) => {
      const contestants = withPeers(subject(16)).filter(({ kind }) => kind !== 'redis');
      await measureCache(contestants, size(400_000, values.keys), report);
    },
    corpus: (report) => measureCorpus(subject(1), size(200_000, values.keys), rounds(1), report),
    forwarding: (report) => measureForwarding(subject(1), rounds(3), size(600_000, values.requests), report),
    vectors: (report) => measureVectors(withRedis(subject(1)), size(50_000, values.vectors), report),
  };
}

function withPeers(...ours: Contestant[]): Contestant[] {
  return [...ours, ...peers()];
}

function withRedis(...ours: Contestant[]): Contestant[] {
  return [...ours, ...peers(['redis'])];
}
