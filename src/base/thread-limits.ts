/** The `resourceLimits` of every worker thread. */
import type { ResourceLimits } from 'node:worker_threads';
import { hostLimits } from './host-limits.ts';

/** V8 reserves 512 MB of address space for the compiled code of each thread, and uses a few. Under `ulimit -v` the data needs that room. */
export function threadLimits(): ResourceLimits {
  return hostLimits().addressSpaceBytes === Infinity ? {} : { codeRangeSizeMb: 64 };
}
