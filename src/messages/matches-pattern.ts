/** Matches channels against patterns that are kept as Latin-1 texts: an array for each would double their memory. */
import { withRoom } from '../base/with-room.ts';
import { Glob } from '../structures/glob.ts';

const isSpecial = Uint8Array.from({ length: 256 }, (_, byte) => Number('*?[\\'.includes(String.fromCharCode(byte))));
const glob = new Glob();
let patternBytes = new Uint8Array(256);

export function matchesPattern(pattern: string, channel: Uint8Array, offset: number, length: number): boolean {
  // Most patterns fail in their literal beginning, and are not copied.
  for (let i = 0; i < pattern.length && isSpecial[pattern.charCodeAt(i)] === 0; i++) {
    if (i === length || pattern.charCodeAt(i) !== channel[offset + i]) return false;
  }
  const bytes = (patternBytes = withRoom(patternBytes, pattern.length));
  for (let i = 0; i < pattern.length; i++) bytes[i] = pattern.charCodeAt(i);
  return glob.of(bytes, 0, pattern.length).matches(channel, offset, length);
}
