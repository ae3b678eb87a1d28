/**
 * Computes users and settings from all their sources. It is pure, and serves the start, ACL LOAD, password files, a
 * group's changes, diff, apply, restores and health.
 *
 * Among files, a user's passwords come from the first of these that exists:
 *
 *   1. requirepass-file or user-password-file
 *   2. the user's line, in the aclfile or the configuration, unless it would open a server that has requirepass
 *   3. requirepass and requirepass-second
 *
 * Files win over the current state (a group's, a backup's, or the result of commands) only in the items that are due.
 * Unless an operator has asked for it, a change of users is held back if it comes from an empty aclfile, brings a
 * retired password back, or lets everybody or nobody in.
 */
import { fromBytes } from '../../base/text-file.ts';
import type { Exposure, Override } from '../../commands/call/group.ts';
import {
  changesTo,
  defaultOf,
  defaultPasswords,
  defaultRules,
  differingNames,
  type Digests,
  hashesOf,
  isDirective,
  isOpen,
  isSecret,
  type Items,
  passwordDirectives,
  passwordsItemOf,
  withChanges,
} from './items.ts';
import { exposureOf, exposureTexts, isAboutAccess, revivedUsers, userItemOf } from './logins.ts';

export interface Files {
  /** The items of the configuration and the aclfile. */
  readonly written: Items;
  /** The items of password files. */
  readonly secrets: Items;
  readonly hasAclFile: boolean;
}

export interface State {
  readonly items: Items;
  /** The fingerprints of passwords that have stopped working (logins.ts). */
  readonly retired: readonly string[];
  readonly hasCertificateLogins: boolean;
}

export interface Sources {
  readonly files: Files;
  /** Absent when the files are loaded whole, at a start and by ACL LOAD. */
  readonly current?: State;
  /** The items that are to follow the files. */
  readonly due?: readonly string[];
  /** Whether an operator has asked for this very change. */
  readonly isRequested?: boolean;
  /** The items that an operator has changed alike on all members. They may bring a retired password back. */
  readonly unanimous?: readonly string[];
}

export interface Resolution {
  /** The items that the files name, each from the source that wins. */
  readonly declared: Items;
  /** The sources of passwords that have no effect, each with the source that wins. */
  readonly overridden: readonly Override[];
  /** The items that are to be in force. */
  readonly items: Items;
  /** The due items in which the current state wins, each with the reason. */
  readonly held: ReadonlyMap<string, string>;
  /** The consequences of `items`, which only a requested or unanimous change has. */
  readonly exposure: Exposure | undefined;
  readonly revived: readonly string[];
}

export function resolveSettings(sources: Sources): Resolution {
  const { files, current, due = [], isRequested = false } = sources;
  const declared = new Map([...files.written, ...files.secrets]);
  if (files.secrets.has('requirepass') || isOpenDespitePassword(declared)) declared.delete(defaultPasswords);
  const loaded = withDefaultUser(declared);
  const overridden = overridesIn(files, loaded);
  if (current === undefined) {
    return { declared, overridden, items: loaded, held: new Map(), exposure: undefined, revived: [] };
  }
  const held = isRequested ? new Map<string, string>() : heldChanges(sources, declared, current);
  const items = withFiles(
    current.items,
    declared,
    due.filter((name) => !held.has(name)),
  );
  const exposure = exposureOf(current.items, items, current.hasCertificateLogins);
  return { declared, overridden, items, held, exposure, revived: revivedUsers(current.retired, current.items, items) };
}

/** Returns the items whose digests differ from a record. Earlier releases also recorded an overridden aclfile line. */
export function changedSince(record: Digests, digests: Digests, { hasAclFile, secrets }: Files): string[] {
  const isLineOverridden = hasAclFile && secrets.has('requirepass');
  return differingNames(digests, record).filter((name) => name !== defaultPasswords || !isLineOverridden);
}

function isOpenDespitePassword(items: Items): boolean {
  return !!items.get('requirepass') && items.has(defaultRules) && isOpen(items);
}

function withDefaultUser(declared: Items): Items {
  const items = new Map(declared);
  for (const name of [defaultRules, defaultPasswords]) items.set(name, items.get(name) ?? defaultOf(name, declared)!);
  return items;
}

/** A source whose passwords all work anyway is not overridden. */
function overridesIn({ written, secrets, hasAclFile }: Files, loaded: Items): Override[] {
  const lineOf = (name: string): string =>
    `the line of ${fromBytes(userItemOf(name)!)}${hasAclFile ? ' in the aclfile' : ''}`;
  const winnerOf = (name: string): string => {
    if (secrets.has(name) && !isDirective(name)) return 'user-password-file';
    if (secrets.has('requirepass')) return secrets.has(name) ? `${name}-file` : 'requirepass-file';
    if (isOpenDespitePassword(written)) return 'requirepass';
    return written.has(defaultRules) ? lineOf(name) : `${name}-file`;
  };
  const loses = ([name, value]: readonly [string, string]): boolean => {
    const user = userItemOf(name);
    if (user === undefined || user === name || value === '' || !loaded.get(user)?.startsWith('on ')) return false;
    const working = loaded.get(passwordsItemOf(user))!.split(' ');
    if (name === 'requirepass-second' && working.includes('nopass')) return false;
    return (isDirective(name) ? hashesOf([value]) : value).split(' ').some((rule) => !working.includes(rule));
  };
  return [written, secrets].flatMap((items) =>
    [...items].filter(loses).map(([name]) => ({
      name: fromBytes(name),
      source: isDirective(name) ? `${name}${items === secrets ? '-file' : ''}` : `the password in ${lineOf(name)}`,
      winner: winnerOf(name),
    })),
  );
}

function heldChanges({ files, due = [], unanimous = [] }: Sources, declared: Items, state: State): Map<string, string> {
  const held = new Map<string, string>();
  const remaining = (): string[] => due.filter((name) => !held.has(name));
  const outcome = (): Items => withFiles(state.items, declared, remaining());
  const hold = (reason: string, isMeant: (name: string) => boolean): void => {
    for (const name of remaining().filter(isAboutAccess).filter(isMeant)) held.set(name, reason);
  };
  if (files.hasAclFile && [...declared.keys()].every(isDirective)) {
    hold('the aclfile is empty', (name) => !isDirective(name));
  }
  // Files that expose the server are probably damaged, so only their safe rotations of passwords go ahead.
  const isRotation = (name: string): boolean =>
    isSecret(name) && state.items.has(name) && (name === 'requirepass-second' || !!declared.get(name));
  const agreedUsers = new Set(unanimous.map(userItemOf));
  for (const isMeant of [(name: string) => !isRotation(name), () => true]) {
    for (const user of revivedUsers(state.retired, state.items, outcome())) {
      if (!agreedUsers.has(user)) hold('it would bring a retired password back', (name) => userItemOf(name) === user);
    }
    const exposure = exposureOf(state.items, outcome(), state.hasCertificateLogins);
    if (exposure === undefined) break;
    hold(`it would ${exposureTexts[exposure]}`, isMeant);
  }
  return held;
}

function withFiles(current: Items, declared: Items, due: readonly string[]): Items {
  const needed = due.flatMap((name) => needsOf(name, declared)).filter((name) => !current.has(name));
  const changes = changesTo(declared, [...due, ...needed]);
  // Beside a line for the default user, the directives give that user no password.
  const hasDirective = passwordDirectives.some((name) => changes.has(name));
  if (hasDirective && declared.has(defaultPasswords) && !changes.has(defaultPasswords)) {
    changes.set(defaultPasswords, (changes.has('requirepass') ? declared : current).get(defaultPasswords));
  }
  return withChanges(current, changes);
}

/** Returns the items without which a user cannot be made: its passwords and its roles. */
export function needsOf(name: string, declared: Items): string[] {
  if (!name.startsWith('user ') || !declared.has(name)) return [];
  const roles = / role=([^ ]+)$/.exec(declared.get(name)!)?.[1]!.split(',') ?? [];
  return [passwordsItemOf(name), ...roles.map((role) => `role ${role}`)];
}
