/**
 * The shards' threads: a Piscina pool of one thread for each, whose loop is to be that pool's one long task. A thread
 * loads its program as soon as it is there, so a node that starts them first gets its own ready meanwhile.
 */
import { Piscina } from 'piscina';
import { threadEntry } from '../../base/thread-entry.ts';
import { threadLimits } from '../../base/thread-limits.ts';

export type ShardThreads = readonly Piscina[];

export function startShardThreads(count: number): ShardThreads {
  return Array.from({ length: count }, () => startThread('shard'));
}

export function startThread(kind: 'shard' | 'door'): Piscina {
  return new Piscina({
    filename: threadEntry(kind), minThreads: 1, maxThreads: 1, atomics: 'disabled', name: 'default', resourceLimits: threadLimits(kind),
    // Files of cold values are opened by one thread and closed by another.
    trackUnmanagedFds: false,
  });
}
