/** Measures BullMQ, a queue in which every step is a script: what the first jobs of a process cost while V8 compiles, and what later ones do. */
import type { Server } from '../../test/support/server.ts';
import { addedAtOnce, bullMqVersion, concurrency, openQueue } from '../support/bullmq.ts';
import { type Contestant, withServers } from '../support/contestants.ts';
import { processorSeconds } from '../support/processor-time.ts';
import { grouped, type Report, round } from '../support/report.ts';
import { byTurns, type Compared, type Effort, quoteRatios, reportCosts, type Run } from '../support/workloads.ts';

const jobsOfRound = 3000;
/** Each round has a new queue, in the warm-up too, since V8 compiles code again when it meets a new case. */
const warmUpRounds = 15;

export async function measureQueues(contestants: readonly Contestant[], folder: string, { rounds, hurry }: Effort, report: Report): Promise<void> {
  const [count, warmUps] = [Math.ceil(jobsOfRound / hurry), Math.ceil(warmUpRounds / hurry)];
  report.section(`Jobs of BullMQ ${bullMqVersion(folder)}: ${addedAtOnce} added at a time, ${concurrency} done at once, ${rounds} rounds of ${grouped(count)}`);
  const compared: Compared[] = [];
  const warmUpRows: string[][] = [];
  for (const [name, appendonly] of [['jobs', 'no'], ['jobs with AOF', 'yes']] as const) {
    await withServers(contestants, { appendonly }, async (servers) => {
      const first = await byTurns(servers, warmUps, (server) => doJobs(folder, server, count));
      warmUpRows.push([name, ...first.map((runs) => round(runs.reduce((sum, { cpuUs }) => sum + (cpuUs * count) / 1e6, 0)))]);
      compared.push({ name, runs: await byTurns(servers, rounds, (server) => doJobs(folder, server, count)) });
    });
  }
  reportCosts(contestants, compared, 'job', report);
  quoteRatios(contestants, compared, report);
  report.table([`CPU seconds for the ${grouped(warmUps * count)} jobs before`, ...contestants.map(({ name }) => name)], warmUpRows);
}

export async function doJobs(folder: string, { pid, address }: Server, count: number): Promise<Run> {
  const queue = await openQueue(folder, address.port);
  const [fromMs, serverFrom, clientFrom] = [performance.now(), processorSeconds(pid), processorSeconds(process.pid)];
  await queue.doJobs(count);
  const seconds = (performance.now() - fromMs) / 1000;
  const run = { count, perSecond: count / seconds, cpuUs: ((processorSeconds(pid) - serverFrom) * 1e6) / count, loadBusy: (processorSeconds(process.pid) - clientFrom) / seconds };
  await queue.close();
  return run;
}
