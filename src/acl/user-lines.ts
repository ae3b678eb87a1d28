/** Reads lines of the forms `user NAME RULE...` and `role NAME RULE...`, which ACL files and configuration files have. */
import { byteText, textLines } from '../base/text-file.ts';
import { Role, roleNameError } from './role.ts';
import type { Roles } from './role.ts';
import { blanks } from './selector.ts';
import { joinSelectors } from './selector-list.ts';
import { User } from './user.ts';

/** Tells why a line does not describe a user or a role. */
export class UserLineError extends Error {
  override readonly name = 'UserLineError';
}

/** Returns the user that the words after `user` describe. Throws UserLineError. `roles` are those that the user can have. */
export function readUser([name = '', ...words]: readonly string[], hasAllChannels: boolean, roles?: Roles): User {
  if (name === '') throw new UserLineError('a user has a name');
  if (blanks.test(name)) throw new UserLineError(`username '${name}' contains invalid characters`);
  const user = new User(name, hasAllChannels);
  applyRules(words, (rule) => user.apply(rule, hasAllChannels, roles));
  return user;
}

/** Returns the role that the words after `role` describe. Throws UserLineError. */
export function readRole([name = '', ...words]: readonly string[], hasAllChannels: boolean): Role {
  const wrongName = roleNameError(name);
  if (wrongName !== undefined) throw new UserLineError(`invalid role name '${name}': ${wrongName}`);
  const role = Role.empty(name, hasAllChannels);
  applyRules(words, (rule) => role.apply(rule, hasAllChannels));
  return role;
}

function applyRules(words: readonly string[], apply: (rule: string) => string | undefined): void {
  const rules = joinSelectors(words);
  if (typeof rules === 'number') throw new UserLineError('Unmatched parenthesis in selector definition');
  for (const rule of rules) {
    const refusal = apply(rule);
    if (refusal !== undefined) throw new UserLineError(`Error in the rule '${shown(rule)}': ${refusal}`);
  }
}

/** A line of an ACL file as words, without the first one, which is `kind` in lower case. */
interface Line {
  readonly place: string;
  readonly kind: string;
  readonly words: readonly string[];
}

/** Returns the users and roles of an ACL file, and the errors in its lines. Roles may stand behind the users who have them. */
export function readUsers(path: string, content: Uint8Array, hasAllChannels: boolean): {
  readonly users: ReadonlyMap<string, User>; readonly roles: Roles; readonly errors: readonly string[];
} {
  const errors: string[] = [];
  const lines = linesOf(path, content);
  const roles = describedBy(lines.filter(({ kind }) => kind === 'role'), (words) => readRole(words, hasAllChannels), errors);
  const users = describedBy(lines.filter(({ kind }) => kind !== 'role'), (words) => readUser(words, hasAllChannels, roles), errors);
  return { users, roles, errors };
}

function linesOf(path: string, content: Uint8Array): readonly Line[] {
  return [...textLines(content)].flatMap((line, index) => {
    const [first, ...words] = byteText(line).split(/[ \t]+/).filter((word) => word !== '');
    return first === undefined ? [] : [{ place: `${path}:${index + 1}`, kind: first.toLowerCase(), words }];
  });
}

/** Returns what lines of one kind describe, by its names, and adds the errors in them to `errors`. */
function describedBy<Described extends User | Role>(
  lines: readonly Line[], read: (words: readonly string[]) => Described, errors: string[],
): ReadonlyMap<string, Described> {
  const described = new Map<string, Described>();
  for (const { place, kind, words } of lines) {
    if (kind !== 'role' && (kind !== 'user' || words.length === 0)) {
      errors.push(`${place} should start with user keyword followed by the username`);
      continue;
    }
    try {
      const found = read(words);
      if (described.has(found.name)) errors.push(`${place}: Duplicate ${kind} '${found.name}' found`);
      described.set(found.name, found);
    } catch (error) {
      if (!(error instanceof UserLineError)) throw error;
      errors.push(`${place}: ${error.message}`);
    }
  }
  return described;
}

/** Returns the rule as it may be shown, without a password. An unknown word may be one that lacks its `>`. */
function shown(rule: string): string {
  return /^([-+~%&(#!]|role=|db=|(on|off|nopass)$)/i.test(rule) ? rule : `${rule.slice(0, 1)}...`;
}
