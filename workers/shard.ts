/** Runs a worker. A pool with a single thread runs this as one long task. */
import { nameThread } from '../src/base/thread-name.ts';
import { prepareScripts } from '../src/shard/shard-scripts.ts';
import { ShardThread, type ShardTask } from '../src/shard/shard-thread.ts';

/** A worker that `rehearses` loads Lua before it takes any shard. */
export function prepare(rehearses: boolean): void {
  if (rehearses) prepareScripts();
}

export default function run(task: ShardTask): Promise<void> {
  nameThread(`shard-${task.index}`);
  return new ShardThread(task).run();
}
