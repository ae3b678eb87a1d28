/** The hash slot of a key that is a string or a Buffer, for code off the hot path. The hot path uses crc16.ts. */
import calculateSlot from 'cluster-key-slot';
import { keySlot } from './crc16.ts';

/** Returns the hash slot, 0 to 16383. A string counts as its UTF-8 bytes. */
export function slotOfKey(key: string | Buffer): number {
  const bytes = Buffer.from(key);
  const open = bytes.indexOf('{');
  // Behind empty braces, as in `{}a}`, the package finds a hash tag where Redis hashes the whole key.
  return open >= 0 && bytes.indexOf('}', open) === open + 1 ? keySlot(bytes, 0, bytes.length) : calculateSlot(bytes);
}
