/** A door or a worker is a Piscina pool of one thread, whose loop is that pool's one long task. The thread loads its program as soon as it is there. */
import { Piscina } from 'piscina';
import { threadEntry } from '../../base/thread-entry.ts';
import { threadLimits } from '../../base/thread-limits.ts';

export function startThread(kind: 'shard' | 'door'): Piscina {
  return new Piscina({
    filename: threadEntry(kind), minThreads: 1, maxThreads: 1, atomics: 'disabled', name: 'default', resourceLimits: threadLimits(kind),
    // Files of cold values are opened by one thread and closed by another.
    trackUnmanagedFds: false,
    // Its histograms take 720 KB.
    recordTiming: false,
  });
}
