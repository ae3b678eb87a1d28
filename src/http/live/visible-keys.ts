/** SCAN shows a user the names of all keys. The key browser gets only those that the user's rules allow. */
import type { User } from '../../acl/user.ts';
import { encodeWords } from '../../protocol/encode-request.ts';
import { valueOf } from '../replies.ts';

/** Takes a reply to SCAN, and returns it without the other keys. */
export function withVisibleKeys(reply: Buffer, user: User | undefined, db: number): Buffer {
  const value = user?.isRestricted === false ? undefined : valueOf(reply);
  if (!Array.isArray(value)) return reply;
  const [cursor, names] = value as [Buffer, Buffer[]];
  const visible = names.filter((name) => isVisibleKey(user, db, name.toString('latin1')));
  return Buffer.concat([Buffer.from(`*2\r\n$${cursor.length}\r\n${String(cursor)}\r\n`), encodeWords(visible)]);
}

export function isVisibleKey(user: User | undefined, db: number, name: string): boolean {
  const bytes = Buffer.from(name, 'latin1');
  return (user?.selectors ?? []).some(({ databases, hasAllKeys, keys }) =>
    databases?.has(db) !== false && (hasAllKeys || keys.some((pattern) => pattern.matches(bytes, 0, bytes.length))));
}
