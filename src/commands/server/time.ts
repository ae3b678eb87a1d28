/** TIME: seconds since 1970, and the microseconds of the current one. */
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import { anyDoorRow } from './family.ts';

const usPerSecond = 1_000_000;

export const time = anyDoorRow('time', {
  arity: 1, flags: ['loading', 'stale', 'fast'], changesNothing: true,
  since: '2.6.0', summary: 'Tells the time.', syntax: 'TIME',
  tips: ['nondeterministic_output'],
  execute: ({ server, reply }) => writeTime(reply, server.clock.now()),
  // The time advances within a script, although keys expire by the time of its start.
  executeInScript: ({ reply }, _, clock) => writeTime(reply, clock.now()),
});

function writeTime(reply: ReplyWriter, nowMs: number): void {
  const us = Math.floor(nowMs * 1000);
  const seconds = Math.floor(us / usPerSecond);
  reply.array(2);
  reply.bulkInteger(seconds);
  reply.bulkInteger(us - seconds * usPerSecond);
}
