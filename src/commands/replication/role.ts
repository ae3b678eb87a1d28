/** ROLE: whether the server leads or follows, and how far. */
import type { DoorCall } from '../call/door-call.ts';
import { presentsAsPrimary } from '../call/presented-role.ts';
import { doorRow } from './family.ts';

export const role = doorRow('role', {
  arity: 1, flags: ['noscript', 'loading', 'stale', 'fast'], acl: ['admin', 'dangerous'],
  since: '2.8.12', summary: 'Tells whether the server is a primary or a replica.', syntax: 'ROLE',
  execute(call: DoorCall) {
    const { server, reply } = call;
    const { history: { offset }, following: link, replicas } = server.replication.figures();
    const following = link ?? server.observer.primaryLink(server.clock.now());
    if (following === undefined || presentsAsPrimary(call)) {
      const online = replicas.filter(({ state }) => state === 'online');
      reply.array(3);
      reply.bulkString('master');
      reply.integer(offset);
      reply.array(online.length);
      for (const replica of online) {
        reply.array(3);
        for (const part of [replica.ip, `${replica.port}`, `${replica.offset}`]) reply.bulkString(part);
      }
      return;
    }
    const { primary, state } = following;
    reply.array(5);
    reply.bulkString('slave');
    reply.bulkString(primary.host);
    reply.integer(primary.port);
    reply.bulkString(state);
    reply.integer(state === 'connected' ? offset : -1);
  },
});
