/** DEBUG THREADS: starts or ends doors and workers, and moves clients between the doors, for tests. */
import * as errors from '../../../protocol/errors.ts';
import type { DoorCall } from '../../call/door-call.ts';
import { doorPart } from './debug-row.ts';

export const threads = doorPart('threads', [4, 4], async (call: DoorCall) => {
  const [doorCount, workerCount] = [call.int(2), call.int(3)];
  if (!(doorCount >= 1 && workerCount >= 1)) return call.fail(errors.notInteger);
  return call.reply.integer(await call.server.threads.force(Math.min(doorCount, call.server.doors.count - 1), workerCount));
});
