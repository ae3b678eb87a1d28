/** Reads from Linux's scheduler how long the threads of this process have run, and how long they have been ready and waited for a core. */
import { readdirSync, readFileSync } from 'node:fs';
import type { NodeActivity } from '../../health/activity.ts';

/** Returns undefined on other systems, and if a thread ends meanwhile. */
export function readCpuWaits(): NodeActivity['cpu'] {
  try {
    const threads = readdirSync('/proc/self/task').map((id) =>
      readFileSync(`/proc/self/task/${id}/schedstat`, 'utf8').split(' '),
    );
    const sumMs = (column: number): number => threads.reduce((sum, nanoseconds) => sum + Number(nanoseconds[column]) / 1e6, 0);
    return { ranMs: sumMs(0), waitedMs: sumMs(1) };
  } catch {
    return undefined;
  }
}
