/**
 * Copies bytes eight at a time. The native call takes 35 ns for 64 bytes, and 210 ns for a kilobyte between shared
 * memories that are aligned differently to eight bytes; this takes 11 and 110 ns. When V8 has optimized the code, the
 * BigInts are plain words and nothing is allocated. The copier needs a DataView of either side and is only useful for
 * many copies between the same memories (byte-views.ts).
 */
import { ViewCache } from './byte-views.ts';
import { copyByFill, copyBytes } from './copy-bytes.ts';

/** The length up to which a copy by words is faster than any native one. */
export const WORDS_MOST_BYTES = 256;
const LEAST_BYTES = 8;
const BLOCK_BYTES = 32;
/** If both sides are aligned alike to eight bytes, the native call is faster beyond this length. */
const ALIKE_MOST_BYTES = 400;
/** Otherwise a fill is faster beyond this one. */
const UNLIKE_MOST_BYTES = 1200;

export class WordCopier {
  readonly #sources = new ViewCache();
  readonly #targets = new ViewCache();

  /** Tells the view of the next target, which saves looking it up. */
  expect(target: Uint8Array, view: DataView): void {
    this.#targets.take(target, view);
  }

  copy(target: Uint8Array, to: number, source: Uint8Array, from: number, length: number): void {
    if (length < LEAST_BYTES) {
      for (let i = 0; i < length; i++) target[to + i] = source[from + i]!;
    } else if (length > ALIKE_MOST_BYTES && (((to + target.byteOffset) ^ (from + source.byteOffset)) & 7) === 0) {
      copyBytes(target, to, source, from, length);
    } else if (length > UNLIKE_MOST_BYTES) {
      copyByFill(target, to, source, from, length);
    } else {
      const sourceView = this.#sources.ofRepeated(source);
      const targetView = this.#targets.ofRepeated(target);
      if (sourceView === undefined || targetView === undefined) copyBytes(target, to, source, from, length);
      else copyWords(targetView, to, sourceView, from, length);
    }
  }
}

/** Copies eight bytes or more. */
export function copyWords(target: DataView, to: number, source: DataView, from: number, length: number): void {
  if (length <= 2 * LEAST_BYTES) {
    target.setBigInt64(to, source.getBigInt64(from, true), true);
    return target.setBigInt64(to + length - 8, source.getBigInt64(from + length - 8, true), true);
  }
  let at = 0;
  for (; at <= length - BLOCK_BYTES; at += BLOCK_BYTES) {
    target.setBigInt64(to + at, source.getBigInt64(from + at, true), true);
    target.setBigInt64(to + at + 8, source.getBigInt64(from + at + 8, true), true);
    target.setBigInt64(to + at + 16, source.getBigInt64(from + at + 16, true), true);
    target.setBigInt64(to + at + 24, source.getBigInt64(from + at + 24, true), true);
  }
  for (; at <= length - 8; at += 8) target.setBigInt64(to + at, source.getBigInt64(from + at, true), true);
  // The last eight bytes are copied as one word. It may overlap the word before, which does no harm.
  if (at < length) target.setBigInt64(to + length - 8, source.getBigInt64(from + length - 8, true), true);
  return undefined;
}

/** Copies fewer than eight bytes. */
export function copyFew(target: DataView, to: number, source: DataView, from: number, length: number): void {
  if (length < 4) {
    for (let at = 0; at < length; at++) target.setUint8(to + at, source.getUint8(from + at));
  } else {
    target.setInt32(to, source.getInt32(from, true), true);
    target.setInt32(to + length - 4, source.getInt32(from + length - 4, true), true);
  }
}
