/** ACTIVITY: the load, slow commands, hot keys and clients of a server or its whole group. health/activity.ts describes the reply. */
import { hasOtherMembers } from '../call/other-members.ts';
import { doorRow } from './family.ts';

export const activity = doorRow('activity', {
  arity: 1, flags: ['admin', 'noscript', 'loading', 'stale', 'allow_busy', 'no_multi', 'skip_slowlog'],
  since: '8.0.0', summary: 'Tells the load, slow commands, hot keys and clients of a server or its whole group, as JSON.', syntax: 'ACTIVITY',
  complexity: 'O(N log N) where N is the number of clients', tips: ['nondeterministic_output'],
  async execute(call) {
    const { user, login } = call.session.who;
    return call.reply.bulkString(await call.server.activity.report(user, hasOtherMembers(call), login));
  },
});
