/** INFO: what the node tells about itself (src/observe/info/ has the sections). */
import { doorRow } from './family.ts';

export const info = doorRow('info', {
  arity: -1, flags: ['loading', 'stale'], acl: ['dangerous'],
  since: '1.0.0', summary: 'Tells about the server, in sections.', syntax: 'INFO [section [section ...]]',
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  execute(call) {
    const wanted = Array.from({ length: call.argc - 1 }, (_, i) => call.latin1(i + 1));
    const { observer, clock, replication, door, keySurveys } = call.server;
    const { db } = call.session.modes;
    const answer = (text: string): void => call.reply.verbatim('txt', text);
    if (call.mayTakeTime && !door.loading && wanted.some((word) => word.toLowerCase() === 'keysizes')) {
      return keySurveys.countSizes(() => !call.session.connection.isClosed).then(() => observer.infoInSlices(wanted, clock, db)).then(answer);
    }
    // Under synchronous replication the replies to all writes wait for this thread.
    return replication.sync.isOn && call.mayTakeTime ? observer.infoInSlices(wanted, clock, db).then(answer) : answer(observer.info(wanted, clock.now(), db));
  },
});
