/** Compares the CPU time of the mix in short turns, with 50 clients and with one: on lone servers, or in production. */
import { Generator } from '../../../src/benchmark/generator.ts';
import { median, medianRatio } from '../../../src/benchmark/statistics.ts';
import type { Server } from '../../../test/support/server.ts';
import type { Contestant } from '../../support/contestants.ts';
import { grouped, type Report, round, spread, times } from '../../support/report.ts';
import { type Half, inShortTurns, pinToCores } from '../../support/short-turns.ts';
import { send } from '../applications/measure.ts';
import { type Mix, mixOf } from './load.ts';
import { hasTwoReplicas, openProduction, type Start, tlsPortOf } from './production.ts';

export interface MixEffort {
  readonly isProduction: boolean;
  /** Sizes are divided by this. */
  readonly hurry: number;
  readonly turnCount: number;
  /** Tessera's warm-up. That of a peer is a tenth as long. */
  readonly warmUpSeconds: number;
}

interface Setup {
  readonly name: string;
  /** Its name in the figures that the docs quote, which has no version. */
  readonly label: string;
  readonly servers: readonly Server[];
  readonly connect: (clientCount: number) => Generator;
}

type Figure = 'cpuUs' | 'primaryUs' | 'perSecond';

const clientCounts = [50, 1];

/** `contestants` are Tessera and then its peers. */
export async function measureMix(contestants: readonly Contestant[], effort: MixEffort, report: Report): Promise<void> {
  await using endings = new AsyncDisposableStack();
  const mix = mixOf({ hurry: effort.hurry });
  const setups: Setup[] = [];
  for (const contestant of contestants) {
    console.log(`${contestant.name} …`);
    const start: Start = async (config) => endings.adopt(await contestant.start(config), (server) => server.kill());
    setups.push(...(await openSetups(contestant, start, mix, effort)));
  }

  using _ = pinToCores(setups.map(({ servers }) => servers));
  const rows: string[][] = [];
  for (const clientCount of clientCounts) {
    const subjects = setups.map(({ servers, connect }) => ({ servers, clients: connect(clientCount) }));
    const halves = await inShortTurns(subjects, effort.turnCount);
    for (const { clients } of subjects) clients.close();
    rows.push(...rowsOf(clientCount === 1 ? 'one client' : `${clientCount} clients`, setups, halves, report));
  }
  for (const { name, servers } of effort.isProduction ? setups : []) {
    if (!(await hasTwoReplicas(servers[0]!))) throw new Error(`${name} has lost its primary or a replica`);
  }

  const where = effort.isProduction ? 'three servers with TLS, an AOF and a restricted user' : 'one server';
  report.section(`The mix on ${where}: ${effort.turnCount} turns after a warm-up of ${effort.warmUpSeconds} s`);
  const figures = ['CPU µs per exchange', "the primary's part", 'exchanges per second'];
  report.table(['', '', ...figures, "Tessera's CPU time", "Tessera's rate"], rows);
}

/** Returns a contestant's warm set-up. In production a peer has two, with and without WAIT, on the same servers. */
async function openSetups({ kind, name }: Contestant, start: Start, mix: Mix, effort: MixEffort): Promise<Setup[]> {
  const { isProduction, hurry, warmUpSeconds } = effort;
  const servers = isProduction ? await openProduction(kind, start) : [await start({})];
  const port = isProduction ? await tlsPortOf(servers[0]!) : servers[0]!.address.port;
  const setupOf = (suffix: string, { exchanges }: Mix): Setup => ({
    name: name + suffix,
    label: kind + suffix,
    servers,
    connect: (clientCount) => new Generator({ clientCount, overTls: isProduction }, exchanges, port),
  });
  const plain = setupOf('', mix);
  await send(servers[0]!, mix.fill);
  for (const clientCount of [1, 50, 1, 50]) {
    const generator = plain.connect(clientCount);
    generator.run(warmUpSeconds / 4 / (kind === 'tessera' ? 1 : 10));
    generator.close();
  }
  return isProduction && kind !== 'tessera' ? [setupOf(' with WAIT', mixOf({ hurry, waits: true })), plain] : [plain];
}

/** The docs can quote a ratio by a name such as `50 clients, CPU time, redis with WAIT`. */
function rowsOf(clients: string, setups: readonly Setup[], halves: readonly Half[][], report: Report): string[][] {
  return setups.map(({ name, label }, i) => {
    const valuesOf = (field: Figure, setup = i): number[] => halves[setup]!.map((half) => half[field]);
    const ratioOf = (title: string, field: Figure): string => {
      if (i === 0) return '-';
      const ratio = medianRatio(valuesOf(field, 0), valuesOf(field));
      report.figure(`${clients}, ${title}, ${label}`, round(ratio));
      return times(ratio);
    };
    if (i === 0) report.figure(`${clients}, µs of the primary`, round(median(valuesOf('primaryUs'))));
    const figures = [spread(valuesOf('cpuUs')), spread(valuesOf('primaryUs')), spread(valuesOf('perSecond'), grouped)];
    return [clients, name, ...figures, ratioOf('CPU time', 'cpuUs'), ratioOf('rate', 'perSecond')];
  });
}
