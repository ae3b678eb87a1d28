/**
 * One member's files may have a mistake. So their change of a user, a role or a directive is only a proposal, until
 * the files of a majority have the same. Directives that the option table calls harmless are the exception.
 */
import { crypto } from '../../base/lazy-modules.ts';
import { findOption } from '../../config/options.ts';
import { runsAsDeclared } from './differences.ts';
import { type Digests, type Items, namesIn } from './items.ts';
import { userItemOf } from './logins.ts';
import { needsOf } from './resolve-settings.ts';

const idDigits = 16;

/** Maps the name of each item to an id that is the same on all members whose files agree on it. */
export type Proposals = ReadonlyMap<string, string>;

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

function unitOf(name: string): string {
  return userItemOf(name) ?? name;
}
