/** Names threads as `top -H`, `ps -L` and profilers show them. */
import { writeFileSync } from 'node:fs';

/** Names the calling thread, on Linux. The system keeps 15 bytes. */
export function nameThread(name: string): void {
  if (process.platform !== 'linux') return;
  try {
    writeFileSync('/proc/thread-self/comm', name, { flag: 'r+' });
  } catch {
    // Where /proc is absent or read-only, the thread keeps the name that Node has given it.
  }
}
