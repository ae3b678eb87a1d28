/** Decides with which users and directives a new group begins. */
import { type Digests, digestsOf, isOpen, type Items, loginItems, updated } from './items.ts';
import { runsAsDeclared } from './differences.ts';
import { isAboutAccess } from './logins.ts';
import { loneAmong, type Majority, waitingAmong, withAwaited } from './proposals.ts';
import { resolveSettings, type State } from './resolve-settings.ts';

export interface Founder {
  readonly files: Items;
  readonly running: State;
  /** Whether clients rely on what runs. The other members' files may then only close it, if it is open. */
  readonly hasServed: boolean;
}

export interface FirstItems {
  readonly items: Items;
  readonly declared: Digests;
  /** The items of the founder's files that are left out. */
  readonly dropped: readonly string[];
}

/** What only the founder's files have is removed, unless that would let everybody in, or nobody. */
export function firstItems({ files, running, hasServed }: Founder, majority: Majority): FirstItems {
  const [digests, names, none] = [digestsOf(files), [...files.keys()], new Map<string, string>()];
  let { items } = running;
  if (hasServed) {
    const closing = new Map([...majority].filter(([name]) => isOpen(items) && isAboutAccess(name)));
    return { items, declared: withAwaited(digests, closing), dropped: [] };
  }
  const lone = loneAmong(names, digests, majority);
  // The default user cannot be left out whole, and must not hold up the rest.
  const [login, rest] = [lone.filter(isLogin), waitingAmong(names, lone, files).filter((name) => !isLogin(name))];
  for (const due of [rest, login]) {
    const without = { written: updated(files, none, due), secrets: none, hasAclFile: false };
    items = resolveSettings({ files: without, current: { ...running, items }, due }).items;
  }
  const dropped = [...rest, ...login].filter((name) => !runsAsDeclared(name, files, items));
  return { items, declared: withAwaited(updated(digests, none, dropped), majority), dropped };
}

function isLogin(name: string): boolean {
  return loginItems.includes(name);
}
