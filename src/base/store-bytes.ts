/**
 * Copies what a client has sent into a shard's memory. One copier serves all calls, since they copy from one large memory to
 * another many times.
 */
import { requestViews } from './byte-views.ts';
import { copyUnshared } from './copy-bytes.ts';
import { copyFew, copyWords, WordCopier, WORDS_MOST_BYTES } from './word-copier.ts';

const copier = new WordCopier();

export function storeBytes(target: Uint8Array, targetOffset: number, source: Uint8Array, offset: number, length: number): void {
  const isForNative = length > WORDS_MOST_BYTES && source.buffer instanceof ArrayBuffer;
  if (isForNative) copyUnshared(target, targetOffset, source, offset, length);
  else copier.copy(target, targetOffset, source, offset, length);
}

/** The same for a short piece of a command, into memory whose view is at hand. */
export function storeArgument(
  target: { readonly u8: Uint8Array; readonly view: DataView },
  targetOffset: number,
  source: Uint8Array,
  offset: number,
  length: number,
): void {
  const view = length <= WORDS_MOST_BYTES ? requestViews.ofRecent(source) : undefined;
  if (view === undefined) storeBytes(target.u8, targetOffset, source, offset, length);
  else if (length < 8) copyFew(target.view, targetOffset, view, offset, length);
  else copyWords(target.view, targetOffset, view, offset, length);
}
