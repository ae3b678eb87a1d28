/** Runs the log thread. A pool with a single thread runs this as one long task. */
import { nameThread } from '../src/base/thread-name.ts';
import { runLogThread, type LogTask } from '../src/persistence/log-thread.ts';

export default function run(task: LogTask): Promise<void> {
  nameThread('aof');
  return runLogThread(task);
}
