/** The archive as the main thread uses it: each call is carried out by a thread of its own (workers/archive.ts). Bodies in shared memory are not copied. */
import { Piscina } from 'piscina';
import type { ArchiveAccess, Vault } from '../../archive/vault.ts';
import { countHeapsOf } from '../../base/helper-heaps.ts';
import { threadEntry } from '../../base/thread-entry.ts';
import { threadLimits } from '../../base/thread-limits.ts';
import { reenterDirectory } from '../threads/working-directory.ts';

const callsAtOnceMax = 16;

export function vaultInThread(access: ArchiveAccess): Vault {
  reenterDirectory();
  const pool = new Piscina({
    filename: threadEntry('archive'), minThreads: 1, maxThreads: 1, concurrentTasksPerWorker: callsAtOnceMax, atomics: 'disabled', resourceLimits: threadLimits('snapshot'),
  });
  countHeapsOf(pool);
  // The calls of a thread that fails are rejected, and the pool starts another.
  pool.on('error', () => undefined);
  const call = (method: keyof Vault) => (...words: readonly unknown[]) => pool.run({ access, method, words });
  return { put: call('put'), putIfNew: call('putIfNew'), get: call('get'), list: call('list'), remove: call('remove') };
}
