/** Runs the log thread. A pool with a single thread runs this as one long task. */
import { runLogThread, type LogTask } from '../src/persistence/log-thread.ts';

export default function run(task: LogTask): Promise<void> {
  return runLogThread(task);
}
