/**
 * Ends the process without waiting for its threads. `process.exit` joins them all, and so never returns while one hangs
 * in a system call. Replacing the program ends them where they are.
 */
import { accessSync, constants } from 'node:fs';

export function exitNow(code: number, shell = '/bin/sh'): never {
  try {
    // Before Node 26, an execve that fails aborts the process.
    accessSync(shell, constants.X_OK);
    // One handler writes the last lines of the log.
    process.emit('exit', code);
    process.execve?.(shell, ['sh', '-c', `exit ${code}`], {});
  } catch {
    // There is no shell.
  }
  process.exit(code);
}
