/** A node has one time: locks that are taken after a step of the host's clock expire by the new time. */
import { timeOfDayMs } from '../platform/clock.ts';
import { fail } from '../violation.ts';
import type { Node } from './node.ts';
import type { Task, World } from './world.ts';

/** Other checks count on clocks that are off by this at most. */
export const clockOffsetMsMax = 400;
/** The time in which a node has to notice a step, and the error that an expiry time may have. */
const [noticeMs, toleranceMs] = [30, 200];
const lockMs = 1e9;

export function* stepClock(world: World, node: Node, prefix: string): Task {
  const { machine } = node;
  machine.clockOffsetMs = machine.clockOffsetMs > 0 ? -clockOffsetMsMax : clockOffsetMsMax;
  world.record('clock that jumps', node.name);
  world.used.add('clock-steps');
  yield* world.sleep(noticeMs);
  // Several keys and connections reach several threads.
  yield* world.all([0, 1, 2, 3].map((i) => takeLock(world, node, `${prefix}lock${i}`)));
}

function* takeLock(world: World, node: Node, key: string): Task {
  const sentMs = timeOfDayMs(node.machine);
  const expiryMs = yield* node.ask(['SET', key, 'holder', 'PX', lockMs], ['PEXPIRETIME', key]);
  // At the memory limit the key may be refused or evicted.
  if (typeof expiryMs !== 'number' || expiryMs === -2 || world.isDisturbed) return;
  const takenMs = expiryMs - lockMs;
  if (takenMs < sentMs - toleranceMs || takenMs > timeOfDayMs(node.machine) + toleranceMs) {
    fail('one time', `the expiry of ${key} at ${node.name} is ${takenMs - sentMs} ms off the host's clock`);
  }
}
