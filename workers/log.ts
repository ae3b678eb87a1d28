/** Runs the log thread. A pool with a single thread runs this as one long task. */
import { nameThread } from '../src/base/thread-name.ts';
import { runLogThread, type LogTask } from '../src/persistence/log-thread.ts';

/** Does nothing, so that its answer comes once the thread has started. */
export function prepare(): void {}

export default function run(task: LogTask): Promise<void> {
  nameThread('aof');
  return runLogThread(task);
}
