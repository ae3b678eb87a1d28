/** `tessera rewind`: takes the append-only files of a stopped server back to an earlier time. */
import { join } from 'node:path';
import { FileLock } from '../base/file-lock.ts';
import { runJob } from '../persistence/file-job.ts';
import { diskFiles } from '../persistence/files.ts';
import { readLayout } from '../persistence/layout.ts';
import { PersistenceError } from '../persistence/persistence-error.ts';
import { rewindLogs } from '../persistence/rewind.ts';
import { plural } from './amounts.ts';
import { CommandError } from './usage.ts';

/** Resolves with the report. */
export async function runRewind(directory: string, second: number): Promise<string> {
  return await rewind(directory, second).catch((error: unknown) => {
    throw error instanceof PersistenceError ? new CommandError(error.message) : error;
  });
}

async function rewind(directory: string, second: number): Promise<string> {
  const root = [directory, join(directory, 'appendonlydir')].find((path) => readLayout(diskFiles, path) !== undefined);
  if (root === undefined) throw new CommandError(`there is no tessera.layout in ${directory} or its appendonlydir`);
  const lock = FileLock.take(join(root, 'tessera.lock'));
  if (lock === undefined) throw new CommandError(`${root} is in use: stop its server first`);
  const writeCount = await runJob(rewindLogs(diskFiles, root, second)).finally(() => lock.release());
  const time = new Date(second * 1000).toISOString();
  return `All shards are back at ${time}. Moved ${plural(writeCount, 'write')} to ${root}/dropped.`;
}
