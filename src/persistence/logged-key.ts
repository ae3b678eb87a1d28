/** Recognizes the commands of a log that do nothing but give a key a whole value and its expiry. */
import { INT64_MAX } from '../base/int64.ts';
import { FoundKey } from './rdb/found-key.ts';
import type { ValueInFile } from './value-in-file.ts';

type Place = Pick<ValueInFile, 'path' | 'offset' | 'length'>;

/** Such a command has at most so many words. */
export const loggedKeyWordsMax = 6;

/**
 * Returns the key that a command makes, without its database and slot, or undefined for any other command. `before` and
 * `behind` are the words around the argument at `place`, in latin1.
 */
export function loggedKey(before: readonly string[], place: Place, behind: readonly string[]): FoundKey | undefined {
  const [name = '', key = '', ttl = ''] = before;
  const command = `${name.toUpperCase()} ${before.length}`;
  const options = behind.join('|').toUpperCase();
  if (command === 'RESTORE 3' && options === 'REPLACE|ABSTTL') return keyOf(key, ttl, { ...place, form: 'payload' });
  if (command !== 'SET 2') return undefined;
  const value = { ...place, form: 'string', keepsExpiry: options === 'KEEPTTL' } as const;
  if (behind.length === 0 || value.keepsExpiry) return keyOf(key, '0', value);
  return /^PXAT\|[1-9]\d*$/.test(options) ? keyOf(key, behind.at(-1)!, value) : undefined;
}

function keyOf(key: string, expiresAt: string, value: ValueInFile): FoundKey | undefined {
  if (!/^\d{1,19}$/.test(expiresAt) || BigInt(expiresAt) > INT64_MAX) return undefined;
  const found = new FoundKey();
  found.name(Buffer.from(key, 'latin1'), BigInt(expiresAt));
  found.inFile = value;
  return found;
}
