/** A door or a worker is a Piscina pool of one thread, whose loop is that pool's one long task. The thread loads its program as soon as it is there. */
import { Piscina } from 'piscina';
import { threadEntry } from '../../base/thread-entry.ts';
import { threadLimits } from '../../base/thread-limits.ts';
import { ensureDirectory } from './working-directory.ts';

/** If the system refuses the thread, either this throws or the first task is rejected (start-failures.ts). */
export function startThread(kind: 'shard' | 'door' | 'search' | 'snapshot'): Piscina {
  ensureDirectory();
  const thread = new Piscina({
    filename: threadEntry(kind), minThreads: 1, maxThreads: 1, atomics: 'disabled', name: 'default',
    resourceLimits: threadLimits(kind === 'search' ? undefined : kind),
    // Files of cold values are opened by one thread and closed by another.
    trackUnmanagedFds: kind === 'snapshot',
    // Its histograms take 720 KB.
    recordTiming: false,
  });
  // A pool replaces a thread that has failed, and the next one may fail without a task.
  return thread.on('error', () => undefined);
}

/** Starts a worker's thread. One that `rehearses` loads Lua before it takes any shard. */
export function startWorker(rehearses: boolean): Piscina {
  const thread = startThread('shard');
  // What keeps the thread from starting also fails its real task.
  if (rehearses) thread.run(undefined, { name: 'prepareScripts' }).catch(() => undefined);
  return thread;
}
