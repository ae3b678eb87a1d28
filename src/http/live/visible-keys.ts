/** SCAN shows a user the names of all keys. The key browser gets only those that the user's rules allow. */
import type { User } from '../../acl/user.ts';
import { encodeWords } from '../../protocol/encode-request.ts';
import { valueOf } from '../replies.ts';

/** Takes a reply to SCAN, and returns it without the other keys. */
export function withVisibleKeys(reply: Buffer, user: User | undefined, db: number): Buffer {
  const selectors = user?.selectors.filter(({ databases }) => databases?.has(db) !== false) ?? [];
  const value = selectors.some(({ hasAllKeys }) => hasAllKeys) ? undefined : valueOf(reply);
  if (!Array.isArray(value)) return reply;
  const [cursor, names] = value as [Buffer, Buffer[]];
  const patterns = selectors.flatMap(({ keys }) => keys);
  const visible = names.filter((name) => patterns.some((pattern) => pattern.matches(name, 0, name.length)));
  return Buffer.concat([Buffer.from(`*2\r\n$${cursor.length}\r\n${String(cursor)}\r\n`), encodeWords(visible)]);
}
