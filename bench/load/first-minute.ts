/** The first minute of a new server under the real BullMQ, at a steady rate. Nothing is warmed up beforehand. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { wholeProcessSeconds } from '../../src/benchmark/processor-time.ts';
import { median } from '../../src/benchmark/statistics.ts';
import { openSteadyQueues } from '../support/bullmq.ts';
import { type Contestant, withServer } from '../support/contestants.ts';
import { grouped, type Report, round } from '../support/report.ts';

export interface FirstMinuteEffort {
  readonly rounds: number;
  /** All times are divided by this. */
  readonly hurry: number;
  readonly jobsPerSecond: number;
  readonly queuesFrom: string;
}

interface Stretch {
  readonly cpuSeconds: number;
  readonly jobCount: number;
  readonly longestMs: number;
}

/** The seconds between the server's start and its load, and those of the load at which the stretches end. */
const idleSeconds = 3;
const endSeconds = [5, 20, 60];
const queueCount = 10;

/** The first contestant is compared with the last. */
export async function measureFirstMinute(
  contestants: readonly Contestant[],
  effort: FirstMinuteEffort,
  report: Report,
): Promise<void> {
  const runs = contestants.map((): Stretch[][] => []);
  for (let left = effort.rounds; left > 0; left--) {
    for (const [i, contestant] of contestants.entries()) {
      runs[i]!.push(await withServer(contestant, ({ pid, address }) => measure(pid, address.port, effort)));
    }
  }
  const totals = runs.map((all) => median(all.map((run) => run.reduce((sum, each) => sum + each.cpuSeconds, 0))));
  const longests = runs.map((all) => median(all.map((run) => Math.max(...run.map((each) => each.longestMs)))));
  const rows = endSeconds.map((end, i) => [
    `${endSeconds[i - 1] ?? 0} to ${end}`,
    ...runs.flatMap((all) => [
      grouped(median(all.map((run) => (run[i]!.cpuSeconds * 1e6) / run[i]!.jobCount))),
      grouped(median(all.map((run) => run[i]!.longestMs))),
    ]),
  ]);
  report.section(
    `${effort.jobsPerSecond} jobs a second in ${queueCount} queues, from ${idleSeconds} s after the start`,
  );
  report.table(['seconds', ...contestants.flatMap(({ name }) => [`${name}: µs a job`, 'longest add, ms'])], rows);
  report.remark(`CPU seconds in all: ${contestants.map(({ name }, i) => `${name} ${round(totals[i]!)}`).join('; ')}.`);
  report.figure('CPU time', round(totals[0]! / totals.at(-1)!));
  report.figure('longest wait', grouped(longests[0]!));
}

async function measure(pid: number, port: number, effort: FirstMinuteEffort): Promise<Stretch[]> {
  const { hurry, jobsPerSecond, queuesFrom } = effort;
  await delay((idleSeconds * 1000) / hurry);
  let cpuSeconds = wholeProcessSeconds(pid);
  const queues = await openSteadyQueues(queuesFrom, port, queueCount);
  const startMs = performance.now();
  const stretches: Stretch[] = [];
  const adds: Promise<void>[] = [];
  for (const end of endSeconds) {
    const firstJob = adds.length;
    let longestMs = 0;
    while (adds.length < (end * jobsPerSecond) / hurry) {
      const dueMs = startMs + (adds.length * 1000) / jobsPerSecond;
      if (dueMs > performance.now()) await delay(dueMs - performance.now());
      const sentMs = performance.now();
      adds.push(queues.add(adds.length).then(() => void (longestMs = Math.max(longestMs, performance.now() - sentMs))));
    }
    await Promise.all(adds);
    const before = cpuSeconds;
    cpuSeconds = wholeProcessSeconds(pid);
    stretches.push({ cpuSeconds: cpuSeconds - before, jobCount: Math.max(1, adds.length - firstJob), longestMs });
  }
  const doneCount = await queues.close();
  assert(hurry > 1 || doneCount > adds.length * 0.9, 'the workers have kept up with the jobs');
  return stretches;
}
