/** INFO: what the node tells about itself (src/observe/info/ has the sections). */
import { presentsAsPrimary } from '../call/presented-role.ts';
import { doorRow } from './family.ts';

/** Whoever names one of these monitors the member itself, as probes, exporters and the CLI do, and is told its own role. */
const monitoringSections = /^(?:all|everything|group)$/i;
const setsOfSections = /^(?:default|all|everything)$/i;

export const info = doorRow('info', {
  arity: -1, flags: ['loading', 'stale'], acl: ['dangerous'],
  since: '1.0.0', summary: 'Tells about the server, in sections.', syntax: 'INFO [section [section ...]]',
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  execute(call) {
    const wanted = Array.from({ length: call.argc - 1 }, (_, i) => call.latin1(i + 1));
    const { observer, clock, replication, door, keySurveys } = call.server;
    const viewer = { db: call.session.modes.db, seesPrimary: presentsAsPrimary(call) && !wanted.some((word) => monitoringSections.test(word)) };
    const answer = (text: string): void => call.reply.verbatim('txt', text);
    if (call.mayTakeTime && !door.loading && wanted.some((word) => word.toLowerCase() === 'keysizes')) {
      return keySurveys.countSizes(() => !call.session.connection.isClosed).then(() => observer.infoInSlices(wanted, clock, viewer)).then(answer);
    }
    // Under synchronous replication the replies to all writes wait for this thread.
    const isSliced = replication.sync.isOn && call.mayTakeTime && observer.takesLong(wanted);
    if (isSliced) return observer.infoInSlices(wanted, clock, viewer).then(answer);
    const namesSection = !wanted.every((word) => setsOfSections.test(word));
    if (namesSection || !call.mayTakeTime) return answer(observer.info(wanted, clock.now(), viewer));
    return call.reply.verbatim('txt', observer.plainInfo(wanted, clock.now(), viewer));
  },
});
