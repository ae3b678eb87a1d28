/** The process works in `dir`. Node starts no thread while its working directory is a deleted one. */
import { realpathSync } from 'node:fs';
import { errnoOf } from '../../persistence/errno-of.ts';
import { startFailure } from './start-failures.ts';

let entered: string | undefined;

export function enterDirectory(dir: string): void {
  process.chdir(dir);
  entered = dir;
}

/** Enters the directory that has the name of `dir` now, if there is one. */
export function reenterDirectory(): void {
  const dir = entered;
  if (dir !== undefined) errnoOf(() => process.chdir(dir));
}

/** Has to be called before a thread is started. Throws a start failure if that would fail. */
export function ensureDirectory(): void {
  if (entered === undefined) return;
  reenterDirectory();
  if (errnoOf(() => void realpathSync.native('.')) !== 0) throw startFailure(`${entered} is gone`);
}
