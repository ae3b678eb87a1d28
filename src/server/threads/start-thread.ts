/** A door or a worker is a Piscina pool of one thread, whose loop is that pool's one long task. The thread loads its program as soon as it is there. */
import { Piscina } from 'piscina';
import { countHeapsOf } from '../../base/helper-heaps.ts';
import { threadEntry } from '../../base/thread-entry.ts';
import { threadLimits } from '../../base/thread-limits.ts';
import { ensureDirectory } from './working-directory.ts';

const snapshotThreads = new Set<Piscina>();

/** Whether a thread for snapshots, rewrites or loads has been started and not ended. */
export function hasSnapshotThread(): boolean {
  for (const pool of snapshotThreads) if (pool.threads.length === 0) snapshotThreads.delete(pool);
  return snapshotThreads.size > 0;
}

/** If the system refuses the thread, either this throws or the first task is rejected (start-failures.ts). */
export function startThread(kind: 'shard' | 'door' | 'search' | 'snapshot' | 'log'): Piscina {
  ensureDirectory();
  const thread = new Piscina({
    filename: threadEntry(kind), minThreads: 1, maxThreads: 1, atomics: 'disabled', name: 'default',
    resourceLimits: threadLimits(kind),
    // Files of cold values are opened by one thread and closed by another.
    trackUnmanagedFds: kind === 'snapshot' || kind === 'log',
    // Its histograms take 720 KB.
    recordTiming: false,
  });
  if (kind !== 'shard' && kind !== 'door') countHeapsOf(thread);
  if (kind === 'snapshot') snapshotThreads.add(thread);
  // A pool replaces a thread that has failed, and the next one may fail without a task.
  return thread.on('error', () => undefined);
}

/**
 * Resolves once a new thread has run its `prepare`, and rejects if it cannot start. A task must not be queued before
 * that: a pool whose threads fail to start would keep it for ever, and the ports that it has.
 */
export async function startPrepared(kind: 'shard' | 'log', rehearses = false): Promise<Piscina> {
  const thread = startThread(kind);
  try {
    await thread.run(rehearses, { name: 'prepare' });
    return thread;
  } catch (error) {
    await thread.destroy().catch(() => undefined);
    throw error;
  }
}
