/**
 * Finds what costs more on a larger host. A part runs three times, at small sizes and without peers: all its servers have one shard and one door,
 * then the defaults of 16 cores, then those of 64.
 */
import { spawnSync } from 'node:child_process';
import { writeSync } from 'node:fs';
import { usualCounts } from '../../src/config/thread-counts.ts';
import { everyTessera } from '../../test/support/start-server.ts';
import { beginStep, type Usage, usageByStep, watch } from '../support/meter.ts';
import { grouped, Report, round } from '../support/report.ts';
import { resultOf } from '../support/results.ts';

const usageDescriptor = 3;
/** Less than this in all three runs is too little to compare. */
const floors = { seconds: 0.005, bytes: 8 * 2 ** 20, calls: 500 };
const legend = `Each cell has what the servers use with the defaults of 16 and of 64 cores, as multiples of what they use with one shard and one door.
These are single short runs. CPU time leaves out starts and V8's background threads. Bytes are those of \`read\` and \`write\`, so sockets under
io_uring do not count. A dash stands for too little to compare.`;

/** `command` are the words with which Node runs the part. Returns the recorded comparison with a new section for this part. */
export function compareByCores(part: string, command: readonly string[]): Report {
  return reportOf(part, [1, 16, 64].map((cores) => {
    const { status, output } = spawnSync(process.execPath, [...command, '--on-cores', `${cores}`], { stdio: ['ignore', 1, 2, 'pipe'] });
    if (status !== 0) throw new Error(`${part} has failed with the defaults of ${cores} cores`);
    return new Map(JSON.parse(String(output[usageDescriptor])) as [string, Usage][]);
  }));
}

function reportOf(part: string, runs: readonly ReadonlyMap<string, Usage>[]): Report {
  const report = new Report('by-cores');
  report.keep(`\n${legend}\n`);
  for (const section of resultOf(report.part).split(/^(?=## )/m).slice(1)) {
    if (!section.startsWith(`## ${part}\n`)) report.keep(`${section.trimEnd()}\n`);
  }
  report.section(part);
  report.table(['', 'CPU time', 'bytes', 'system calls', 'memory', 'MB with one shard'], [...runs[0]!.keys()].map((step) => {
    const usages = runs.map((run) => run.get(step)!);
    const costs = (['seconds', 'bytes', 'calls'] as const).map((field) =>
      (usages.every((usage) => usage[field] < floors[field]) ? '-' : ratios(usages.map((usage) => usage[field] / (usage.requestCount || 1)))));
    return [step, ...costs, ratios(usages.map(({ residentBytes }) => residentBytes)), grouped(usages[0]!.residentBytes / 2 ** 20)];
  }));
  return report;
}

/** Does one of the three runs in this process. */
export async function runOnCores(cores: number, part: () => Promise<void>): Promise<void> {
  const { shards, 'io-threads': doors } = usualCounts(cores);
  everyTessera.config = { 'shards': `${shards}`, 'io-threads': `${doors}`, 'io-threads-always-active': 'no' };
  everyTessera.onStarted = watch;
  await part();
  beginStep();
  writeSync(usageDescriptor, JSON.stringify([...usageByStep].filter(([, { residentBytes }]) => residentBytes > 0)));
}

function ratios([one, ...others]: readonly number[]): string {
  return others.map((other) => round(other / one!)).join(', ');
}
