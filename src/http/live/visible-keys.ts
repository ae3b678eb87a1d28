/** SCAN shows a user the names of all keys. The key browser gets only those that the user's rules allow. */
import type { User } from '../../acl/user.ts';
import { encodeWords } from '../../protocol/encode-request.ts';
import type { KeyReport, ShownKey } from '../http-host.ts';
import { valueOf } from '../replies.ts';

/** Takes a reply to SCAN, and returns it without the other keys. */
export function withVisibleKeys(reply: Buffer, user: User | undefined, db: number): Buffer {
  const value = user?.isRestricted === false ? undefined : valueOf(reply);
  if (!Array.isArray(value)) return reply;
  const [cursor, names] = value as [Buffer, Buffer[]];
  const visible = names.filter((name) => isVisibleKey(user, db, name.toString('latin1')));
  return Buffer.concat([Buffer.from(`*2\r\n$${cursor.length}\r\n${String(cursor)}\r\n`), encodeWords(visible)]);
}

/** Returns those of the largest keys that a user may see, with the sizes that MEMORY USAGE tells that user. */
export function visibleLargest(keys: KeyReport['largest'], user: User | undefined): ShownKey[] {
  return keys
    .filter(({ db, name }) => isVisibleKey(user, db, name))
    .map(({ restrictedBytes, ...key }) => (user?.isRestricted === false ? key : { ...key, bytes: restrictedBytes }))
    .toSorted((a, b) => b.bytes - a.bytes);
}

function isVisibleKey(user: User | undefined, db: number, name: string): boolean {
  const bytes = Buffer.from(name, 'latin1');
  return (user?.selectors ?? []).some(({ databases, hasAllKeys, keys }) =>
    databases?.has(db) !== false && (hasAllKeys || keys.some((pattern) => pattern.matches(bytes, 0, bytes.length))));
}
