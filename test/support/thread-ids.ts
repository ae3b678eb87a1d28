/** Finds the threads of a server's process, on Linux. */
import { readdirSync, readFileSync } from 'node:fs';

/** Returns the id of the oldest thread of each name. */
export function threadsOf({ pid }: { readonly pid: number | undefined }): Map<string, string> {
  const threads = new Map<string, string>();
  for (const id of readdirSync(`/proc/${pid}/task`).toReversed()) {
    try {
      threads.set(readFileSync(`/proc/${pid}/task/${id}/comm`, 'latin1').trim(), id);
    } catch {
      // The thread has just ended.
    }
  }
  return threads;
}
