/** Measures the loads of applications (loads.ts) and BullMQ. All loads use the same processes, which take turns. */
import { certificates } from '../../../test/support/certificates.ts';
import { claimPort } from '../../../test/support/free-port.ts';
import type { Server } from '../../../test/support/server.ts';
import { until } from '../../../test/support/until.ts';
import { openQueue } from '../../support/bullmq.ts';
import { type Contestant, withClient, withServers } from '../../support/contestants.ts';
import { info } from '../../support/info.ts';
import type { Report } from '../../support/report.ts';
import { type Half, inShortTurns, pinToCores, type Subject as TurnSubject } from '../../support/short-turns.ts';
import { byTurns, median } from '../../../src/benchmark/statistics.ts';
import { type Effort } from '../../support/workloads.ts';
import { prepareExchanges } from '../../../src/benchmark/exchanges.ts';
import { type Answered, Generator } from '../../../src/benchmark/generator.ts';
import { type Command, furtherLoads, type Load, reseed, resetCommands, usualLoads } from '../../../src/benchmark/loads.ts';
import { type LoadResult, referenceOf, reportApplications } from './tables.ts';

export interface ApplicationsEffort extends Effort {
  /** For how long each Tessera gets a load before it is measured, so that V8 has compiled its code. */
  readonly warmUpSeconds: number;
  /** The folder with the package bullmq. */
  readonly queuesFrom: string;
}

/** Its rounds are those in which latency is measured. */
interface TurnsEffort extends ApplicationsEffort {
  readonly turnCount: number;
}

/** A server with the clients of one load. */
interface Subject extends TurnSubject {
  readonly clients: { run(seconds: number, perSecond?: number): Answered | Promise<Answered>; close(): unknown };
}

const [peerWarmUpSeconds, pacedSeconds] = [0.3, 0.5];
/** Also divided by 5 or by 100, this is a multiple of the three steps of `jobs`. */
const exchangeCount = 30_000;
const fillDepth = 500;
const bullMq = { name: 'bullmq', summary: 'BullMQ itself, whose client bounds the rate; an exchange is one job, added and done' };
/** Turns the seconds of a run into a number of jobs. */
const jobsPerSecond = 3000;

export async function measureApplications(
  contestants: readonly Contestant[], effort: TurnsEffort, report: Report,
): Promise<void> {
  const loads = chosenLoads<Load | typeof bullMq>([...usualLoads, ...furtherLoads, bullMq], effort.only);
  const results: LoadResult[] = [];
  await withServers(contestants, {}, async (servers) => {
    const doorsAtRest = await runningDoors(servers);
    for (const load of loads) {
      console.log(`${load.name} …`);
      // Otherwise a load would pay for the doors that the one before it has needed.
      await until('further doors are parked', async () => await runningDoors(servers) <= doorsAtRest);
      const ports = 'overTls' in load ? await openTlsPorts(servers) : servers.map(({ address }) => address.port);
      if (ports === undefined) {
        report.remark(`\`${load.name}\` is left out, since a server has refused to open a TLS port.`);
        continue;
      }
      const subjects = 'exchange' in load ? await prepare(load, servers, ports, effort) : await prepareQueues(servers, effort);
      const runs = await runFully(contestants, subjects, effort);
      const paced = 'exchange' in load ? await runPaced(contestants, subjects, runs, effort) : [];
      results.push({ name: load.name, summary: load.summary, runs, paced });
      for (const { clients } of subjects) await clients.close();
    }
  });
  report.section(`What applications send: ${effort.turnCount} turns after a warm-up of ${effort.warmUpSeconds} s`);
  reportApplications(contestants, results, report);
}

/** `only` has names between commas. One that no load has stands for all that contain it. */
export function chosenLoads<T extends Pick<Load, 'name'>>(all: readonly T[], only: string): T[] {
  return only.split(',').flatMap((text) => {
    const loads = all.some(({ name }) => name === text) ? all.filter(({ name }) => name === text) : all.filter(({ name }) => name.includes(text));
    if (loads.length === 0) throw new Error(`There is no load '${text}'. The loads are ${all.map(({ name }) => name).join(', ')}.`);
    return loads;
  });
}

async function runningDoors(servers: readonly Server[]): Promise<number> {
  const infos = await Promise.all(servers.map((server) => withClient(server, (client) => info(client, 'shards'))));
  return infos.reduce((sum, fields) => sum + Number(fields.get('running_doors') ?? 0), 0);
}

/** Returns undefined if a server knows no TLS. */
async function openTlsPorts(servers: readonly Server[]): Promise<number[] | undefined> {
  const { certFile, keyFile } = certificates();
  const directives = ['tls-cert-file', certFile, 'tls-key-file', keyFile, 'tls-auth-clients', 'no'];
  const ports: number[] = [];
  for (const server of servers) {
    ports.push(await claimPort());
    if (await withClient(server, (client) => client.call('CONFIG', 'SET', ...directives, 'tls-port', ports.at(-1)!)) !== 'OK') return undefined;
  }
  return ports;
}

async function prepare(load: Load, servers: readonly Server[], ports: readonly number[], { hurry }: Effort): Promise<Subject[]> {
  reseed();
  const commands = [...resetCommands, ...load.fill()];
  for (const server of servers) await send(server, commands);
  const exchanges = prepareExchanges(load, exchangeCount / hurry);
  return servers.map((server, i) => ({ servers: [server], clients: new Generator(load, exchanges, ports[i]!) }));
}

async function prepareQueues(servers: readonly Server[], { queuesFrom }: ApplicationsEffort): Promise<Subject[]> {
  return await Promise.all(servers.map(async (server) => {
    await send(server, resetCommands);
    const queue = await openQueue(queuesFrom, server.address.port);
    const run = async (seconds: number): Promise<Answered> => {
      const count = Math.max(1, Math.round(seconds * jobsPerSecond));
      await queue.doJobs(count);
      return { count, p50Ms: Number.NaN, p99Ms: Number.NaN };
    };
    return { servers: [server], clients: { run, close: () => queue.close() } };
  }));
}

export async function send(server: Server, commands: readonly Command[]): Promise<void> {
  await withClient(server, async (client) => {
    for (let at = 0; at < commands.length; at += fillDepth) {
      const error = (await client.pipelineRaw(commands.slice(at, at + fillDepth))).map(String).find((reply) => reply.startsWith('-'));
      if (error !== undefined) throw new Error(`the server has answered ${error}`);
    }
  });
}

async function runFully(
  contestants: readonly Contestant[], subjects: readonly Subject[], effort: TurnsEffort,
): Promise<Half[][]> {
  const { turnCount, hurry, warmUpSeconds } = effort;
  using _ = pinToCores(subjects.map(({ servers }) => servers));
  for (const [i, { clients }] of subjects.entries()) {
    await clients.run(contestants[i]!.kind === 'tessera' ? warmUpSeconds : peerWarmUpSeconds / hurry);
  }
  return await inShortTurns(subjects, turnCount);
}

/** Runs the Tesseras and the reference, which follows them, at a third of the reference's rate. */
async function runPaced(
  contestants: readonly Contestant[], subjects: readonly Subject[], runs: Half[][], effort: Effort,
): Promise<Answered[][]> {
  const reference = referenceOf(contestants);
  if (reference < 0) return [];
  const third = median(runs[reference]!.map(({ perSecond }) => perSecond)) / 3;
  return await byTurns(subjects.slice(0, reference + 1), effort.rounds, async ({ clients }) => await clients.run(pacedSeconds / effort.hurry, third));
}
