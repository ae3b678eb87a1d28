/** Compares a member's files with what runs. */
import { fromBytes } from '../../base/text-file.ts';
import type { Consequences, Difference } from '../../commands/call/group.ts';
import { type ConfigValues, optionsByName } from '../../config/options.ts';
import { secretPaths } from '../../config/secret-files.ts';
import { defaultOf, defaultPasswords, isDirective, isSecret, type Items, namesIn, namesText } from './items.ts';
import { exposureTexts } from './logins.ts';
import type { Resolution } from './resolve-settings.ts';

/** The directives that name files with a group's passwords. They take effect together with those. */
export const passwordFileDirectives = ['requirepass-file', 'requirepass-second-file', 'user-password-file'] as const;

export function runsAsDeclared(name: string, files: Items, running: Items): boolean {
  return (files.get(name) ?? defaultOf(name, running)) === running.get(name);
}

/** Returns the items that the files decide: those that they name, or did when they were last applied. */
export function decidedNames(files: Items, applied: Items): Set<string> {
  return new Set([...namesIn(files, applied), ...files.has('requirepass') ? [defaultPasswords] : []]);
}

export function groupDifferences(files: Items, applied: Items, running: Items): Difference[] {
  const decided = decidedNames(files, applied);
  // A user that only one side has is one difference.
  const isOfItsOwn = (name: string): boolean => !name.startsWith('passwords ') || name === defaultPasswords || files.has(name) === running.has(name);
  return namesIn(files, running).filter((name) => !runsAsDeclared(name, files, running) && isOfItsOwn(name)).toSorted().map((name) => {
    const [inFiles, inForce] = [files, running].map((items) => (items.has(name) ? shown(name, fromBytes(items.get(name)!)) : null));
    return { name: fromBytes(name), remedy: decided.has(name) ? 'apply' : 'prune', files: inFiles!, running: inForce! };
  });
}

/** Returns the member's own directives that have changed in its files since its start, and are not in force. */
export function ownDifferences(files: ConfigValues, atStart: ConfigValues, running: ConfigValues): Difference[] {
  const followed = new Set<string>(['group', ...passwordFileDirectives, ...secretPaths(running).keys()]);
  return [...optionsByName.values()].flatMap(({ name, alias, option }): Difference[] => {
    if (alias !== undefined || option.groupWide || followed.has(name) || files[name] === atStart[name]) return [];
    const [text, before, now] = [files, atStart, running].map((values) => option.format(values[name]));
    return text === before || text === now ? [] : [{ name, remedy: 'restart', files: shown(name, text!), running: shown(name, now!) }];
  });
}

export function consequencesOf({ exposure, revived }: Resolution): Consequences {
  const warnings = [
    ...exposure === undefined ? [] : [exposureTexts[exposure]],
    ...revived.length === 0 ? [] : [`bring back a retired password of ${namesText(revived)}`],
  ];
  return { exposure, warnings };
}

/** Returns which changes are held back and why, for the log; undefined if none is. */
export function heldText(held: Resolution['held']): string | undefined {
  const byReason = Map.groupBy(held.keys(), (name) => held.get(name)!);
  const parts = Array.from(byReason, ([reason, names]) => `${namesText(names)} is held back, since ${reason}`);
  return held.size === 0 ? undefined : `The change of ${parts.join('; that of ')}`;
}

function shown(name: string, value: string): string {
  const hasNone = value === '' || (value === 'nopass' && !isDirective(name));
  return isSecret(name) && !hasNone ? '(secret)' : value;
}
