/** MONITOR: shows the client what all others have executed. */
import { anyDoorRow } from './family.ts';

export const monitor = anyDoorRow('monitor', {
  arity: 1, flags: ['admin', 'noscript', 'loading', 'stale'],
  since: '1.0.0', summary: 'Shows all commands that are executed.', syntax: 'MONITOR', complexity: '', listening: 'begins',
  execute({ session, server, reply }) {
    server.door.monitors.add(session);
    reply.ok();
  },
});
