/**
 * Measures what a group of two copies and a witness costs: writes beside those of a primary with an asynchronous replica, the time without
 * writes when the primary is killed or stopped, and the witness's memory.
 */
import { readFileSync } from 'node:fs';
import { FaultRun, isFlawless } from '../../test/crash/group/fault-run.ts';
import { deployGroup } from '../../test/crash/group/tessera-group.ts';
import type { Server } from '../../test/support/server.ts';
import { until } from '../../test/support/until.ts';
import { tessera, withClient, withServers } from '../support/contestants.ts';
import { grouped, type Report, round, spread, times } from '../support/report.ts';
import { median, medianRatio } from '../../src/benchmark/statistics.ts';
import { benchmark, compare, type Effort, type Run } from '../support/workloads.ts';

const oneClient = { pipeline: 1, clientCount: 1 };
const faultCountMax = 3;

const of = (runs: readonly (readonly Run[])[], pick: (run: Run) => number): number[][] => runs.map((own) => own.map(pick));
const meanUs = ({ perSecond }: Run): number => 1e6 / perSecond;

export async function measureGroup(effort: Effort, report: Report): Promise<void> {
  const deployment = await deployGroup({ hasWitness: true, appendonly: 'no' }, ['127.0.0.1', '127.0.0.1', '127.0.0.1'], 1);
  const run = new FaultRun(deployment);
  try {
    await run.start();
    const primary = await until('the group is healthy', () => deployment.healthyPrimary());
    await measureWrites(primary.servers[0]!, effort, report);
    measureWitness(deployment.hosts[2]!.servers[0]!, report);
    await withClient((await until('the group is healthy', () => deployment.healthyPrimary())).servers[0]!, (client) => client.call('FLUSHALL'));
    await measureOutages(run, Math.min(faultCountMax, effort.rounds), report);
  } finally {
    await run.stop();
  }
}

async function measureWrites(groupPrimary: Server, effort: Effort, report: Report): Promise<void> {
  const contestants = [tessera(1, 1), tessera(1, 1)];
  const [pipelined, alone, ping] = await withServers(contestants, {}, async ([primary, replica]) => {
    await withClient(replica!, async (client) => {
      await client.call('REPLICAOF', '127.0.0.1', primary!.address.port);
      await until('the replica is connected', async () => String(await client.call('INFO', 'replication')).includes('master_link_status:up'));
    });
    const workloads = [benchmark('SET', 'set'), benchmark('SET of one client', 'set', oneClient), benchmark('PING of one client', 'ping_mbulk', oneClient)];
    return (await compare(contestants, [primary!, groupPrimary], workloads, { ...effort, only: '' })).map(({ runs }) => runs);
  });
  const [asyncUs, groupUs] = of(alone!, meanUs);
  const roundTripUs = of(ping!, meanUs)[0]!;
  const rows = [
    ['SETs per second, 50 clients, pipelines of 16', 'throughput', of(pipelined!, ({ perSecond }) => perSecond), grouped],
    ["the primary's CPU µs per SET of those", 'CPU time', of(pipelined!, ({ cpuUs }) => cpuUs), round],
    ['µs per SET of one client', 'latency', [asyncUs!, groupUs!], round],
    ['the same, with one round trip added to the asynchronous', 'latency beside one round trip more', [asyncUs!.map((us, turn) => us + roundTripUs[turn]!), groupUs!], round],
  ] as const;
  report.section('Writes with one replica, one shard and one door each');
  report.table(['', 'asynchronous', 'group', 'group ÷ asynchronous'], rows.map(([title, name, [plain, synchronous], show]) => {
    report.figure(name, round(medianRatio(synchronous!, plain!)));
    return [title, spread(plain!, show), spread(synchronous!, show), times(medianRatio(synchronous!, plain!))];
  }));
  report.remark(`A round trip is the time of one client's PING: ${spread(roundTripUs)} µs. All servers and the load generator share the machine's cores.`);
}

function measureWitness({ pid }: Server, report: Report): void {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1');
  const [resident, own, files] = ['VmRSS', 'RssAnon', 'RssFile'].map((field) => String(Math.round(Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)![1]) / 1024)));
  report.section("The witness's memory after those writes");
  report.table(['resident MB', 'its own', "pages of Node's executable and libraries"], [[resident!, own!, files!]]);
  report.figure('witness, resident MB', resident!);
  report.figure('witness, own MB', own!);
}

async function measureOutages(run: FaultRun, count: number, report: Report): Promise<void> {
  const rows: string[][] = [];
  for (const [kind, name] of [['term', 'SIGTERM'], ['kill', 'kill -9']] as const) {
    const outagesMs: number[] = [];
    for (let turn = 0; turn < count; turn++) {
      const outcome = await run.suffer({ kind, victim: 0, lastsMs: undefined });
      if (!isFlawless(outcome)) throw new Error(`clients were told wrong: ${JSON.stringify(outcome)}\n${run.logs}`);
      outagesMs.push(outcome.outageMs);
    }
    rows.push([name, spread(outagesMs, grouped), grouped(Math.max(...outagesMs))]);
    report.figure(`ms without writes, ${name}`, grouped(median(outagesMs)));
  }
  report.section(`Time without writes, of ${count} ends of the primary each`);
  report.table(['the primary gets', 'ms', 'most'], rows);
  report.remark('Clients write through all members every 10 ms, which is part of the time. No acknowledged write was lost.');
}
