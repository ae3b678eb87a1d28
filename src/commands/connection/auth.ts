/** AUTH and HELLO: who the client is, and which protocol it speaks. */
import * as errors from '../../protocol/errors.ts';
import * as forwardErrors from '../../protocol/forward-errors.ts';
import type { AnyDoorCall } from '../call/door-call.ts';
import { presentsAsPrimary } from '../call/presented-role.ts';
import { CommandOptions } from '../call/options.ts';
import { replyModules } from '../server/built-in-modules.ts';
import { mayBeName, setName } from './client-name.ts';
import { alwaysAllowed, clientRow } from './family.ts';

/** What HELLO asks for beside a protocol. Indexes of arguments are 0 for what is not asked for. */
const asked = { userAt: 0, nameAt: 0 };

const helloOptions = new CommandOptions<typeof asked, AnyDoorCall>({ unknown: (call, i) => errors.helloOption(call.latin1(i)) })
  .on('auth', 2, (hello, call, i) => {
    call.hide(i, i + 1);
    hello.userAt = i;
  })
  .on('setname', 1, (hello, call, i) => {
    if (mayBeName(call, i)) hello.nameAt = i;
  });

export const auth = clientRow('auth', {
  arity: -2, flags: alwaysAllowed,
  since: '1.0.0', summary: 'Makes the client a user.', syntax: 'AUTH [username] password', complexity: 'O(N) with N passwords of the user',
  execute(call) {
    if (call.argc > 3) return call.fail(errors.syntax);
    call.hide(1, 2);
    if (call.argc === 2 && call.server.access.defaultUser.needsNoPassword) return call.fail(errors.authNotConfigured);
    const user = call.argc === 2 ? call.server.access.defaultUser.name : call.latin1(1);
    if (authenticate(call, user, call.bytes(call.argc - 1))) call.reply.ok();
  },
});

export const hello = clientRow('hello', {
  arity: -1, flags: alwaysAllowed,
  since: '6.0.0', summary: 'Chooses the protocol and tells about the server.',
  syntax: 'HELLO [protover [AUTH username password] [SETNAME clientname]]',
  execute(call) {
    const version = call.argc > 1 ? call.int(1) : call.session.modes.resp;
    if (Number.isNaN(version)) return call.fail(errors.helloProtocolNotInteger);
    if (version !== 2 && version !== 3) return call.fail(errors.noProto);
    asked.userAt = 0;
    asked.nameAt = 0;
    if (!helloOptions.read(call, 2, asked)) return;
    const { userAt, nameAt } = asked;
    if (userAt !== 0 && !authenticate(call, call.latin1(userAt), call.bytes(userAt + 1))) return;
    if (!call.session.who.authenticated) return call.fail(errors.helloNoAuth);
    if (nameAt !== 0) setName(call, nameAt);
    call.session.modes.resp = version;
    call.session.relay?.refresh();
    call.reply.resp = version;
    replyServer(call);
  },
});

/** CLIENT ACT-AS gives up rights and so needs no password. The user has to have the same rules here as on the node that asks. */
export function actAs(call: AnyDoorCall): void {
  const { session, server: { access } } = call;
  if (session.who.account.isRestricted) return call.fail(forwardErrors.actAsRestricted);
  const user = access.find(call.latin1(2));
  if (user === undefined || !user.flags.includes('on') || user.rights !== call.latin1(3)) return call.fail(forwardErrors.otherRights(call.latin1(2)));
  session.authenticate(user);
  return call.reply.ok();
}

function replyServer(call: AnyDoorCall): void {
  const { reply, server, session } = call;
  const zone = server.config.values['availability-zone'];
  reply.map(zone === '' ? 7 : 8);
  reply.bulkString('server');
  reply.bulkString('redis');
  reply.bulkString('version');
  reply.bulkString(server.version);
  reply.bulkString('proto');
  reply.integer(session.modes.resp);
  reply.bulkString('id');
  reply.integer(session.id);
  reply.bulkString('mode');
  reply.bulkString(server.config.values['cluster-enabled'] ? 'cluster' : 'standalone');
  reply.bulkString('role');
  reply.bulkString(server.replication.isReplica && !presentsAsPrimary(call) ? 'replica' : 'master');
  reply.bulkString('modules');
  replyModules(reply);
  if (zone === '') return;
  reply.bulkString('availability_zone');
  reply.bulkString(zone);
}

/** Makes the client `user` if the password is right; answers with an error if not. */
function authenticate(call: AnyDoorCall, user: string, password: Uint8Array): boolean {
  if (call.server.access.authenticate(call.session, user, password)) return true;
  call.fail(errors.wrongPass);
  return false;
}
