/** Questions about who can log in with a set of items. */
import { crypto } from '../../base/lazy-modules.ts';
import type { Exposure } from '../../commands/call/group.ts';
import { defaultOf, defaultRules, isOpen, type Items, passwordDirectives, passwordsItemOf } from './items.ts';

/** The roster and each backup carry the retired passwords, so only the latest are remembered. */
const retiredCountMax = 500;
const fingerprintDigits = 16;

export const exposureTexts: Readonly<Record<Exposure, string>> = {
  everybody: 'let everybody in, without a password',
  nobody: 'let nobody in',
};

/** Returns the `user NAME` item that an item belongs to; undefined for roles and ordinary directives. */
export function userItemOf(name: string): string | undefined {
  if (passwordDirectives.includes(name)) return defaultRules;
  return /^(user|passwords) /.test(name) ? name.replace(/^\w+/, 'user') : undefined;
}

export function isAboutAccess(name: string): boolean {
  return name.startsWith('role ') || userItemOf(name) !== undefined;
}

/** Returns whether a change lets everybody in, or nobody. With `hasCertificateLogins` a user needs no password rule. */
export function exposureOf(before: Items, after: Items, hasCertificateLogins: boolean): Exposure | undefined {
  const allRights = defaultOf(defaultRules, after);
  const givesAllRights = after.get(defaultRules) === allRights && before.get(defaultRules) !== allRights;
  const dropsPassword = enabledUsers(after)
    .map(passwordsItemOf)
    .some((name) => after.get(name) === 'nopass' && before.get(name)?.startsWith('#'));
  if (dropsPassword || (isOpen(after) && (!isOpen(before) || givesAllRights))) return 'everybody';
  const hasLogin = (items: Items): boolean =>
    enabledUsers(items).some((user) => hasCertificateLogins || items.get(passwordsItemOf(user)));
  return hasLogin(before) && !hasLogin(after) ? 'nobody' : undefined;
}

/** Returns the fingerprints of the passwords that are retired after a change, oldest first. */
export function retiredAfter(retired: readonly string[], before: Items, after: Items): string[] {
  const working = fingerprintsOf(after);
  const known = new Set([...retired, ...fingerprintsOf(before).keys()]);
  return [...known].filter((fingerprint) => !working.has(fingerprint)).slice(-retiredCountMax);
}

/** Returns the `user NAME` items of the users to whom a change gives a retired password. */
export function revivedUsers(retired: readonly string[], before: Items, after: Items): string[] {
  if (retired.length === 0) return [];
  const [former, next] = [fingerprintsOf(before), fingerprintsOf(after)];
  return [...new Set(retired.filter((each) => !former.has(each)).flatMap((each) => next.get(each) ?? []))];
}

function enabledUsers(items: Items): string[] {
  return [...items.keys()].filter((name) => name.startsWith('user ') && /^on( |$)/.test(items.get(name)!));
}

/** Maps a fingerprint of each working password to its user's item. */
function fingerprintsOf(items: Items): Map<string, string> {
  return new Map(
    enabledUsers(items).flatMap((user) => {
      const hashes = items.get(passwordsItemOf(user))?.match(/#\w+/g) ?? [];
      return hashes.map((hash) => [crypto().hash('sha256', `${user} ${hash}`).slice(0, fingerprintDigits), user]);
    }),
  );
}
