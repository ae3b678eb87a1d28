/** Decides which saved users and settings come back with the data, beside what the server's own files declare. */
import type { SavedSettings } from '../../persistence/rdb/saved-settings.ts';
import {
  type Changes, changesTo, defaultOf, defaultPasswords, defaultRules, digestsOf, isOpen, type Items, itemsOfUsers, loginItems, namesIn,
  passwordDirectives, withChanges,
} from './items.ts';

export interface Restore {
  readonly saved: SavedSettings;
  readonly files: Items;
  readonly running: Items;
  /** Whether the data is the deployment's own, so that what its files no longer name has been removed from them. */
  readonly isOwn: boolean;
}

/** A group gets what was saved, and on top of it what has changed in its files since. Another deployment keeps its default user. */
export function restoredInGroup({ saved, files, running, isOwn }: Restore): Changes {
  const items = new Map([...itemsOfUsers(saved.users), ...Object.entries(saved.directives).filter(([name]) => running.has(name))]);
  const digests = digestsOf(files);
  const hasChanged = (name: string): boolean => digests.get(name) !== saved.declared[name] && (isOwn || files.has(name));
  const valueOf = (name: string): string | undefined => (hasChanged(name) ? files : items).get(name);
  const changes = new Map(namesIn(items, files, running).filter((name) => !loginItems.includes(name)).map((name) => [name, valueOf(name)]));
  if (!isOwn || !items.has(defaultRules)) return changes;

  const passwordItems = [...passwordDirectives, defaultPasswords];
  const hashes = items.get(defaultPasswords);
  const byFiles = changesTo(files, passwordItems).set(defaultRules, valueOf(defaultRules));
  // A password that no file has is known only by its hash, so requirepass is empty then.
  const bySaved = changesTo(items, hashes === running.get(defaultPasswords) ? [] : passwordItems).set(defaultRules, valueOf(defaultRules));
  const filesFit = hashes === 'nopass' || hashes === (files.get(defaultPasswords) ?? defaultOf(defaultPasswords, files));
  const login = filesFit || passwordItems.some(hasChanged) ? byFiles : bySaved;
  const opens = isOpen(withChanges(running, login)) && !isOpen(items);
  return new Map([...changes, ...opens ? changesTo(items, loginItems) : login]);
}

/** Any other server goes by its files at each start, so it only gets the users and roles that those do not name. */
export function restoredOnServer({ saved, files, isOwn }: Omit<Restore, 'running'>): Items {
  const isRemoved = (name: string): boolean => isOwn && name in saved.declared && !name.startsWith('role ');
  return new Map([...itemsOfUsers(saved.users)].filter(([name]) => !loginItems.includes(name) && !files.has(name) && !isRemoved(name)));
}
