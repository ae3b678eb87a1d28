/** PSYNC and SYNC: a client becomes a replica. */
import { wordBytes } from '../../protocol/ascii.ts';
import type { DoorCall } from '../call/door-call.ts';
import * as errors from '../../protocol/errors.ts';
import type { FlagName } from '../table/command.ts';
import { doorRow } from './family.ts';

const failover = wordBytes('failover');
const flags: readonly FlagName[] = ['admin', 'noscript', 'no_async_loading', 'no_multi'];

export const psync = doorRow('psync', {
  arity: -3, flags,
  since: '2.8.0', summary: 'Sends a replica what it lacks of the data.', syntax: 'PSYNC replicationid offset', complexity: '',
  execute(call) {
    const next = call.int(2);
    if (Number.isNaN(next)) return call.fail(errors.notInteger);
    const id = call.latin1(1);
    return call.argc > 3 && call.is(3, failover) ? takePlace(call, id, next) : serve(call, id, next);
  },
});

export const sync = doorRow('sync', {
  arity: 1, flags,
  since: '1.0.0', summary: 'Sends a replica the data.', syntax: 'SYNC', complexity: '',
  execute: (call) => serve(call, undefined, 0),
});

/** Takes the place of the client, which is this node's primary and becomes its replica. */
async function takePlace(call: DoorCall, id: string, next: number): Promise<void> {
  const refusal = await call.server.replication.takePlace(id);
  if (refusal === undefined) serve(call, id, next);
  else call.fail(refusal);
}

/** Makes the client a replica. What it gets follows by itself, behind this command's empty reply. */
function serve(call: DoorCall, id: string | undefined, next: number): void {
  const refusal = call.server.replication.serve(call.session, id, next, call.server.access.mayListUsers(call.session.who.user));
  if (refusal !== undefined) call.fail(refusal);
}
