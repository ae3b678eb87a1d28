/** The `resourceLimits` of every worker thread. */
import type { ResourceLimits } from 'node:worker_threads';
import { hostLimits } from './host-limits.ts';
import { v8 } from './lazy-modules.ts';

/**
 * The largest semi-space of each kind of thread. V8 keeps young objects in two of them, and sooner or later enlarges them to the limit in every
 * thread that is in use. A script that builds 10,000 tables takes four times as long with 4 MB as with 16, and such scripts run in shards'
 * workers. Doors make few objects, and snapshots hardly any. The main thread's size is in src/node-options.txt.
 */
const semiSpaceMb = { shard: 16, search: 16, door: 1, snapshot: 1, log: 1 } as const;
/** V8 counts the young generation as this many semi-spaces. */
const semiSpaceCount = 3;
/** From a limit of 2 GB on, V8 maps its builtins again beside a thread's code, to call them faster. That takes 2 MB. */
const smallHeapMb = 2000;
/** A semi-space takes at most this share of the limit of the process. */
const semiSpaceShare = 1 / 128;

let semiSpaceMbMax = Infinity;

/** Has further threads keep their young objects in memory that suits the limit of the process. */
export function fitThreadsToLimit(limitBytes: number): void {
  semiSpaceMbMax = 2 ** Math.floor(Math.log2(Math.max(1, (limitBytes * semiSpaceShare) / 2 ** 20)));
}

export function threadLimits(kind: keyof typeof semiSpaceMb = 'shard'): ResourceLimits {
  // The flag would override the limit of every new thread. Threads that run already keep their sizes.
  v8().setFlagsFromString('--max-semi-space-size=0');
  const limits = {
    maxYoungGenerationSizeMb: Math.min(semiSpaceMb[kind], semiSpaceMbMax) * semiSpaceCount,
    ...(kind !== 'shard' && kind !== 'door' && { maxOldGenerationSizeMb: smallHeapMb }),
  };
  // V8 reserves 512 MB of address space for the compiled code of each thread, and uses a few. Under `ulimit -v` the data needs that room.
  return hostLimits().addressSpaceBytes === Infinity ? limits : { ...limits, codeRangeSizeMb: 64 };
}
