/**
 * Work on files that has to wait for syncs between its steps. A job is a generator that yields what it waits for, and a failed sync is thrown
 * at that place. So one thread can run the jobs of all shards with their syncs side by side, and the same code runs where nothing can be awaited.
 */
import { fdatasync } from 'node:fs';
import { syncDirectoryInBackground } from '../base/sync-directory.ts';
import type { Files, OpenMode } from './files.ts';

export type FileJob<Result = void> = Generator<Wait, Result, unknown>;

/** With `pause` a long job lets its thread do something else. */
type Wait = { readonly syncFile: number } | { readonly syncDirectory: string } | { readonly jobs: readonly FileJob<unknown>[] } | 'pause';

/** Runs jobs that do not depend on each other. A failure is thrown once none of them is under way. */
export function* sideBySide<Result>(jobs: readonly FileJob<Result>[]): FileJob<Result[]> {
  return (yield { jobs }) as Result[];
}

/** Opens a file for the time of `use`, and syncs it afterwards. */
export function* withSyncedFile(files: Files, path: string, mode: OpenMode, use?: (file: number) => void): FileJob {
  const file = files.open(path, mode);
  try {
    use?.(file);
    yield { syncFile: file };
  } finally {
    files.close(file);
  }
}

/** Returns false if the job has failed with an error of the file system that `isExpected`. */
export function* succeeds(job: FileJob, isExpected: (error: unknown) => boolean = () => true): FileJob<boolean> {
  try {
    yield* job;
    return true;
  } catch (error) {
    if (typeof (error as NodeJS.ErrnoException).errno !== 'number' || !isExpected(error)) throw error;
    return false;
  }
}

export function* syncingFile(file: number): FileJob {
  yield { syncFile: file };
}

export function* syncingDirectory(path: string): FileJob {
  yield { syncDirectory: path };
}

/** Runs a job on the real disk, with its syncs in Node's pool. */
export async function runJob<Result>(job: FileJob<Result>): Promise<Result> {
  let step = job.next();
  while (step.done !== true) step = await inBackground(step.value).then((value) => job.next(value), (error: unknown) => job.throw(error));
  return step.value;
}

/** Runs a job with one sync after the other, for which the thread waits. */
export function runBlocking<Result>(files: Files, job: FileJob<Result>): Result {
  let step = job.next();
  while (step.done !== true) {
    let value: unknown;
    try {
      value = block(files, step.value);
    } catch (error) {
      step = job.throw(error);
      continue;
    }
    step = job.next(value);
  }
  return step.value;
}

async function inBackground(wait: Wait): Promise<unknown> {
  if (wait === 'pause') return await new Promise((resolve) => { setImmediate(resolve); });
  if ('syncDirectory' in wait) return await syncDirectoryInBackground(wait.syncDirectory);
  if ('syncFile' in wait) {
    return await new Promise<void>((resolve, reject) => { fdatasync(wait.syncFile, (error) => (error === null ? resolve() : reject(error))); });
  }
  const running = wait.jobs.map(runJob);
  await Promise.allSettled(running);
  return await Promise.all(running);
}

function block(files: Files, wait: Wait): unknown {
  if (wait === 'pause') return undefined;
  if ('syncDirectory' in wait) return files.syncDirectory(wait.syncDirectory);
  return 'syncFile' in wait ? files.sync(wait.syncFile) : wait.jobs.map((job) => runBlocking(files, job));
}
