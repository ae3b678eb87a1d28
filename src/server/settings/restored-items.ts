/** Decides which saved users and settings come back with the data, beside what the server's own files declare. */
import type { SavedSettings } from '../../persistence/rdb/saved-settings.ts';
import {
  changesTo, defaultOf, defaultPasswords, defaultRules, digestsOf, isDirective, type Items, itemsOfUsers, loginItems,
  passwordDirectives, updated, withChanges,
} from './items.ts';
import { exposureOf, isAboutAccess } from './logins.ts';
import { changedSince, type Files, type Resolution, resolveSettings, type State } from './resolve-settings.ts';

export interface Restore {
  readonly saved: SavedSettings;
  readonly files: Files;
  readonly running: State;
  /** Whether the data is the deployment's own, so that what its files no longer name has been removed from them. */
  readonly isOwn: boolean;
}

/** A group gets what was saved, and on top of it what has changed in its files since. Another deployment keeps its default user. */
export function restoredInGroup({ saved, files, running, isOwn }: Restore): Resolution {
  const { declared } = resolveSettings({ files });
  const changed = changedSince(new Map(Object.entries(saved.declared)), digestsOf(declared), files);
  const items = savedItems(saved, running.items);
  const hasLogin = isOwn && items.has(defaultRules);
  const due = changed.filter((name) => (isOwn || declared.has(name)) && (hasLogin || !loginItems.includes(name)));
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
  return resolveSettings({ files, current, due, isRequested: !isOwn });
}

/** Any other server goes by its files at each start, so it only gets the users and roles that those do not name. */
export function restoredOnServer({ saved, files, isOwn }: Omit<Restore, 'running'>): Items {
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
