/** TIME: seconds since 1970, and the microseconds of the current one. */
import { anyDoorRow } from './family.ts';

const usPerSecond = 1_000_000;

export const time = anyDoorRow('time', {
  arity: 1, flags: ['loading', 'stale', 'fast'],
  since: '2.6.0', summary: 'Tells the time.', syntax: 'TIME',
  tips: ['nondeterministic_output'],
  execute({ server, reply }) {
    const us = Math.floor(server.clock.now() * 1000);
    reply.array(2);
    reply.bulkString(String(Math.floor(us / usPerSecond)));
    reply.bulkString(String(us % usPerSecond));
  },
  executeInScript({ reply, countedFromMs }) {
    reply.array(2);
    reply.bulkInteger(Math.floor(countedFromMs / 1000));
    reply.bulkInteger((countedFromMs % 1000) * 1000);
  },
});
