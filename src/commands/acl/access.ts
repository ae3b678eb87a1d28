/** What the ACL commands see of users and their rights (src/acl). Names and rules have one character a byte. */
import type { Request } from '../../protocol/request.ts';
import type { Client } from '../call/client.ts';

/** The user as which the members of a group log in at each other. It exists while the group keeps their settings, and no command shows it. */
export const memberUser = '(member)';

export interface KnownRights {
  /** What the user may use, in the words of the rules that grant it. */
  readonly commandRules: string;
  readonly keyRules: string;
  readonly channelRules: string;
  /** The rules about databases; '' if the user may use all of them. */
  readonly databaseRules: string;
}

export interface KnownRole {
  readonly name: string;
  /** The sets of rights, of which the first has the rules that are not in parentheses. */
  readonly selectors: readonly KnownRights[];
  /** The role's line in an ACL file. */
  readonly line: string;
}

export interface KnownUser {
  readonly name: string;
  readonly isRestricted: boolean;
  readonly needsNoPassword: boolean;
  readonly flags: readonly string[];
  /** The SHA-256 digests of the user's passwords, in hexadecimal. */
  readonly passwords: ReadonlySet<string>;
  /** The rights that are the user's own, as those of a role. */
  readonly own: readonly KnownRights[];
  readonly roles: readonly KnownRole[];
  /** All that the user may do, as rules. */
  readonly rights: string;
  /** The user's line in an ACL file. */
  readonly line: string;
}

export interface KnownDenial {
  readonly id: number;
  readonly count: number;
  readonly reason: string;
  readonly context: string;
  /** The command, key or channel that was refused. */
  readonly object: string;
  readonly user: string;
  readonly createdMs: number;
  readonly updatedMs: number;
  /** The client as CLIENT LIST tells it. */
  readonly client: string;
}

/** `by` is the client that asks for a change. If the change ends its connection, it gets the reply first. */
export interface Access {
  /** Returns the users that commands show, in the order of their names. */
  listedUsers(): readonly KnownUser[];
  /** Returns the lines of those and of all roles, as an ACL file has them. */
  lines(): readonly string[];
  find(name: string): KnownUser | undefined;
  /** Applies rules to a user, who is made if there is none; if one of them cannot be, none is, and the error is returned. */
  setUser(name: string, rules: readonly string[], by?: Client): string | undefined;
  /** Deletes these users and returns how many of them there were. */
  deleteUsers(names: readonly string[], by?: Client): number;
  /** Returns all roles in the order of their names. */
  roles(): readonly KnownRole[];
  findRole(name: string): KnownRole | undefined;
  /** Applies rules to a role, as `setUser` does to a user. What the role's users may do changes with it. */
  setRole(name: string, rules: readonly string[], by?: Client): string | undefined;
  /** Deletes these roles and returns how many of them there were; if a user has one of them, none, and the error is returned. */
  deleteRoles(names: readonly string[]): number | string;
  readonly categories: readonly string[];
  /** The full names of a category's commands; undefined if there is no such category. */
  commandsIn(category: string): readonly string[] | undefined;
  /** Returns what speaks against a call by the user; '' if nothing does. */
  judgeCall(user: string, id: number, words: readonly Uint8Array[], db: number): string;
  /** Whether the user may run ACL LIST, and so see the hashes of all passwords. */
  mayListUsers(user: string): boolean;

  /** Whether there is an ACL file. */
  readonly hasFile: boolean;
  /** Returns the content of the file, or why it cannot be read. */
  readFile(): Uint8Array | string;
  /** Combines the content of the file with the other sources of passwords. */
  resolveFile(content: Uint8Array): Uint8Array;
  /** Takes the users and roles from the file, or from `content` in its place; returns what is wrong with it. */
  load(by?: Client, content?: Uint8Array): string | undefined;
  /** Writes the users and roles into the file. Returns false if that fails, and the log says why. */
  save(): Promise<boolean>;

  readonly denials: { newest(count: number): readonly KnownDenial[]; reset(): void };
  /** Returns why the client's user may not execute the command; '' if they may. What is refused is noted. */
  refusalOf(client: Client, request: Request): string;
  /** Whether they may execute a command that is no script. Nothing is noted. */
  allows(client: Client, request: Request): boolean;
  /** Returns the patterns of the keys of a database, or of 0, that the client may read, or write, with a command; undefined for all keys. */
  keyPatternsOf(client: Client, id: number, use: 'read' | 'write', db?: number): readonly string[] | undefined;
  /** Makes the client this user; false if the password is wrong, or the user is off or unknown. */
  authenticate(client: Client, name: string, password: Uint8Array): boolean;
  readonly defaultUser: KnownUser;
  /** Whether clients have to prove who they are before anything else. */
  readonly needsPassword: boolean;
}
