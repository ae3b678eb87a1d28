/** Decides which saved users and settings come back with the data, beside what the server's own files declare. */
import type { SavedSettings } from '../../persistence/rdb/saved-settings.ts';
import { runsAsDeclared } from './differences.ts';
import {
  changesTo, defaultOf, defaultPasswords, defaultRules, type Digests, digestsOf, isDirective, type Items, itemsOfUsers,
  loginItems, passwordDirectives, updated, withChanges,
} from './items.ts';
import { exposureOf, isAboutAccess } from './logins.ts';
import { lacksMajority, loneAmong, type Majority, waitingAmong, withAwaited } from './proposals.ts';
import { changedSince, type Files, type Resolution, resolveSettings, type State } from './resolve-settings.ts';

export interface Restore {
  readonly saved: SavedSettings;
  readonly files: Files;
  readonly running: State;
  /** Whether the data is the deployment's own, so that what its files no longer name has been removed from them. */
  readonly isOwn: boolean;
  /** Undefined on a server that has run alone before, whose files need nobody's agreement. */
  readonly majority: Majority | undefined;
}

export interface Restored extends Pick<Resolution, 'items' | 'held'> {
  /** What has been taken from files. */
  readonly declared: Digests;
}

/**
 * A group gets what was saved, and on top of it what has changed in the files of a majority since. Another deployment
 * keeps its default user.
 */
export function restoredInGroup({ saved, files, running, isOwn, majority }: Restore): Restored {
  const { declared } = resolveSettings({ files });
  const [former, digests] = [new Map(Object.entries(saved.declared)), digestsOf(declared)];
  const changed = changedSince(former, digests, files);
  const items = savedItems(saved, running.items);
  const hasLogin = isOwn && items.has(defaultRules);
  const wanted = changed.filter((name) => (isOwn || declared.has(name)) && (hasLogin || !loginItems.includes(name)));
  const lone = majority === undefined ? [] : waitingAmong(wanted, loneAmong(wanted, digests, majority), declared);
  const due = wanted.filter((name) => !lone.includes(name));
  const passwordItems = [...passwordDirectives, defaultPasswords];
  const hashes = items.get(defaultPasswords);
  const hashesOfFiles = withChanges(running.items, changesTo(declared, passwordItems)).get(defaultPasswords);
  const filesFit = hashes === 'nopass' || hashes === hashesOfFiles;
  if (hasLogin && (filesFit || passwordItems.some((name) => due.includes(name)))) due.push(...passwordItems);
  // A password that no file has is known only by its hash, so requirepass is empty then.
  const kept = hasLogin ? hashes === running.items.get(defaultPasswords) ? passwordDirectives : [] : loginItems;
  const current = { ...running, items: updated(items, running.items, kept), retired: saved.retired ?? [] };
  if (exposureOf(running.items, current.items, running.hasCertificateLogins) === 'nobody') {
    due.push(...[...declared.keys()].filter(isAboutAccess));
  }
  const resolution = resolveSettings({ files, current, due, isRequested: !isOwn });
  const waiting = lone.filter((name) => !runsAsDeclared(name, declared, resolution.items));
  return {
    items: resolution.items,
    held: new Map([...waiting.map((name) => [name, lacksMajority] as const), ...resolution.held]),
    declared: withAwaited(updated(digests, former, waiting), majority ?? new Map()),
  };
}

/** Any other server goes by its files at each start, so it only gets the users and roles that those do not name. */
export function restoredOnServer({ saved, files, isOwn }: Omit<Restore, 'running' | 'majority'>): Items {
  const { declared } = resolveSettings({ files });
  const isRemoved = (name: string): boolean => isOwn && name in saved.declared && !name.startsWith('role ');
  const isRestored = (name: string): boolean => !loginItems.includes(name) && !declared.has(name) && !isRemoved(name);
  return new Map([...itemsOfUsers(saved.users)].filter(([name]) => isRestored(name)));
}

/** Returns the saved users, and a value for each directive that this release knows. */
function savedItems({ users, directives }: SavedSettings, running: Items): Items {
  const items = itemsOfUsers(users);
  for (const name of running.keys().filter(isDirective)) items.set(name, directives[name] ?? defaultOf(name, running)!);
  return items;
}
