/**
 * Users and a group's directives as a map of items, each of which changes by itself. Texts have one character a byte.
 *
 *   maxmemory        its value, as CONFIG GET gives it
 *   role NAME        its rules
 *   user NAME        its rules without the passwords
 *   passwords NAME   the hashes of that user's passwords, or `nopass`
 *
 * Files have only the items that they name. A running server has all.
 */
import { hashRuleOf, withSecondPassword } from '../../acl/second-password.ts';
import { ordinaryUser } from '../../acl/user.ts';
import { crypto } from '../../base/lazy-modules.ts';
import { fromBytes } from '../../base/text-file.ts';
import { findOption, isSensitive } from '../../config/options.ts';

export type Items = ReadonlyMap<string, string>;
/** New values. Undefined removes a user or a role, and gives anything else its default. */
export type Changes = ReadonlyMap<string, string | undefined>;
/** The digests of items, by their names. */
export type Digests = ReadonlyMap<string, string>;

export const defaultRules = 'user default';
export const defaultPasswords = 'passwords default';
export const passwordDirectives: readonly string[] = ['requirepass', 'requirepass-second'];
/** The items that decide who can log in as the default user. */
export const loginItems: readonly string[] = [...passwordDirectives, defaultPasswords, defaultRules];

export function isDirective(name: string): boolean {
  return !name.includes(' ');
}

export function isSecret(name: string): boolean {
  return name.startsWith('passwords ') || isSensitive(name);
}

/** Returns the name of the item with the passwords of `user NAME`. */
export function passwordsItemOf(userItem: string): string {
  return userItem.replace('user', 'passwords');
}

/** Returns the items of lines in the form that ACL LIST gives. */
export function itemsOfUsers(lines: readonly string[]): Map<string, string> {
  const items = new Map<string, string>();
  for (const line of lines) {
    const [kind, name, ...rules] = line.split(' ');
    items.set(`${kind} ${name}`, rules.filter((rule) => !isPasswordRule(rule)).join(' '));
    if (kind === 'user') items.set(`passwords ${name}`, rules.filter(isPasswordRule).toSorted().join(' '));
  }
  return items;
}

export function userLinesOf(items: Items): string[] {
  return [...items].flatMap(([name, rules]) => {
    if (name.startsWith('role ')) return [`${name} ${rules}`];
    return name.startsWith('user ') ? [`${name} ${rules} ${items.get(passwordsItemOf(name)) ?? ''}`] : [];
  });
}

/** Returns the value of a `passwords` item. Empty passwords do not count. */
export function hashesOf(passwords: readonly string[]): string {
  const distinct = [...new Set(passwords)].filter((password) => password !== '');
  return distinct.map(hashRuleOf).toSorted().join(' ');
}

/** Returns the value that an item has beside `others` if nothing names it. */
export function defaultOf(name: string, others: Items): string | undefined {
  if (name === defaultRules) return itemsOfUsers([ordinaryUser('default').line]).get(name);
  if (name === defaultPasswords) return others.get('requirepass') ? hashesOf(passwordDirectives.map((each) => others.get(each) ?? '')) : 'nopass';
  const option = findOption(name)?.option;
  return option?.format(option.fallback);
}

export function changesTo(items: Items, names: Iterable<string>): Map<string, string | undefined> {
  return new Map(Array.from(names, (name) => [name, items.get(name)]));
}

/** As with CONFIG SET, another requirepass replaces the passwords of the default user, and another second one only its predecessor. */
export function withChanges(running: Items, changes: Changes): Items {
  const items = new Map(running);
  for (const [name, value = defaultOf(name, running)] of changes) {
    if (value === undefined) items.delete(name);
    else items.set(name, value);
  }
  const [former = '', next = ''] = [running, items].map((each) => each.get('requirepass-second'));
  if (changes.has(defaultPasswords) || items.get('requirepass') !== running.get('requirepass')) {
    items.set(defaultPasswords, changes.get(defaultPasswords) ?? defaultOf(defaultPasswords, items)!);
  } else if (former !== next) {
    const rules = items.get(defaultPasswords)!.split(' ').filter(isPasswordRule);
    items.set(defaultPasswords, withSecondPassword(rules, { requirepass: items.get('requirepass')!, former, next }).toSorted().join(' '));
  }
  return items;
}

/** Whether clients need no password. */
export function isOpen(running: Items): boolean {
  return running.get(defaultPasswords) === 'nopass' && running.get(defaultRules)!.startsWith('on ');
}

export function namesIn(...maps: readonly Items[]): string[] {
  return [...new Set(maps.flatMap((map) => [...map.keys()]))];
}

/** Returns the names that have different values in the two maps, or are in only one. */
export function differingNames(one: Items, other: Items): string[] {
  return namesIn(one, other).filter((name) => one.get(name) !== other.get(name));
}

/** Returns `items` with what `source` has, or lacks, under these names. */
export function updated(items: Items, source: Items, names: readonly string[]): Items {
  const taken = new Set(names);
  return new Map([...[...items].filter(([name]) => !taken.has(name)), ...[...source].filter(([name]) => taken.has(name))]);
}

export function digestsOf(items: Items): Digests {
  return new Map(Array.from(items, ([name, value]) => [name, crypto().hash('sha256', JSON.stringify([name, fromBytes(value)]))]));
}

const shownNamesMax = 10;

/** Returns names for the log. One that looks like a password rule is probably one, from an ACL SETUSER without a name. */
export function namesText(names: readonly string[]): string {
  const shown = names.slice(0, shownNamesMax).map((name) => fromBytes(name.replace(/ [<>#!].*/s, ' (redacted)')));
  return `${shown.join(', ')}${names.length > shownNamesMax ? ' and more' : ''}`;
}

export function isPasswordRule(rule: string): boolean {
  return rule === 'nopass' || rule.startsWith('#');
}
