/** A signal is no proof that a process runs: in a container whose process 1 collects no children, one that has ended takes signals for ever. */
import { existsSync, readFileSync } from 'node:fs';

/** Whether the process is running. One that has ended and waits for its parent to notice is not. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
  const path = `/proc/${pid}/stat`;
  try {
    return !existsSync(path) || !/\) Z/.test(readFileSync(path, 'utf8'));
  } catch {
    return false;
  }
}
