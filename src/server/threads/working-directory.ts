/** The process works in `dir`. Node starts no thread while its working directory is a deleted one. */
import { realpathSync } from 'node:fs';
import { errnoOf } from '../../persistence/errno-of.ts';
import { startFailure } from './start-failures.ts';

let entered: string | undefined;

export function enterDirectory(dir: string): void {
  process.chdir(dir);
  entered = dir;
}

/** Enters the directory that has the name of `dir` now. Returns false if there is none. */
export function reenterDirectory(): boolean {
  const dir = entered;
  return dir === undefined || errnoOf(() => process.chdir(dir)) === 0;
}

/** Has to be called before a thread is started. Throws a start failure if that would fail. */
export function ensureDirectory(): void {
  if (reenterDirectory()) return;
  // A directory that was only moved still serves.
  if (errnoOf(() => void realpathSync.native('.')) !== 0) throw startFailure(`${entered} is gone`);
}
