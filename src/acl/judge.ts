/** Decides whether a user may execute a command, by its name, its keys, its channels and the database. It allocates no memory. */
import type { KeySpec, KeyUse } from '../commands/table/command.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { findKeys, KeyList } from '../commands/table/keys.ts';
import { keyUseOf, optionAt } from '../commands/table/key-uses.ts';
import { flagsOf, Place, placeOf, rows, singleKeyOf } from '../commands/table/table.ts';
import { parseInteger, wordBytes } from '../protocol/ascii.ts';
import type { Request } from '../protocol/request.ts';
import { isSubcommand, judgedAs } from './command-names.ts';
import { Permission } from './patterns.ts';
import type { Selector } from './selector.ts';
import type { User } from './user.ts';

/** The reasons for refusing a command. If a user has several selectors, the reason that comes latest in this order counts. */
export const Denial = { none: 0, database: 1, command: 2, key: 3, channel: 4, sortPattern: 5 } as const;
export type Denial = (typeof Denial)[keyof typeof Denial];

/** The permissions that are needed for each command, by key specification. */
const permissionsOf = rows.map(({ keys }) => Uint8Array.from(keys, permissionsOfSpec));
const hasKeys = Uint8Array.from(
  rows,
  (row) => (row.keys.some(({ flags }) => !flags.includes('not_key')) || (row.keys.length === 0 && row.locateKeys !== undefined) ? 1 : 0),
);
/** Holds 1 for each command that works with the database that the client has selected. */
const usesDatabase = Uint8Array.from(rows, (_, id) => (hasKeys[id] === 1 || placeOf[id] === Place.everyShard ? 1 : 0));

/** The permissions that each of a command's `keyUses` needs. */
const permissionsOfUses = rows.map(({ keyUses = [] }) => Uint8Array.from(keyUses, permissionsOfSpec));
const patternOptionOf = rows.map((row) => row.patternOptionOf);
const databaseOptions = rows.map(({ databases }) => (typeof databases === 'object' && 'option' in databases ? [wordBytes(databases.option)] : []));

const found = new KeyList();

/**
 * The quick verdict for most commands. For each command, `shortcuts` has 0 if the command must be judged in full, this value if
 * it is allowed with any arguments, or the Permission that one of the patterns must give for the command's only key.
 */
const always = 4;

/** Returns the quick verdicts of a selector. They are computed again after its rules have changed. */
function shortcutsOf(selector: Selector): Uint8Array {
  return selector.shortcuts ??= Uint8Array.from(rows, (_, id) => shortcutOf(selector, id));
}

function shortcutOf(selector: Selector, id: number): number {
  const isAllowedAlways = selector.commands[judgedAs[id]!] === 1 || (flagsOf[id]! & CommandFlag.no_auth) !== 0;
  const hasMoreToJudge = selector.databases !== undefined ||
    (!selector.hasAllChannels && rows[id]!.channels !== undefined) ||
    patternOptionOf[id] !== undefined || rows[id]!.readsAnyKey === true;
  if (!isAllowedAlways || hasMoreToJudge) return 0;
  if (selector.hasAllKeys || hasKeys[id] === 0) return always;
  if (singleKeyOf[id] === 0) return 0;
  const ofUses = permissionsOfUses[id]!;
  return ofUses.length === 0 ? permissionsOf[id]![0]! : ofUses.reduce((all, permissions) => all | permissions, 0);
}

export class Judge {
  /** The argument that was refused last; 0 if no single argument was the reason. */
  argument = 0;
  #foundFor: Request | undefined;

  /** Returns the reason why the user may not execute the command, if there is one. `db` is the database that the client has selected. */
  judge(user: User, request: Request, db: number): Denial {
    const { selectors } = user;
    for (let i = 0; i < selectors.length; i++) {
      const shortcut = shortcutsOf(selectors[i]!)[request.id]!;
      if (shortcut === always || (shortcut !== 0 && allowsKey(selectors[i]!, request, singleKeyOf[request.id]!, shortcut))) return Denial.none;
    }
    this.#foundFor = undefined;
    this.argument = 0;
    let worst: Denial = Denial.none;
    let argument = 0;
    for (let i = 0; i < selectors.length; i++) {
      this.argument = 0;
      const denial = this.#judgeBy(selectors[i]!, request, db);
      if (denial === Denial.none) return Denial.none;
      if (denial > worst || (denial === worst && this.argument > argument)) {
        worst = denial;
        argument = this.argument;
      }
    }
    this.argument = argument;
    return worst;
  }

  #judgeBy(selector: Selector, request: Request, db: number): Denial {
    const { id } = request;
    if (!selector.hasAllCommands && (flagsOf[id]! & CommandFlag.no_auth) === 0 && !isAllowed(selector, request)) return Denial.command;
    if (selector.databases !== undefined && !this.#hasDatabases(selector.databases, request, db)) return Denial.database;
    if (!selector.hasAllKeys && hasKeys[id] === 1 && !this.#hasKeys(selector, request)) return Denial.key;
    if (!selector.hasAllChannels && rows[id]!.channels !== undefined && !this.#hasChannels(selector, request)) return Denial.channel;
    if (rows[id]!.readsAnyKey === true && !readsAllKeys(selector)) return Denial.key;
    const optionOf = patternOptionOf[id];
    const isDenied = optionOf !== undefined && !readsAllKeys(selector) && optionOf(request) !== undefined;
    return isDenied ? Denial.sortPattern : Denial.none;
  }

  #hasKeys(selector: Selector, request: Request): boolean {
    const { id } = request;
    const single = singleKeyOf[id]!;
    if (single !== 0) return this.#hasKey(selector, request, single, permissionsOfCall(request, permissionsOf[id]![0]!));
    if (this.#foundFor !== request) findKeys(request, found);
    this.#foundFor = request;
    for (let i = 0; i < found.length; i++) {
      if (!this.#hasKey(selector, request, found.at(i), permissionsOfCall(request, permissionsOf[id]![found.specOf(i)]!))) return false;
    }
    return true;
  }

  #hasKey(selector: Selector, request: Request, argument: number, permissions: number): boolean {
    if (allowsKey(selector, request, argument, permissions)) return true;
    this.argument = argument;
    return false;
  }

  #hasChannels({ channels }: Selector, request: Request): boolean {
    const kind = rows[request.id]!.channels;
    const end = kind === 'one' ? 2 : request.argc;
    for (let argument = 1; argument < end; argument++) {
      const [offset, length] = [request.offset(argument), request.length(argument)];
      const isFound = channels.some((pattern) =>
      (kind === 'patterns' ? pattern.is(request.bytes, offset, length) : pattern.matches(request.bytes, offset, length)));
      if (isFound) continue;
      this.argument = argument;
      return false;
    }
    return true;
  }

  /** Checks the selected database, if the command uses it, and the databases that the command names. */
  #hasDatabases(databases: ReadonlySet<number>, request: Request, db: number): boolean {
    const { databases: named = [] } = rows[request.id]!;
    if (named === 'all' || (usesDatabase[request.id] === 1 && !databases.has(db))) return false;
    const places = 'option' in named ? placesBehind(optionAt(request, databaseOptions[request.id]!)) : named;
    const refused = places.find((argument) => {
      const number = argument < request.argc ? parseInteger(request.bytes, request.offset(argument), request.length(argument)) : NaN;
      return !Number.isNaN(number) && !databases.has(number);
    });
    this.argument = refused ?? 0;
    return refused === undefined;
  }
}

/** Returns the patterns of the keys of a database that a user may use with a command that finds its keys by itself; undefined for all keys. */
export function keyPatternsOf(user: User, id: number, use: 'read' | 'write', db = 0): string[] | undefined {
  const selectors = user.selectors.filter(({ hasAllCommands, commands, firstArguments, databases }) =>
    (hasAllCommands || commands[judgedAs[id]!] === 1 || firstArguments.has(judgedAs[id]!)) && databases?.has(db) !== false);
  if (selectors.some(({ hasAllKeys }) => hasAllKeys)) return undefined;
  return selectors.flatMap(({ keys }) => keys.filter(({ permissions }) => (permissions & Permission[use]) !== 0).map(({ text }) => text));
}

/** A key of a call, and the bits of Permission for what the call does to it. */
export interface KeyArgument {
  readonly position: number;
  readonly permissions: number;
}

export function keyArgumentsOf(request: Request): KeyArgument[] {
  if (hasKeys[request.id] === 0) return [];
  const keys: KeyArgument[] = [];
  findKeys(request, found);
  for (let i = 0; i < found.length; i++) {
    keys.push({ position: found.at(i), permissions: permissionsOfCall(request, permissionsOf[request.id]![found.specOf(i)]!) || Permission.read });
  }
  return keys;
}

/** Whether a selector has a command and the database that it uses, whatever its keys are. */
export function concerns(selector: Selector, request: Request, db: number): boolean {
  return isAllowed(selector, request) && (usesDatabase[request.id] === 0 || selector.databases?.has(db) !== false);
}

/** Whether a selector has a pattern for the key, and for any of what is done to it. */
export function namesKey({ keys }: Selector, request: Request, { position, permissions }: KeyArgument): boolean {
  const [offset, length] = [request.offset(position), request.length(position)];
  return keys.some((pattern) => (pattern.permissions & permissions) !== 0 && pattern.matches(request.bytes, offset, length));
}

function allowsKey({ keys }: Selector, request: Request, argument: number, permissions: number): boolean {
  for (let i = 0; i < keys.length; i++) {
    const pattern = keys[i]!;
    if ((pattern.permissions & permissions) === permissions && pattern.matches(request.bytes, request.offset(argument), request.length(argument))) {
      return true;
    }
  }
  return false;
}

function isAllowed({ commands, firstArguments }: Selector, request: Request): boolean {
  const id = judgedAs[request.id]!;
  if (commands[id] === 1) return true;
  const words = firstArguments.get(id);
  const at = isSubcommand(id) ? 2 : 1;
  return words !== undefined && request.argc > at && words.has(request.text(at).toLowerCase());
}

function readsAllKeys({ hasAllKeys, keys }: Selector): boolean {
  return hasAllKeys || keys.some(({ text, permissions }) => text === '*' && (permissions & Permission.read) !== 0);
}

function permissionsOfSpec({ flags }: KeySpec | KeyUse): number {
  const writes = flags.includes('insert') || flags.includes('delete') || flags.includes('update');
  return (flags.includes('access') ? Permission.read : 0) | (writes ? Permission.write : 0);
}

/** Returns the permissions that this call needs. `permissions` are those of the key's specification. */
function permissionsOfCall(request: Request, permissions: number): number {
  const use = keyUseOf(request);
  return use < 0 ? permissions : permissionsOfUses[request.id]![use]!;
}

/** Returns the place of an option's value; none if the call has no such option. */
function placesBehind(option: number): readonly number[] {
  return option === 0 ? [] : [option + 1];
}
