/** Runs a front door. A pool with a single thread runs this as one long task. */
import { nameThread } from '../src/base/thread-name.ts';
import { type DoorTask, DoorThread } from '../src/server/doors/door-thread.ts';

export default function run(task: DoorTask): Promise<void> {
  nameThread(`door-${task.door}`);
  return new DoorThread(task).run();
}
