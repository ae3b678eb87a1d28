/**
 * `npm run bench` compares Tessera with the newest Redis and Valkey on the PATH. As each part ends, its tables go to bench/results/PART.md, and
 * the figures that README and the docs quote from it are rewritten. docs/internals/benchmarks.md has the method.
 *
 *     npm run bench -- [--parts applications,memory,...] [--queues-from DIR] [--no-save | --out DIR] [--quick | --smoke]
 *                      [--only TEXT] [--rounds N] [--cores N] [--shards N] [--keys N] [--requests N] [--vectors N]
 *                      [--warm SECONDS] [--node-timeout MS] [--checkout DIR] [--rate N] [--gb N] [--turns N]
 *                      [--nodes N]
 *
 * --queues-from names another folder with the packages bullmq and ioredis. --only runs the workloads whose names contain a text.
 * --quick does a fifth of the work, and --smoke only shows that the parts run. These three save nothing unless --out names a directory.
 * For `applications`, --only takes several names, such as cache,jobs, and --warm is each Tessera's warm-up for each load.
 * So it is for `second-core`.
 * For `day`, --only names events, such as snapshot,burst, and --cores one or several sizes of Tessera (16,2 unless
 * given). --rate sets the exchanges a second, and --warm the seconds of load before an event that follows no restart.
 * For `applications`, `mix` and `production`, --turns is the number of each server's turns of 50 ms. The last two take
 * --warm and --shards too. For `counts`, --only names requests, and --rounds is the number of Tessera's starts.
 * For `listeners`, --checkout names other built checkouts, with commas, which are measured beside this one.
 * For `commands`, --only is a regular expression for the calls, and --keys the number of elements of a large value.
 * So it is for `growth`, where --keys is the length of the shorter lists.
 * For `size`, --gb is about the size of the data set (1 unless given). So it is for each set of `footprint` (400 MB).
 * For `fleet`, --nodes is the size of the large cluster (30 unless given), and `--only migration` skips the rest.
 */
import { spawnSync } from 'node:child_process';
import { toolOptions } from '../../test/support/tool-options.ts';
import { machineFacts } from '../support/contestants.ts';
import { Report } from '../support/report.ts';
import { refreshDocs, resultsDir, saveResult } from '../support/results.ts';
import { optionTable, partsOf, surveys } from './parts.ts';

/** A part of the default run that takes this long has hung, and is ended so that the others get their time. */
const hungAfterMs = 60 * 60_000;

const { values } = toolOptions(import.meta.filename, { options: optionTable });
const parts = partsOf(values);
const names = values.parts?.split(',') ?? Object.keys(parts).filter((name) => !surveys.includes(name));
const unknown = names.find((name) => !Object.hasOwn(parts, name));
if (unknown !== undefined) {
  console.error(`There is no part '${unknown}'. The parts are ${Object.keys(parts).join(', ')}.`);
  process.exit(2);
}
if (names.length === 1) await runHere(names[0]!);
else runEach();

/** Gives each part a process of its own, so that a failure takes nothing else with it. */
function runEach(): void {
  const isDefaultRun = values.parts === undefined && values.rounds === undefined && values.keys === undefined;
  const outcomes = names.map((name) => {
    const startMs = performance.now();
    const { status } = spawnSync(process.execPath, [import.meta.filename, ...process.argv.slice(2), '--parts', name], {
      stdio: 'inherit',
      timeout: isDefaultRun ? hungAfterMs : undefined,
    });
    return { name, isOk: status === 0, seconds: Math.round((performance.now() - startMs) / 1000) };
  });
  for (const { name, isOk, seconds } of outcomes)
    console.log(`${name}: ${isOk ? 'done in' : 'FAILED after'} ${seconds} s`);
  if (outcomes.some(({ isOk }) => !isOk)) process.exitCode = 1;
}

async function runHere(name: string): Promise<void> {
  const facts = [`Command: \`${commandOf(name)}\``, ...machineFacts()];
  const report = new Report(name);
  await parts[name]!(report);
  // A part that cannot run on this host has said why, and leaves the recorded results alone.
  if (report.markdown === '') return;
  if (values.out !== undefined) {
    saveResult(values.out, report, facts);
  } else if (!values['no-save'] && !values.quick && !values.smoke && (values.only ?? values.checkout) === undefined) {
    saveResult(resultsDir, report, facts);
    refreshDocs();
  }
}

/** Returns the command that repeats a part, without the paths of this machine. */
function commandOf(name: string): string {
  const omitted = / --(parts|out|queues-from)[ =]\S+/g;
  const options = ` ${process.argv.slice(2).join(' ')}`.replaceAll(omitted, '').trimEnd();
  return `npm run bench -- --parts ${name}${options}`;
}
