/**
 * Shards write the files of a new generation without syncs, which a worker would do in a row for all its shards, under their locks.
 * They are synced side by side afterwards, before the generation comes into force.
 */
import { fileSystem } from '../base/lazy-modules.ts';
import { syncDirectoryInBackground } from '../base/sync-directory.ts';
import { readableError } from './file-error.ts';
import { diskFiles, type Files } from './files.ts';
import { generationDirectory, shardDirectory } from './layout.ts';

export const unsyncedFiles: Files = { ...diskFiles, sync: () => undefined, syncDirectory: () => undefined };

/** Rejects with PersistenceError, once all syncs have ended. */
export async function syncGeneration(root: string, generation: number, shardCount: number): Promise<void> {
  const syncs = Array.from({ length: shardCount }, (_, shard) => syncWithFiles(shardDirectory(root, generation, shard)));
  syncs.push(syncDirectoryInBackground(generationDirectory(root, generation)));
  await Promise.allSettled(syncs);
  await Promise.all(syncs).catch((error: unknown) => { throw readableError(error); });
}

async function syncWithFiles(directory: string): Promise<void> {
  for (const name of await fileSystem().readdir(directory)) {
    const file = await fileSystem().open(`${directory}/${name}`, 'r+');
    await file.datasync().finally(() => file.close());
  }
  await syncDirectoryInBackground(directory);
}
