/**
 * Shards write the files of a new generation without syncs, which a worker would do in a row for all its shards, under their locks.
 * They are synced side by side afterwards, before the generation comes into force.
 */
import { readableError } from './file-error.ts';
import { type FileJob, runJob, sideBySide, syncingDirectory, withSyncedFile } from './file-job.ts';
import { diskFiles, type Files } from './files.ts';
import { generationDirectory, shardDirectory } from './layout.ts';

export const unsyncedFiles: Files = { ...diskFiles, sync: () => undefined, syncDirectory: () => undefined };

/** Rejects with PersistenceError, once all syncs have ended. */
export async function syncGeneration(root: string, generation: number, shardCount: number): Promise<void> {
  const syncs = Array.from({ length: shardCount }, (_, shard) => syncWithFiles(shardDirectory(root, generation, shard)));
  syncs.push(syncingDirectory(generationDirectory(root, generation)));
  await runJob(sideBySide(syncs)).catch((error: unknown) => { throw readableError(error); });
}

function* syncWithFiles(directory: string): FileJob {
  for (const name of diskFiles.list(directory) ?? []) yield* withSyncedFile(diskFiles, `${directory}/${name}`, 'write');
  yield* syncingDirectory(directory);
}
