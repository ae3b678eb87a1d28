/** Tells at a glance the values that their client has compressed or encrypted, which are not worth a try. */
import type { Arena } from '../memory/arena.ts';
import { typeOf, valueLength, valueOffset, ValueType } from './entry.ts';

const probedBytesMax = 96;
/** Random bytes have about so many different ones, less four standard deviations. Text has far fewer. */
const distinctMin = Uint8Array.from(
  { length: probedBytesMax + 1 },
  (_, count) => 0.85 * 256 * (1 - Math.exp(-count / 256)),
);

/** Has for each byte the number of the last probe that has seen it. */
const seen = new Int32Array(256);
let probe = 0;

/** Looks at the middle of a value, since a header may come first. */
export function middleLooksRandom(bytes: Uint8Array, offset: number, length: number): boolean {
  const middle = Math.max(0, length - probedBytesMax) >> 1;
  return looksRandom(bytes, offset + middle, length - middle);
}

export function isRandomString(arena: Arena, entry: number): boolean {
  if (typeOf(arena, entry) !== ValueType.string) return false;
  return middleLooksRandom(arena.u8, valueOffset(arena, entry), valueLength(arena, entry));
}

/** Looks at the first bytes of a range. */
export function looksRandom(bytes: Uint8Array, offset: number, length: number): boolean {
  const count = Math.min(length, probedBytesMax);
  let distinct = 0;
  probe = (probe + 1) & 0x3fffffff;
  for (let i = 0; i < count; i++) {
    const byte = bytes[offset + i]!;
    distinct += Number(seen[byte] !== probe);
    seen[byte] = probe;
  }
  return distinct >= distinctMin[count]!;
}
