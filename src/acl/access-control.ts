/** The users of a node, their roles and their rights. It checks logins and commands, and keeps what was refused. */
import { aclCategories } from '../commands/server/acl-categories.ts';
import { type Access, memberUser } from '../commands/acl/access.ts';
import type { Client } from '../commands/call/client.ts';
import { fullNames, rows } from '../commands/table/table.ts';
import { replaceFile } from '../config/replace-file.ts';
import { readSourceFileAnew } from '../config/source-file.ts';
import { systemReason } from '../config/system-reason.ts';
import * as errors from '../protocol/acl-errors.ts';
import { Request } from '../protocol/request.ts';
import { commandIds, isCategory, isInCategory, namedSubcommands } from './command-names.ts';
import { Denials } from './denials.ts';
import { Denial, Judge, keyPatternsOf } from './judge.ts';
import { refusalText } from './refusal-text.ts';
import { Role, roleNameError } from './role.ts';
import type { Roles } from './role.ts';
import { blanks } from './selector.ts';
import { joinSelectors } from './selector-list.ts';
import { ordinaryUser, User } from './user.ts';
import { readRole, readUser, readUsers } from './user-lines.ts';

export interface AccessParts {
  /** Called after each attempt to log in with a password. */
  readonly onLogin?: (client: Client, user: User | undefined, isProved: boolean, password: Uint8Array) => void;
  /** The absolute path of the ACL file; '' if there is none. */
  readonly filePath: string;
  /** Whether new users may use every channel (acl-pubsub-default). */
  readonly hasAllChannels: () => boolean;
  /** Called when the rules of users have changed, or users were deleted. `by` is the client that has asked for it. */
  readonly onChange: (changed: ReadonlySet<User>, gone: ReadonlySet<User>, by: Client | undefined) => void;
  /** Called when a login or a command is refused. `object` is the key, channel or command that was the reason. */
  readonly onRefusal: (client: Client, denial: Denial, object: string, user: string) => void;
  readonly log: (text: string) => void;
  /** The memory from which shards read the rules, to judge what scripts do. */
  readonly shared: { write(lines: readonly string[]): void };
}

/** The users that are new or changed, each with its number and its line, and the names of those that are gone. */
export interface UserChanges {
  readonly changed: readonly (readonly [number: number, line: string])[];
  readonly gone: readonly string[];
}

export function userChanges(changed: Iterable<User>, gone: Iterable<User> = []): UserChanges {
  return { changed: Array.from(changed, ({ number, lineWithoutRoles }) => [number, lineWithoutRoles]), gone: Array.from(gone, ({ name }) => name) };
}

const defaultName = 'default';
/** Holds 1 for each command that runs a script or function. */
const isScript = Uint8Array.from(rows, (row) => (row.acl.includes('scripting') ? 1 : 0));

export class AccessControl implements Access {
  readonly defaultUser = ordinaryUser(defaultName);
  readonly denials = new Denials();
  readonly categories = aclCategories;
  readonly judge = new Judge();
  /** Grows with every change of users or roles. */
  changeCount = 0;
  /** The number of sources of passwords in the files that have no effect. */
  overriddenCount = 0;
  /** Combines the content of the ACL file with the other sources of passwords. */
  resolveFile = (content: Uint8Array): Uint8Array => content;
  #users: ReadonlyMap<string, User> = new Map([[defaultName, this.defaultUser]]);
  #roles: Roles = new Map();
  readonly #parts: AccessParts;
  /** Whether rules have changed that shards have to be told before a restricted user runs the next script. */
  #areRulesNew = true;

  constructor(parts: AccessParts) {
    this.#parts = parts;
  }

  users(): readonly User[] {
    return sorted(this.#users);
  }

  listedUsers(): readonly User[] {
    return this.users().filter(({ name }) => name !== memberUser);
  }

  lines(): readonly string[] {
    return [...this.roles(), ...this.listedUsers()].map(({ line }) => line);
  }

  /** Sets the passwords of `memberUser`, who is deleted if there are none. */
  setMemberKeys(keys: readonly string[]): void {
    const known = this.#users.get(memberUser);
    const user = ordinaryUser(memberUser);
    for (const key of keys) user.apply(`>${key}`, true);
    if (keys.length === 0) this.#exchange([], known === undefined ? [] : [known]);
    else if (user.line !== known?.line) this.#exchange([user], []);
  }

  /**
   * Takes over another server's `lines`. Returns the names of the users that have changed, and what is wrong with lines, whose users are
   * left out. The default user then stays as it is.
   */
  become(lines: readonly string[]): { readonly changed: readonly string[]; readonly errors: readonly string[] } {
    const present = new Set(this.lines());
    if (lines.length === present.size && lines.every((line) => present.has(line))) return { changed: [], errors: [] };
    const names = new Set(lines.filter((line) => line.startsWith('user ')).map((line) => line.split(' ')[1]));
    // Users name roles by their objects, so those are read anew too.
    const unknown = lines.filter((line) => !present.has(line) || line.startsWith('role ') || line.includes(' role='));
    const { users, roles, errors: found } = readUsers('line', Buffer.from(unknown.join('\n'), 'latin1'), false);
    const wanted = new Set(lines);
    const gone = this.listedUsers().filter(({ name, line }) => name !== defaultName && (!names.has(name) || (!wanted.has(line) && !users.has(name))));
    const changed = [...[...users.values()].filter(({ line }) => !present.has(line)), ...gone].map(({ name }) => name);
    this.#exchange([...users.values()], gone, roles);
    return { changed, errors: found };
  }

  roles(): readonly Role[] {
    return sorted(this.#roles);
  }

  find(name: string): User | undefined {
    return this.#users.get(name);
  }

  findRole(name: string): Role | undefined {
    return this.#roles.get(name);
  }

  authenticate(client: Client, name: string, password: Uint8Array): boolean {
    const user = this.#users.get(name);
    const isProved = user !== undefined && user.accepts(password);
    if (isProved) client.authenticate(user);
    else this.#parts.onRefusal(client, Denial.none, 'AUTH', name);
    this.#parts.onLogin?.(client, user, isProved, password);
    return isProved;
  }

  /** Whether clients have to log in before anything else. */
  get needsPassword(): boolean {
    return !this.defaultUser.isOn || !this.defaultUser.needsNoPassword;
  }

  /** Takes over the changes of the main thread's users, in another door. */
  follow({ changed, gone }: UserChanges): void {
    const users = changed.map(([number, line]) => {
      const user = readUser(line.split(' ').slice(1), false);
      Object.assign(this.#users.get(user.name) ?? user, { number });
      return user;
    });
    this.#exchange(users, gone.map((name) => this.#users.get(name)!));
  }

  setUser(name: string, words: readonly string[], by?: Client): string | undefined {
    if (name === '' || name === memberUser || blanks.test(name)) return errors.badUserName;
    const known = this.#users.get(name);
    const changed = new User(name, this.#parts.hasAllChannels());
    if (known !== undefined) changed.become(known);
    const refusal = this.#apply(words, changed, 'SETUSER');
    if (refusal === undefined) this.#exchange([changed], [], this.#roles, by);
    return refusal;
  }

  setRole(name: string, words: readonly string[], by?: Client): string | undefined {
    const wrongName = roleNameError(name);
    if (wrongName !== undefined) return `ERR ${wrongName}`;
    const changed = this.#roles.get(name)?.copy() ?? Role.empty(name, this.#parts.hasAllChannels());
    const refusal = this.#apply(words, changed, 'SETROLE');
    if (refusal === undefined) this.#putRole(changed, by);
    return refusal;
  }

  deleteRoles(names: readonly string[]): number | string {
    const inUse = names.find((name) => this.users().some(({ roles }) => roles.some((role) => role.name === name)));
    if (inUse !== undefined) return errors.roleInUse(inUse);
    const roles = new Map(this.#roles);
    const count = names.filter((name) => roles.delete(name)).length;
    this.#roles = roles;
    this.changeCount++;
    return count;
  }

  /** Adds what a line of the configuration describes. Throws UserLineError. */
  addLine(kind: 'user' | 'role', words: readonly string[]): void {
    const hasAllChannels = this.#parts.hasAllChannels();
    if (kind === 'role') this.#putRole(readRole(words, hasAllChannels));
    else this.#exchange([readUser(words, hasAllChannels, this.#roles)], []);
  }

  refusalOf(client: Client, request: Request): string {
    if (isScript[request.id] === 1) this.shareRules();
    const denial = this.judge.judge(client.who.account as User, request, client.modes.db);
    if (denial === Denial.none) return '';
    const { argument } = this.judge;
    this.#parts.onRefusal(client, denial, argument > 0 ? request.text(argument) : fullNames[request.id]!, client.who.user);
    return refusalText(denial, client.who.user, fullNames[request.id]!, request);
  }

  allows(client: Client, request: Request): boolean {
    return this.judge.judge(client.who.account as User, request, client.modes.db) === Denial.none;
  }

  keyPatternsOf(client: Client, id: number, use: 'read' | 'write', db = 0): readonly string[] | undefined {
    return client.who.account.isRestricted ? keyPatternsOf(client.who.account as User, id, use, db) : undefined;
  }

  deleteUsers(names: readonly string[], by?: Client): number {
    const gone = new Set(names.filter((name) => name !== memberUser).map((name) => this.#users.get(name)).filter((user) => user !== undefined));
    this.#exchange([], [...gone], this.#roles, by);
    return gone.size;
  }

  /** Replaces all users and roles by these. If there is no default user among them, one is added that may do everything. */
  #replaceAll(users: ReadonlyMap<string, User>, roles: Roles, by: Client | undefined): void {
    const gone = this.listedUsers().filter(({ name }) => !users.has(name) && name !== defaultName);
    this.#exchange([...[...users.values()].filter(({ name }) => name !== memberUser), ...(users.has(defaultName) ? [] : [ordinaryUser(defaultName)])], gone, roles, by);
  }

  commandsIn(category: string): readonly string[] | undefined {
    const name = category.toLowerCase();
    if (!isCategory(name)) return undefined;
    return commandIds.flatMap((id) => [id, ...namedSubcommands(id)]).filter((id) => isInCategory(id, name)).map((id) => fullNames[id]!);
  }

  judgeCall(name: string, id: number, words: readonly Uint8Array[], db: number): string {
    const request = Request.of(id, words);
    const denial = this.judge.judge(this.#users.get(name)!, request, db);
    if (denial === Denial.command) return `User ${name} has no permissions to run the '${fullNames[id]}' command`;
    const object = request.text(this.judge.argument);
    if (denial === Denial.key) return `User ${name} has no permissions to access the '${object}' key`;
    if (denial === Denial.channel) return `User ${name} has no permissions to access the '${object}' channel`;
    if (denial === Denial.database) return `User ${name} has no permissions to access database ${object}`;
    return denial === Denial.none ? '' : refusalText(denial, name, fullNames[id]!, request).replace(/^[A-Z]+ /, '');
  }

  mayListUsers(name: string): boolean {
    return this.#users.has(name) && this.judgeCall(name, fullNames.indexOf('acl|list'), [Buffer.from('acl'), Buffer.from('list')], 0) === '';
  }

  get hasFile(): boolean {
    return this.#parts.filePath !== '';
  }

  readFile(): Uint8Array | string {
    try {
      return readSourceFileAnew(this.#parts.filePath);
    } catch (error) {
      return `Error loading ACLs, opening file '${this.#parts.filePath}': ${systemReason(error)}`;
    }
  }

  load(by?: Client, content = this.readFile()): string | undefined {
    const { filePath, hasAllChannels } = this.#parts;
    if (typeof content === 'string') return content;
    const { users, roles, errors: found } = readUsers(filePath || 'aclfile', content, hasAllChannels());
    if (found.length > 0) return `${found.join('. ')}. WARNING: ACL errors detected, no change to the previously active ACL rules was performed`;
    this.#replaceAll(users, roles, by);
    return undefined;
  }

  async save(): Promise<boolean> {
    try {
      const contentOf = (): Buffer => Buffer.from(this.lines().map((line) => `${line}\n`).join(''), 'latin1');
      await replaceFile(this.#parts.filePath, contentOf);
      return true;
    } catch (error) {
      this.#parts.log(`The ACL file ${this.#parts.filePath} cannot be written: ${systemReason(error)}`);
      return false;
    }
  }

  /** Brings the rules in shared memory up to date, by which scripts judge. */
  shareRules(): void {
    if (!this.#areRulesNew) return;
    this.#areRulesNew = false;
    const restricted = [...this.#users.values()].filter(({ isRestricted }) => isRestricted);
    this.#parts.shared.write(restricted.map(({ number, lineWithoutRoles }) => `${number} ${lineWithoutRoles}`));
  }

  /** Applies rules to a user or a role. Returns the error of the command if one of them cannot be. */
  #apply(words: readonly string[], changed: User | Role, command: 'SETUSER' | 'SETROLE'): string | undefined {
    const rules = joinSelectors(words);
    if (typeof rules === 'number') return errors.unmatchedParenthesis(words[rules]!, command);
    const hasAllChannels = this.#parts.hasAllChannels();
    for (const rule of rules) {
      const refusal = changed.apply(rule, hasAllChannels, this.#roles);
      if (refusal !== undefined) return errors.badRule(rule, refusal, command);
    }
    return undefined;
  }

  /** Adds a role. If there is one with that name already, its users have the new one from now on. */
  #putRole(role: Role, by?: Client): void {
    const known = this.#roles.get(role.name);
    const holders = [...this.#users.values()].filter(({ roles }) => known !== undefined && roles.includes(known));
    const changed = holders.map((user) => user.with(user.roles.map((each) => (each === known ? role : each))));
    this.#exchange(changed, [], new Map(this.#roles).set(role.name, role), by);
  }

  /**
   * Adds users, or gives their rights to those who have their names, deletes others, and takes over the roles. Whatever may fail comes
   * first, so that either all of it happens or nothing.
   */
  #exchange(changed: readonly User[], gone: readonly User[], roles = this.#roles, by?: Client): void {
    const users = new Map(this.#users);
    for (const { name } of gone) users.delete(name);
    const named = changed.map((user) => users.get(user.name) ?? user);
    const rights = changed.map((user, i) => ({ ...user.copyRights(), version: named[i]!.version + 1 }));
    for (const user of named) users.set(user.name, user);
    this.changeCount++;
    this.#users = users;
    this.#roles = roles;
    this.#areRulesNew = true;
    for (const [i, user] of named.entries()) Object.assign(user, rights[i]);
    this.#parts.onChange(new Set(named), new Set(gone), by);
  }
}

/** Returns users or roles in the order of their names. */
function sorted<Named extends { readonly name: string }>(all: ReadonlyMap<string, Named>): readonly Named[] {
  return [...all.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
