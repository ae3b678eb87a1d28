/**
 * Ends the process without waiting for its threads. `process.exit` joins them all, and so never returns while one hangs
 * in a system call. Replacing the program ends them where they are.
 */
export function exitNow(code: number): never {
  try {
    process.execve?.('/bin/sh', ['sh', '-c', `exit ${code}`], {});
  } catch {
    // There is no shell.
  }
  process.exit(code);
}
