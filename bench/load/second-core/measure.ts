/** Measures what a second door gains on applications' loads, and records one door for the model of several. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { newestOf } from '../../../test/support/redis-binary.ts';
import { makeTempDir } from '../../../test/support/temp-dir.ts';
import type { Report } from '../../support/report.ts';
import { byTurns } from '../../../src/benchmark/statistics.ts';
import { type ApplicationsEffort, chosenLoads } from '../applications/measure.ts';
import { buildWithProbes, compileInsideClients } from './builds.ts';
import { InsideServer } from './inside-server.ts';
import { type InsideLoad, insideLoads, prepareLoad } from './loads.ts';
import type { Recordings } from './model.ts';
import { type Measurement, reportSecondCore, type Row, rowOf } from './tables.ts';

export interface SecondCoreOptions extends ApplicationsEffort {
  readonly shards: number;
  /** Another built checkout to measure. */
  readonly checkout: string | undefined;
  /** For how long its doors wait for a lock, if they give up soon. */
  readonly giveUpUs: number | undefined;
  /** Keeps each load's measurement. A load that has one there is only replayed. */
  readonly recordingsDir: string | undefined;
}

interface Programs {
  readonly library: string;
  readonly plainRoot: string;
  readonly probedRoot: string;
}

const [runSeconds, peerSeconds, recordSeconds] = [0.7, 0.2, 0.15];

export async function measureSecondCore(options: SecondCoreOptions, report: Report): Promise<void> {
  const { only, rounds, warmUpSeconds, shards, recordingsDir = makeTempDir('recordings') } = options;
  const plainRoot = resolve(options.checkout ?? join(import.meta.dirname, '../../..'));
  const rows: Row[] = [];
  let programs: Programs | undefined;
  mkdirSync(recordingsDir, { recursive: true });
  for (const load of chosenLoads(insideLoads, only)) {
    const path = join(recordingsDir, `${load.name}.recording`);
    console.log(existsSync(path) ? `${load.name} is not measured again, but read from ${path}` : `${load.name} …`);
    if (!existsSync(path)) {
      programs ??= { library: compileInsideClients(), plainRoot, probedRoot: buildWithProbes(plainRoot) };
      writeFileSync(path, serialize(await measureLoad(load, programs, options)));
    }
    rows.push(rowOf(load, deserialize(readFileSync(path)) as Measurement));
  }
  report.section(`A second door, with ${shards} shards: ${rounds} rounds after a warm-up of ${warmUpSeconds} s`);
  reportSecondCore(rows, report);
}

/** Each load has new processes, which take turns. */
async function measureLoad(load: InsideLoad, programs: Programs, options: SecondCoreOptions): Promise<Measurement> {
  const { rounds, hurry, warmUpSeconds, shards, queuesFrom } = options;
  const prepared = await prepareLoad(load, queuesFrom);
  await using servers = new AsyncDisposableStack();
  const start = async (command: string, config: Record<string, string>): Promise<InsideServer> => {
    const server = servers.use(new InsideServer(prepared));
    await server.start(command, config, programs.library);
    return server;
  };
  const startTessera = (root: string, doors: number): Promise<InsideServer> => {
    const config = { shards: `${shards}`, 'io-threads': `${doors}`, 'socket-driver': 'epoll', ...load.config };
    return start(join(root, 'src/launch.sh'), config);
  };
  const [probed, one, two, ...peers] = await Promise.all([
    startTessera(programs.probedRoot, 1),
    startTessera(programs.plainRoot, 1),
    startTessera(programs.plainRoot, 2),
    ...[newestOf('redis'), newestOf('valkey')].flatMap((peer) => (peer === undefined ? [] : start(peer.command, {}))),
  ]);
  await Promise.all(peers.map((peer) => peer.run(peerSeconds / hurry)));
  // This warm-up is recorded, so that later events cause no page faults.
  await probed.record(warmUpSeconds, prepared.clientCount);
  for (const server of [one, two]) await server.run(warmUpSeconds);

  const [before, countBefore] = [await two.info('shards'), two.exchangeCount];
  const seconds = runSeconds / hurry;
  const runs = [
    () => one.run(seconds),
    () => two.run(seconds),
    async () => (await Promise.all([one.run(seconds), probed.run(seconds)]))[0],
    ...peers.map((peer) => () => peer.run(peerSeconds / hurry)),
  ];
  const [oneDoor, twoDoors, besideAnother, ...peerRuns] = await byTurns(runs, rounds, (run) => run());
  const after = await two.info('shards');
  const growth = (field: string): number => Number(after.get(field)) - Number(before.get(field));
  return {
    oneDoor: oneDoor!,
    twoDoors: twoDoors!,
    besideAnother: besideAnother!,
    peers: peerRuns,
    runningDoors: Number(after.get('running_doors')),
    directShare: growth('direct_commands') / (growth('direct_commands') + growth('queued_commands')),
    lockWaitUs: growth('lock_wait_usec') / (two.exchangeCount - countBefore),
    recordings: await record(probed, prepared.clientCount, options),
  };
}

async function record(server: InsideServer, clientCount: number, options: SecondCoreOptions): Promise<Recordings> {
  const { rounds, hurry, warmUpSeconds, giveUpUs } = options;
  const recordWith = (clients: number): Promise<Uint32Array> => server.record(recordSeconds / hurry, clients);
  const [allClients, halfOfClients] = await byTurns([clientCount, clientCount / 2], rounds, recordWith);
  const recordings = { allClients: allClients!, halfOfClients: halfOfClients! };
  if (giveUpUs === undefined) return recordings;
  server.refuseDirectExecution();
  await server.run(warmUpSeconds / 2);
  return { ...recordings, queued: { afterUs: giveUpUs, events: await recordWith(clientCount / 2) } };
}
