/** Runs a front door. A pool with a single thread runs this as one long task. */
import { nameThread } from '../src/base/thread-name.ts';
import { type DoorThreadTask, runDoor } from '../src/server/doors/run-door.ts';

export default function run(task: DoorThreadTask): Promise<void> {
  nameThread(`door-${task.door}`);
  return runDoor(task);
}
