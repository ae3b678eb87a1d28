/**
 * Takes values at their limits along every path that carries them, checks that they stay whole, and prints for each step its time, the peak
 * memory of the nodes, and the slowest reply to another client of the same shard. It needs Linux, 6 GB of memory and 5 GB of disk.
 *
 *   npm run large -- [--data string,list] [--paths snapshot,sync] [--shards 2]
 *
 *   --data    string (512 MB), list (20 million elements), strings (100 of 4 MB), collections, functions (15 MB), and
 *             keys (20 million, which are only flushed): all these by default;
 *             element (a list with one of 512 MB); huge-list (2.5 GB) and huge-shard (5 GB), which need three times their size
 *   --paths   stream, snapshot, rewrite, first-log, sync, payloads, slots, cold: all by default
 *
 * With --gb it takes a whole data set of that size along its paths instead, and prints the seconds per GB.
 * That needs 1.6 times the size in memory, and three times on disk.
 *
 *   npm run large -- --gb 10 [--steps snapshot,sync] [--shards 2]
 *
 *   --steps   aof, rewrite, shards, snapshot, sync, backup, migration, and group (a rolling restart with 40%
 *             of the size): all by default
 */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { toolOptions } from '../support/tool-options.ts';
import { collections, type DataSet, expiringNumbers, libraries, list, mib, strings, tag, together } from './data-sets.ts';
import { flushKeys } from './flush.ts';
import { FullSize, type StepName, stepNames } from './full-size.ts';
import { type Node, type Observer, type PathName, pathNames, Paths } from './paths.ts';

const dataSets: Readonly<Record<string, DataSet>> = {
  string: strings(1, 512 * mib),
  list: list(20_000_000),
  strings: strings(100, 4 * mib),
  collections: together('collections of a million elements', [collections(1_000_000), expiringNumbers(1_000_000)]),
  functions: libraries(15),
  element: list(1, 512 * mib),
  'huge-list': list(625_000, 4096),
  'huge-shard': strings(40, 128 * mib),
};

const { values } = toolOptions(import.meta.filename, {
  options: {
    data: { type: 'string', default: 'string,list,strings,collections,functions,keys' },
    paths: { type: 'string', default: pathNames.join() },
    gb: { type: 'string' },
    steps: { type: 'string', default: stepNames.join() },
    shards: { type: 'string', default: '2' },
  },
});

const observer: Observer = {
  async during(step, nodes, action) {
    const bystanders = nodes.map(({ server }) =>
      new Worker(new URL('bystander.ts', import.meta.url), { workerData: { port: server.address.port, key: `${tag}small` } }));
    await Promise.all(bystanders.map((bystander) => once(bystander, 'message')));
    const before = nodes.map((node) => megabytes(node, 'VmRSS'));
    // This has the kernel forget the peak so far.
    for (const { server } of nodes) writeFileSync(`/proc/${server.pid}/clear_refs`, '5');
    const startMs = performance.now();
    try {
      await action();
      const tookMs = performance.now() - startMs;
      const slowest = await Promise.all(bystanders.map(stop));
      print(step, tookMs, nodes.map((node, i) => `${before[i]} -> ${megabytes(node, 'VmHWM')} MB, slowest reply ${Math.round(slowest[i]!)} ms`));
    } finally {
      await Promise.all(bystanders.map((bystander) => bystander.terminate()));
    }
  },
  started: (step, node, tookMs) => print(step, tookMs, [`peak ${megabytes(node, 'VmHWM')} MB`]),
};

if (values.gb !== undefined) {
  console.log(`${values.gb} GB`);
  const run = new FullSize(Number(values.gb) * 1e9, Number(values.shards));
  for (const step of chosen(values.steps, stepNames)) await run.take(step as StepName).catch(reportFailure(step));
  await run.close();
}

for (const name of values.gb === undefined ? chosen(values.data, [...Object.keys(dataSets), 'keys']) : []) {
  if (name === 'keys') {
    console.log('20 million keys');
    await flushKeys(20_000_000, observer);
    continue;
  }
  const set = dataSets[name]!;
  console.log(set.name);
  const paths = new Paths(set, observer, Number(values.shards));
  await paths.prepare();
  for (const path of chosen(values.paths, pathNames)) {
    await paths.take(path as PathName).catch(reportFailure(path));
  }
  paths.close();
}

function reportFailure(step: string): (error: Error) => void {
  return (error) => {
    console.log(`  ${step} FAILS: ${error.message}`);
    process.exitCode = 1;
  };
}

/** Resolves with the milliseconds of the slowest reply. */
async function stop(bystander: Worker): Promise<number> {
  bystander.postMessage('stop', []);
  return (await once(bystander, 'message'))[0] as number;
}

function chosen(words: string, known: readonly string[]): string[] {
  const unknown = words.split(',').find((word) => !known.includes(word));
  if (unknown === undefined) return words.split(',');
  console.error(`${unknown} is none of ${known.join(', ')}`);
  return process.exit(2);
}

function megabytes({ server }: Node, field: string): number {
  return Math.round(Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${server.pid}/status`, 'utf8'))![1]) / 1024);
}

function print(step: string, tookMs: number, figures: readonly string[]): void {
  console.log(`  ${step.padEnd(40)}${(tookMs / 1000).toFixed(1).padStart(6)} s   ${figures.join(';  receiver ')}`);
}
