/**
 * Work on files that has to wait for syncs between its steps. A job is a generator that yields what it waits for, and a failed sync is thrown
 * at that place. So one thread can run the jobs of all shards with their syncs side by side, and the same code runs where nothing can be awaited.
 */
import { fdatasync } from 'node:fs';
import { syncDirectoryInBackground } from '../base/durable-file.ts';
import { fileSystem } from '../base/lazy-modules.ts';
import type { Files, OpenMode } from './files.ts';

export type FileJob<Result = void> = Generator<Wait, Result, unknown>;

/** With `pause` a long job lets its thread do something else. */
type Wait = Change | { readonly jobs: readonly FileJob<unknown>[] } | 'pause';

/** A change of the disk, in the forms for `runBlocking` and for `runJob`. */
interface Change {
  blocking(files: Files): void;
  inBackground(): Promise<unknown>;
}

/** Runs jobs that do not depend on each other. A failure is thrown once none of them is under way. */
export function* sideBySide<Result>(jobs: readonly FileJob<Result>[]): FileJob<Result[]> {
  return (yield { jobs }) as Result[];
}

/** Opens a file for the time of `use`, and syncs it afterwards. */
export function* withSyncedFile(files: Files, path: string, mode: OpenMode, use?: (file: number) => void): FileJob {
  const file = files.open(path, mode);
  try {
    use?.(file);
    yield* syncingFile(file);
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
  yield {
    blocking: (files) => files.sync(file),
    inBackground: () => new Promise<void>((resolve, reject) => {
      fdatasync(file, (error) => (error === null ? resolve() : reject(error)));
    }),
  };
}

export function* syncingDirectory(path: string): FileJob {
  yield { blocking: (files) => files.syncDirectory(path), inBackground: () => syncDirectoryInBackground(path) };
}

export function* renaming(from: string, to: string): FileJob {
  yield { blocking: (files) => files.rename(from, to), inBackground: () => fileSystem().rename(from, to) };
}

/** Removes a file, or a directory with its content. Does nothing if there is none. */
export function* removing(path: string): FileJob {
  const inBackground = (): Promise<void> => fileSystem().rm(path, { recursive: true, force: true });
  yield { blocking: (files) => files.remove(path), inBackground };
}

/** Does nothing if the directory exists. Its parent has to. */
export function* makingDirectory(path: string): FileJob {
  const inBackground = (): Promise<void> => fileSystem().mkdir(path).catch(async (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST' || !(await fileSystem().stat(path)).isDirectory()) throw error;
  });
  yield { blocking: (files) => files.makeDirectory(path), inBackground };
}

/** Runs a job on the real disk, with its syncs in Node's pool. */
export async function runJob<Result>(job: FileJob<Result>): Promise<Result> {
  let step = job.next();
  while (step.done !== true) step = await perform(step.value).then((value) => job.next(value), (error: unknown) => job.throw(error));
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

async function perform(wait: Wait): Promise<unknown> {
  if (wait === 'pause') return await new Promise((resolve) => { setImmediate(resolve); });
  if ('inBackground' in wait) return await wait.inBackground();
  const running = wait.jobs.map(runJob);
  await Promise.allSettled(running);
  return await Promise.all(running);
}

function block(files: Files, wait: Wait): unknown {
  if (wait === 'pause') return undefined;
  return 'blocking' in wait ? wait.blocking(files) : wait.jobs.map((job) => runBlocking(files, job));
}
