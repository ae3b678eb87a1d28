/**
 * One member's files may have a mistake. So their change of a user, a role or a directive is only a proposal, until
 * the files of a majority have the same. Directives that the option table calls harmless are the exception.
 *
 * A group that begins, or restores itself, compares the members' files before it serves. It leaves out what only its
 * primary has, and notes what only the others have as awaited, so that they bring it at once.
 */
import { crypto } from '../../base/lazy-modules.ts';
import { findOption } from '../../config/options.ts';
import { runsAsDeclared } from './differences.ts';
import { type Digests, type Items, namesIn } from './items.ts';
import { userItemOf } from './logins.ts';
import { needsOf } from './resolve-settings.ts';

const idDigits = 16;
const awaitedMark = 'awaited ';

/** Maps the name of each item to an id that is the same on all members whose files agree on it. */
export type Proposals = ReadonlyMap<string, string>;

/** The digest that the files of a majority have for an item; undefined if they lack it. Disputed items are absent. */
export type Majority = ReadonlyMap<string, string | undefined>;

export const lacksMajority = "no majority of the members' files has it";

export function isHarmless(name: string): boolean {
  return findOption(name)?.option.isHarmless === true;
}

/** Returns what the files would change. They remove only what the group has `declared`, that is, taken from files. */
export function proposalsOf(files: Items, running: Items, declared: Digests): Proposals {
  const names = namesIn(files, declared).filter((name) => !isHarmless(name) && !runsAsDeclared(name, files, running));
  const idOf = (name: string): string => crypto().hash('sha256', JSON.stringify([name, files.get(name)]));
  return new Map(names.map((name) => [name, idOf(name).slice(0, idDigits)]));
}

/** Returns those of the `due` items that wait because the `lone` ones do. A user changes whole, and after its roles. */
export function waitingAmong(due: readonly string[], lone: readonly string[], files: Items): string[] {
  const units = new Set(lone.map(unitOf));
  return due.filter((name) => [name, ...needsOf(unitOf(name), files)].some((each) => units.has(unitOf(each))));
}

/** Returns those of the items in which a member's files, with these `digests`, are not the majority's. */
export function loneAmong(names: readonly string[], digests: Digests, majority: Majority): string[] {
  return names.filter((name) => !isHarmless(name) && (!majority.has(name) || majority.get(name) !== digests.get(name)));
}

/** Notes in a group's record of files where the majority has something else. */
export function withAwaited(declared: Digests, majority: Majority): Digests {
  const awaited = [...majority].filter(([name, digest]) => digest !== undefined && digest !== declared.get(name));
  return new Map([...declared, ...awaited.map(([name, digest]) => [name, awaitedMark + digest] as const)]);
}

/** Returns the items that the group awaits of files with these `digests`. */
export function awaitedOf(digests: Digests, declared: Digests | undefined): string[] {
  return [...digests.keys()].filter((name) => declared?.get(name) === awaitedMark + digests.get(name));
}

function unitOf(name: string): string {
  return userItemOf(name) ?? name;
}
