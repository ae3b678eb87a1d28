/** FAILOVER: the server changes places with one of its replicas. */
import { wordBytes } from '../../protocol/ascii.ts';
import * as common from '../../protocol/errors.ts';
import { failoverInGroup } from '../../protocol/group-errors.ts';
import * as errors from '../../protocol/replication-errors.ts';
import type { DoorCall } from '../call/door-call.ts';
import { CommandOptions } from '../call/options.ts';
import type { FailoverRequest } from '../call/replication.ts';
import { doorRow } from './family.ts';

const abort = wordBytes('abort');
const portMax = 65_535;

/** What a call asks for. Each option may be given once. */
type Asked = { -readonly [Key in keyof FailoverRequest]: FailoverRequest[Key] };

const options = new CommandOptions<Asked, DoorCall>({ repeatable: false })
  .on('timeout', 1, (asked, call, i) => {
    asked.timeoutMs = call.int(i);
    if (Number.isNaN(asked.timeoutMs)) call.fail(common.notInteger);
    else if (asked.timeoutMs <= 0) call.fail(errors.failoverTimeout);
  })
  .on('to', 2, (asked, call, i) => {
    const [host, port] = [call.text(i), call.int(i + 1)];
    if (!(port >= 0 && port <= portMax)) call.fail(common.notInteger);
    asked.target = { host, port };
  })
  .on('force', 0, (asked) => { asked.isForced = true; });

export const failover = doorRow('failover', {
  arity: -1, flags: ['admin', 'noscript', 'stale'],
  since: '6.2.0', summary: 'Has the server change places with one of its replicas.',
  syntax: 'FAILOVER [TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]',
  execute(call) {
    const { replication, config } = call.server;
    if (config.values['cluster-enabled']) return call.fail(errors.failoverInCluster);
    if (call.server.group !== undefined) return call.fail(failoverInGroup);
    if (call.argc === 2 && call.is(1, abort)) return replication.abortFailover() ? call.reply.ok() : call.fail(errors.noFailover);
    const request: Asked = { target: undefined, isForced: false, timeoutMs: 0 };
    if (!options.read(call, 1, request)) return undefined;
    const refusal = replication.isReplica ? errors.failoverOfReplica : replication.failOver(request);
    if (refusal !== undefined) return call.fail(refusal);
    return call.reply.ok();
  },
});
