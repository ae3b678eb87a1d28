/**
 * A block with a list of byte strings: their number, then the length and the bytes of each, aligned to words. An empty list is the
 * address 0. Outside the arena, keys and labels are strings with one character for each byte.
 */
import { keySlot } from '../../base/crc16.ts';
import { type Arena, Purpose } from '../../memory/arena.ts';
import { latin1 } from '../../protocol/ascii.ts';

export function bytesOf(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

export function slotOfKey(key: string): number {
  return keySlot(bytesOf(key), 0, key.length);
}

/** Throws ArenaFullError. */
export function storeTexts(arena: Arena, texts: readonly string[]): number {
  if (texts.length === 0) return 0;
  const block = arena.alloc(texts.reduce((words, text) => words + wordsOf(text.length), 1) * 4, Purpose.structure);
  const { i32, u8 } = arena;
  let at = block * 2;
  i32[at++] = texts.length;
  for (const text of texts) {
    i32[at] = text.length;
    u8.set(bytesOf(text), (at + 1) * 4);
    at += wordsOf(text.length);
  }
  return block;
}

export function loadTexts({ i32, u8 }: Arena, block: number): string[] {
  const texts: string[] = [];
  for (let left = block === 0 ? 0 : i32[block * 2]!, at = block * 2 + 1; left > 0; left--, at += wordsOf(i32[at]!)) {
    texts.push(latin1(u8, (at + 1) * 4, i32[at]!));
  }
  return texts;
}

export function freeTexts(arena: Arena, block: number): void {
  if (block !== 0) arena.free(block, Purpose.structure);
}

function wordsOf(length: number): number {
  return 1 + Math.ceil(length / 4);
}
