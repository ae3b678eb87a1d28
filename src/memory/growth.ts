/**
 * A thread counts what it has added to each arena, less what it has freed there. Once that is above a bound, it has to
 * free as much garbage (shard/debts.ts).
 */
import { PAGE_BYTES } from './layout.ts';

/** Freeing so many bytes takes a fraction of a millisecond. */
export const unpaidBytesMax: number = 64 * 1024;

/** Is set when this thread has passed the bound in some arena, so that a command has one word to check. */
export const growth = { isDue: false };

/**
 * The pages that the command in hand may still take in all arenas, or -1 for any number. The limit of the process sets
 * it for a client's write, since SETRANGE, COPY or a script can take more than that limit has in reserve.
 *
 * A write that cannot be undone reserves its memory before its first change. From then on it is refused no page.
 */
export const allowance = { pages: -1, isReserved: false };

/** The bound of a small write may overstate it by so much. */
const overstatedBytes = 12 * 2 ** 20;

/** Returns false if the allowance has no room for a write of about so many bytes. */
export function reserveAllowance(bytes: number): boolean {
  if (allowance.pages < 0) return true;
  const fits = allowance.pages > 0 && bytes <= allowance.pages * PAGE_BYTES + overstatedBytes;
  allowance.isReserved ||= fits;
  return fits;
}
