/** SELECT, RESET and QUIT: the state of one connection. */
import { parseInteger } from '../../protocol/ascii.ts';
import * as clusterErrors from '../../protocol/cluster-errors.ts';
import * as errors from '../../protocol/errors.ts';
import { alwaysAllowed, clientRow } from './family.ts';

const int32Min = -(2 ** 31);
const int32Max = 2 ** 31 - 1;

export const select = clientRow('select', {
  arity: 2, flags: ['loading', 'stale', 'fast'], databases: [1], needsOnlySession: true, isImmediate: true,
  since: '1.0.0', summary: 'Changes the database of the connection.', syntax: 'SELECT index',
  execute(call) {
    const { values } = call.server.config;
    const db = call.int(1);
    if (Number.isNaN(db)) return call.fail(errors.notInteger);
    if (db < int32Min || db > int32Max) return call.fail(errors.outOfRangeBetween(int32Min, int32Max));
    if (db !== 0 && values['cluster-enabled']) return call.fail(clusterErrors.selectInCluster);
    if (db < 0 || db >= values.databases) return call.fail(errors.dbIndexOutOfRange);
    call.session.modes.db = db;
    call.reply.ok();
  },
  /** Holds for the rest of the script alone. */
  executeInScript(call, request) {
    const db = parseInteger(request.bytes, request.offset(1), request.length(1));
    if (Number.isNaN(db)) return call.fail(errors.notInteger);
    if (db < 0 || db >= call.heldKeyspaces()[0]!.databaseCount) return call.fail(errors.dbIndexOutOfRange);
    call.db = db;
    return call.reply.ok();
  },
});

export const reset = clientRow('reset', {
  arity: 1, flags: alwaysAllowed,
  since: '6.2.0', summary: 'Makes the connection as it was when it began.', syntax: 'RESET',
  inTransaction: 'runs', inSubscription: true, listening: 'ends',
  execute({ session, server, reply }) {
    server.door.discardTransaction(session);
    session.relay?.leave();
    const { defaultUser, needsPassword } = server.access;
    if (session.subscriptions !== undefined) server.messages.leave(session);
    if (session.modes.tracking !== undefined) server.tracking.end(session);
    if (session.modes.isMonitor) server.door.monitors.remove(session);
    session.reset(defaultUser, !needsPassword);
    reply.resp = session.modes.resp;
    reply.simple('RESET');
  },
});

export const quit = clientRow('quit', {
  arity: -1, flags: alwaysAllowed, needsOnlySession: true,
  since: '1.0.0', summary: 'Closes the connection.', syntax: 'QUIT',
  inTransaction: 'runs', inSubscription: true,
  execute({ session, reply }) {
    session.closing = true;
    reply.ok();
  },
});
