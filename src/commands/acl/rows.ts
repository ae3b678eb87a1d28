/** ACL: users, roles, and what they may do. The rules themselves are in src/acl. */
import { crypto } from '../../base/lazy-modules.ts';
import { systemRandom } from '../../base/system-random.ts';
import * as errors from '../../protocol/acl-errors.ts';
import { cString, notInteger, subcommandSyntax, wrongArity } from '../../protocol/errors.ts';
import type { DoorCall } from '../call/door-call.ts';
import type { Words } from '../call/group.ts';
import { changeInGroup } from '../call/group-change.ts';
import { type KnownRights, memberUser } from './access.ts';
import { anyDoorRow, containerRow, doorRow, helpRow } from './family.ts';

const usualBits = 256;
const bitsMax = 4096;
const usualDenials = 10;

export const acl = containerRow('acl', {
  since: '6.0.0', summary: 'Holds the commands about users and their rights.', syntax: 'ACL', complexity: 'Depends on subcommand.',
  subcommands: [
    doorRow('cat', {
      arity: -2, flags: ['noscript', 'loading', 'stale'],
      since: '6.0.0', summary: 'Lists the categories of commands, or the commands of one.', syntax: 'ACL CAT [category]',
      execute: listCategory,
    }),
    doorRow('delrole', {
      arity: -3, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '9.2.0', summary: 'Deletes roles that no user has.', syntax: 'ACL DELROLE rolename [rolename ...]',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute: changing(deleteRoles),
    }),
    doorRow('deluser', {
      arity: -3, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '6.0.0', summary: 'Deletes users, and closes their connections.', syntax: 'ACL DELUSER username [username ...]',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute: changing(deleteUsers),
    }),
    doorRow('digest', {
      arity: 2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '9.2.0', summary: 'Returns a fingerprint of all roles and users.', syntax: 'ACL DIGEST',
      execute: (call) => call.reply.bulkString(digestOf(call.server.access.lines())),
    }),
    doorRow('dryrun', {
      arity: -4, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '7.0.0', summary: 'Tells whether a user may execute a command.', syntax: 'ACL DRYRUN username command [arg [arg ...]]',
      execute: tryCommand,
    }),
    doorRow('genpass', {
      arity: -2, flags: ['noscript', 'loading', 'stale'],
      since: '6.0.0', summary: 'Makes a password that nobody can guess.', syntax: 'ACL GENPASS [bits]',
      execute: makePassword,
    }),
    doorRow('getrole', {
      arity: 3, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '9.2.0', summary: 'Describes a role, and names its users.', syntax: 'ACL GETROLE rolename',
      execute: describeRole,
    }),
    doorRow('getuser', {
      arity: 3, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '6.0.0', summary: 'Describes a user.', syntax: 'ACL GETUSER username',
      execute: describeUser,
    }),
    helpRow('ACL', '6.0.0', [
      'CAT [<category>]',
      '    List all commands that belong to <category>, or all command categories',
      '    when no category is specified.',
      'DELUSER <username> [<username> ...]',
      '    Delete a list of users.',
      'DIGEST',
      '    Return a fingerprint of the rules currently in effect.',
      'DRYRUN <username> <command> [<arg> ...]',
      '    Returns whether the user can execute the given command without executing the command.',
      'GETUSER <username>',
      "    Get the user's details.",
      'GENPASS [<bits>]',
      '    Generate a secure 256-bit user password. The optional `bits` argument can',
      '    be used to specify a different size.',
      'SETROLE <rolename> <rule> [<rule> ...]',
      '    Create or modify a role with the specified rules.',
      'DELROLE <rolename> [<rolename> ...]',
      '    Delete one or more roles (each must not be assigned to any user).',
      'GETROLE <rolename>',
      "    Get the role's details.",
      'ROLES',
      '    List all the registered role names.',
      'LIST',
      '    Show users details in config file format.',
      'LOAD',
      '    Reload users from the ACL file.',
      'LOG [<count> | RESET]',
      '    Show the ACL log entries.',
      'SAVE',
      '    Save the current config to the ACL file.',
      'SETUSER <username> <attribute> [<attribute> ...]',
      '    Create or modify a user with the specified attributes.',
      'USERS',
      '    List all the registered usernames.',
      'WHOAMI',
      '    Return the current connection username.',
    ]),
    doorRow('list', {
      arity: 2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '6.0.0', summary: 'Lists all roles and users with their rules.', syntax: 'ACL LIST',
      execute: (call) => replyTexts(call, call.server.access.lines()),
    }),
    doorRow('load', {
      arity: 2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '6.0.0', summary: 'Takes the users from the ACL file.', syntax: 'ACL LOAD',
      execute: load,
    }),
    doorRow('log', {
      arity: -2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '6.0.0', summary: 'Lists what was refused, or forgets it.', syntax: 'ACL LOG [count | RESET]',
      execute: listDenials,
    }),
    doorRow('roles', {
      arity: 2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '9.2.0', summary: 'Lists the names of all roles.', syntax: 'ACL ROLES',
      execute: (call) => replyTexts(call, call.server.access.roles().map(({ name }) => name)),
    }),
    doorRow('save', {
      arity: 2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '6.0.0', summary: 'Writes the users into the ACL file.', syntax: 'ACL SAVE',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute: save,
    }),
    doorRow('setrole', {
      arity: -3, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '9.2.0', summary: 'Makes a role, or changes what its users may do.', syntax: 'ACL SETROLE rolename [rule [rule ...]]',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute: changing(setRole),
    }),
    doorRow('setuser', {
      arity: -3, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '6.0.0', summary: 'Makes a user, or changes what they may do.', syntax: 'ACL SETUSER username [rule [rule ...]]',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute(call) {
        call.hide(...Array.from({ length: call.argc - 2 }, (_, i) => i + 2));
        return changing(setUser)(call);
      },
    }),
    doorRow('users', {
      arity: 2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '6.0.0', summary: 'Lists the names of all users.', syntax: 'ACL USERS',
      execute: (call) => replyTexts(call, call.server.access.listedUsers().map(({ name }) => name)),
    }),
    anyDoorRow('whoami', {
      arity: 2, flags: ['noscript', 'loading', 'stale'], changesNothing: true,
      since: '6.0.0', summary: 'Tells which user the client is.', syntax: 'ACL WHOAMI',
      execute: (call) => call.reply.bulkLatin1(call.session.who.user),
    }),
  ],
});

/** Has the reply to a change wait until the clients that it has closed can take nothing from other nodes any more. */
function changing(change: (call: DoorCall) => void, words?: Words): (call: DoorCall) => Promise<void> {
  return async (call) => {
    await changeInGroup(call, () => change(call), words);
    await call.server.doors.ask('awaitClosed');
  };
}

function listCategory(call: DoorCall): void {
  const { access } = call.server;
  if (call.argc > 3) return failOnSyntax(call);
  const names = call.argc === 2 ? access.categories : access.commandsIn(call.latin1(2));
  if (names === undefined) return call.fail(errors.unknownCategory(cString(call.latin1(2))));
  replyTexts(call, names);
}

function deleteUsers(call: DoorCall): void {
  const names = wordsFrom(call, 2);
  if (names.includes('default')) return call.fail(errors.defaultUserStays);
  call.reply.integer(call.server.access.deleteUsers(names, call.session));
}

function deleteRoles(call: DoorCall): void {
  const deleted = call.server.access.deleteRoles(wordsFrom(call, 2));
  if (typeof deleted === 'number') call.reply.integer(deleted);
  else call.fail(deleted);
}

function setUser(call: DoorCall): void {
  replyOutcome(call, call.server.access.setUser(call.latin1(2), wordsFrom(call, 3), call.session));
}

function setRole(call: DoorCall): void {
  replyOutcome(call, call.server.access.setRole(call.latin1(2), wordsFrom(call, 3), call.session));
}

/** Returns the SHA-256 digests of the lines, put together by exclusive or, in hexadecimal. */
function digestOf(lines: readonly string[]): string {
  const digests = lines.map((line) => crypto().hash('sha256', Buffer.from(line, 'latin1'), 'buffer'));
  return Buffer.from(digests[0]!.map((_, i) => digests.reduce((sum, digest) => sum ^ digest[i]!, 0))).toString('hex');
}

function tryCommand(call: DoorCall): void {
  const { access, commandIndex } = call.server;
  const user = call.latin1(2);
  const words = Array.from({ length: call.argc - 3 }, (_, i) => call.bytes(i + 3));
  if (access.find(user) === undefined) return call.fail(errors.userNotFound(user));
  const command = commandIndex.resolve(words);
  if (command === undefined) return call.fail(errors.commandNotFound(call.latin1(3)));
  if (!commandIndex.hasArity(command, words)) return call.fail(wrongArity(command.name));
  const refusal = access.judgeCall(user, command.id, words, call.session.modes.db);
  if (refusal === '') call.reply.ok();
  else replyText(call, refusal);
}

function makePassword(call: DoorCall): void {
  if (call.argc > 3) return failOnSyntax(call);
  const bits = call.argc === 3 ? call.int(2) : usualBits;
  if (Number.isNaN(bits)) return call.fail(notInteger);
  if (bits <= 0 || bits > bitsMax) return call.fail(errors.passwordBits);
  const digits = Math.ceil(bits / 4);
  let password = '';
  while (password.length < digits) password += systemRandom(Math.min(256, Math.ceil((digits - password.length) / 2))).toString('hex');
  call.reply.bulkString(password.slice(0, digits));
}

function describeUser(call: DoorCall): void {
  const { reply } = call;
  const user = call.server.access.find(call.latin1(2));
  if (user === undefined || user.name === memberUser) return reply.nil();
  const [root, ...others] = user.own;
  const hasRoles = user.roles.length > 0;
  reply.map((root!.databaseRules === '' ? 6 : 7) + (hasRoles ? 1 : 0));
  reply.bulkString('flags');
  reply.set(user.flags.length);
  for (const flag of user.flags) reply.bulkString(flag);
  reply.bulkString('passwords');
  replyTexts(call, [...user.passwords]);
  replyRights(call, root!, false);
  reply.bulkString('selectors');
  reply.array(others.length);
  for (const rights of others) {
    reply.map(rights.databaseRules === '' ? 3 : 4);
    replyRights(call, rights, false);
  }
  if (!hasRoles) return;
  reply.bulkString('roles');
  replyTexts(call, user.roles.map(({ name }) => name));
}

function describeRole(call: DoorCall): void {
  const { reply, server: { access } } = call;
  const role = access.findRole(call.latin1(2));
  if (role === undefined) return reply.nil();
  const [root, ...others] = role.selectors;
  reply.map(6);
  replyRights(call, root!, true);
  reply.bulkString('selectors');
  reply.array(others.length);
  for (const rights of others) {
    reply.map(4);
    replyRights(call, rights, true);
  }
  reply.bulkString('users');
  replyTexts(call, access.listedUsers().filter(({ roles }) => roles.includes(role)).map(({ name }) => name));
}

/** Replies fields of a map. With `namesAllDatabases`, databases are a field even if all of them may be used. */
function replyRights(call: DoorCall, rights: KnownRights, namesAllDatabases: boolean): void {
  const { commandRules: commands, keyRules: keys, channelRules: channels, databaseRules } = rights;
  const databases = databaseRules === 'resetdbs' ? '' : databaseRules || 'alldbs';
  const fields = { commands, keys, channels, ...(databaseRules !== '' || namesAllDatabases ? { databases } : {}) };
  for (const [name, rules] of Object.entries(fields)) {
    call.reply.bulkString(name);
    replyText(call, rules);
  }
}

function listDenials(call: DoorCall): void {
  const { reply, server: { access: { denials } } } = call;
  if (call.argc > 3) return failOnSyntax(call);
  if (call.argc === 3 && call.latin1(2).toLowerCase() === 'reset') {
    denials.reset();
    return reply.ok();
  }
  const count = call.argc === 3 ? call.int(2) : usualDenials;
  if (Number.isNaN(count)) return call.fail(notInteger);
  const entries = denials.newest(Math.max(0, count));
  reply.array(entries.length);
  for (const { id, count: times, reason, context, object, user, createdMs, updatedMs, client } of entries) {
    reply.map(10);
    reply.bulkString('count');
    reply.integer(times);
    for (const [name, text] of Object.entries({ reason, context, object, username: user })) {
      reply.bulkString(name);
      replyText(call, text);
    }
    reply.bulkString('age-seconds');
    reply.double((call.nowMs - updatedMs) / 1000);
    reply.bulkString('client-info');
    replyText(call, client);
    for (const [name, value] of Object.entries({ 'entry-id': id, 'timestamp-created': createdMs, 'timestamp-last-updated': updatedMs })) {
      reply.bulkString(name);
      reply.integer(value);
    }
  }
}

function load(call: DoorCall): Promise<void> | void {
  const { access } = call.server;
  const content = access.hasFile ? access.readFile() : undefined;
  if (content === undefined || typeof content === 'string') return call.fail(content === undefined ? errors.noFile : `ERR ${content}`);
  return loadUsers(call, access.resolveFile(content)).then(() => call.server.group?.files.refresh());
}

/** Replaces all users and roles by those of an ACL file's content. */
export function loadUsers(call: DoorCall, content: Uint8Array): Promise<void> {
  const { access } = call.server;
  return changing(() => {
    const refusal = access.load(call.session, content);
    replyOutcome(call, refusal === undefined ? undefined : `ERR ${refusal}`);
  }, ['GROUP', 'USERS', content])(call);
}

async function save(call: DoorCall): Promise<void> {
  const { access } = call.server;
  if (!access.hasFile) return call.fail(errors.noFile);
  if (await access.save()) call.reply.ok();
  else call.fail(errors.notSaved);
  return await call.server.group?.files.refresh();
}

function replyOutcome(call: DoorCall, refusal: string | undefined): void {
  if (refusal === undefined) call.reply.ok();
  else call.fail(refusal);
}

/** Returns the arguments from this position on, one character a byte. */
function wordsFrom(call: DoorCall, start: number): readonly string[] {
  return Array.from({ length: call.argc - start }, (_, i) => call.latin1(start + i));
}

function failOnSyntax(call: DoorCall): void {
  call.fail(subcommandSyntax(call.latin1(1), 'ACL'));
}

function replyTexts(call: DoorCall, texts: readonly string[]): void {
  call.reply.array(texts.length);
  for (const text of texts) replyText(call, text);
}

/** Replies a text with one character a byte. */
function replyText({ reply }: DoorCall, text: string): void {
  const bytes = Buffer.from(text, 'latin1');
  reply.bulk(bytes, 0, bytes.length);
}
