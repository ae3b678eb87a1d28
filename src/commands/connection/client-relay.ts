/**
 * CLIENT RELAY, by which a member of a group makes its connection to the primary stand for one of its own clients (src/forward/group). The
 * connection has that client's user, database and protocol from then on, until the member says otherwise.
 */
import * as errors from '../../protocol/errors.ts';
import * as forwardErrors from '../../protocol/forward-errors.ts';
import type { AnyDoorCall } from '../call/door-call.ts';
import { mayBeName, setName } from './client-name.ts';

const at = {
  member: 2, id: 3, user: 4, name: 5, db: 6, resp: 7, noTouch: 8, keepsWatch: 9, address: 10, resumes: 11, revision: 12,
} as const;

/** Replies with the connection's id. The user of the connection may have any rights by then, so ACL rules do not apply to the command. */
export function relay(call: AnyDoorCall): void {
  const { session, server: { access, config, door } } = call;
  const { who, modes } = session;
  if (who.relayed === undefined) {
    if (!who.authenticated) return call.fail(errors.noAuth);
    if (who.account.isRestricted) return call.fail(forwardErrors.actAsRestricted);
    if (!door.leadsGroup) return call.fail(forwardErrors.notPrimary);
  }
  if (![at.address, at.resumes + 1, at.revision + 1].includes(call.argc)) return call.fail(errors.syntax);
  // A client that was taken along from the former primary has missed nothing only if writes still wait for it.
  if (call.argc > at.resumes && call.int(at.resumes) === 1 && !door.awaitsListeners) return call.fail(forwardErrors.notPrimary);
  // The client may have come with a retired password. Its member tries again, or closes it once it has caught up.
  const isNewLogin = who.relayed?.id !== call.int(at.id) || who.user !== call.latin1(at.user);
  const isOutdated = door.outdatedMembers.includes(call.latin1(at.member)) ||
    (call.argc > at.revision && !(call.int(at.revision) >= door.requiredRevision));
  if (isNewLogin && isOutdated) return call.fail(forwardErrors.notPrimary);
  const user = access.find(call.latin1(at.user));
  const db = call.int(at.db);
  const resp = call.int(at.resp);
  if (user === undefined) return call.fail(forwardErrors.noSuchUser(call.latin1(at.user)));
  if (!(db >= 0 && db < config.values.databases)) return call.fail(errors.dbIndexOutOfRange);
  if (resp !== 2 && resp !== 3) return call.fail(errors.noProto);
  if (!mayBeName(call, at.name)) return undefined;
  if (call.int(at.keepsWatch) !== 1) door.unwatch(session);
  setName(call, at.name);
  session.authenticate(user);
  who.relayed = { member: call.latin1(at.member), id: call.int(at.id), address: call.argc > at.address ? call.latin1(at.address).replaceAll(/[^ -~]/g, '?') : '' };
  Object.assign(modes, { db, resp, noTouch: call.int(at.noTouch) === 1, isRelayed: true });
  return call.reply.integer(session.id);
}
