/** Measures what a second door gains on applications' loads. */
import { join } from 'node:path';
import { newestOf } from '../../../test/support/redis-binary.ts';
import type { Report } from '../../support/report.ts';
import { byTurns } from '../../../src/benchmark/statistics.ts';
import { type ApplicationsEffort, chosenLoads } from '../applications/measure.ts';
import { compileInsideClients, InsideServer } from './inside-server.ts';
import { type InsideLoad, insideLoads, prepareLoad } from './loads.ts';
import { type Measurement, reportSecondCore, type Row, rowOf } from './tables.ts';

export interface SecondCoreOptions extends ApplicationsEffort {
  readonly shards: number;
}

const [runSeconds, peerSeconds] = [0.7, 0.2];
const launcher = join(import.meta.dirname, '../../../src/launch.sh');

export async function measureSecondCore(options: SecondCoreOptions, report: Report): Promise<void> {
  const { only, rounds, warmUpSeconds, shards } = options;
  const library = compileInsideClients();
  const rows: Row[] = [];
  for (const load of chosenLoads(insideLoads, only)) {
    console.log(`${load.name} …`);
    rows.push(rowOf(load, await measureLoad(load, library, options)));
  }
  report.section(`A second door, with ${shards} shards: ${rounds} rounds after a warm-up of ${warmUpSeconds} s`);
  reportSecondCore(rows, report);
}

/** Each load has new processes, which take turns. */
async function measureLoad(load: InsideLoad, library: string, options: SecondCoreOptions): Promise<Measurement> {
  const { rounds, hurry, warmUpSeconds, shards, queuesFrom } = options;
  const prepared = await prepareLoad(load, queuesFrom);
  await using servers = new AsyncDisposableStack();
  const start = async (command: string, config: Record<string, string>): Promise<InsideServer> => {
    const server = servers.use(new InsideServer(prepared));
    await server.start(command, config, library);
    return server;
  };
  const startTessera = (doors: number): Promise<InsideServer> =>
    start(launcher, { shards: `${shards}`, 'io-threads': `${doors}`, 'socket-driver': 'epoll', ...load.config });
  const [one, two, ...peers] = await Promise.all([
    startTessera(1),
    startTessera(2),
    ...[newestOf('redis'), newestOf('valkey')].flatMap((peer) => (peer === undefined ? [] : start(peer.command, {}))),
  ]);
  await Promise.all(peers.map((peer) => peer.run(peerSeconds / hurry)));
  for (const server of [one, two]) await server.run(warmUpSeconds);

  const [before, countBefore] = [await two.info('shards'), two.exchangeCount];
  const runs = [
    ...[one, two].map((server) => () => server.run(runSeconds / hurry)),
    ...peers.map((peer) => () => peer.run(peerSeconds / hurry)),
  ];
  const [oneDoor, twoDoors, ...peerRuns] = await byTurns(runs, rounds, (run) => run());
  const after = await two.info('shards');
  const growth = (field: string): number => Number(after.get(field)) - Number(before.get(field));
  return {
    oneDoor: oneDoor!,
    twoDoors: twoDoors!,
    peers: peerRuns,
    runningDoors: Number(after.get('running_doors')),
    directShare: growth('direct_commands') / (growth('direct_commands') + growth('queued_commands')),
    lockWaitUs: growth('lock_wait_usec') / (two.exchangeCount - countBefore),
  };
}
