/** Seeded values: text that shrinks tenfold, and noise that does not shrink. */
import { noise } from '../../support/noise.ts';
import type { Pick } from '../pick.ts';

const pool = noise(2 ** 21);
const [bytes, digits] = [pool.toString('latin1'), pool.toString('hex')];

/** Repetitions within such a block are close enough for any compressor. */
const blockBytes = 256 * 1024;

/** Returns hex digits that repeat eight times, so a value shrinks by itself, without a dictionary. */
export function text(pick: Pick, length: number): string {
  if (length > blockBytes) return text(pick, blockBytes) + text(pick, length - blockBytes);
  return ''.padEnd(length, pieceOf(pick, digits, Math.ceil(length / 8)));
}

/** Returns up to 2 MB. */
export function noiseText(pick: Pick, length: number): string {
  return pieceOf(pick, bytes, length);
}

export function document(pick: Pick, length: number): string {
  const lines = Array.from({ length: Math.ceil(length / 2000) }, () => ({ note: text(pick, Math.min(length, 2000)) }));
  return JSON.stringify({ count: 0, lines });
}

/** Returns one of 100 members, so that sets and their unions keep their compact encodings. */
export function member(pick: Pick): string {
  return String(pick.below(100)).padStart(60, 'a member of ');
}

function pieceOf(pick: Pick, source: string, length: number): string {
  const start = pick.below(source.length - length + 1);
  return source.slice(start, start + length);
}
