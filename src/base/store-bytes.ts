/**
 * Copies what a client has sent into a shard's memory. One copier serves all calls, since they copy from one large memory to
 * another many times.
 */
import { copyUnshared } from './copy-bytes.ts';
import { WordCopier, WORDS_MOST_BYTES } from './word-copier.ts';

const copier = new WordCopier();

export function storeBytes(target: Uint8Array, targetOffset: number, source: Uint8Array, offset: number, length: number): void {
  const isForNative = length > WORDS_MOST_BYTES && source.buffer instanceof ArrayBuffer;
  if (isForNative) copyUnshared(target, targetOffset, source, offset, length);
  else copier.copy(target, targetOffset, source, offset, length);
}
