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
 * What the limit of the process allows a client's command, until its first write. After that a command or a script
 * runs to its end. A transaction has no allowance: it is admitted or refused whole.
 *
 * `pages` are those that a write may still take in all arenas, or -1 for any number. SETRANGE or COPY can take more
 * than the limit has in reserve. A write that cannot be undone reserves its memory first, and is then refused no page.
 */
export const allowance = { mayRefuse: false, pages: -1, isReserved: false };

export function endAllowance(): void {
  allowance.mayRefuse = false;
  allowance.pages = -1;
}

/** The bound of a small write may overstate it by so much. */
const overstatedBytes = 12 * 2 ** 20;

/** Returns false if the allowance has no room for a write of about so many bytes, and it can still be refused. */
export function reserveAllowance(bytes: number, hasChanged: boolean): boolean {
  if (allowance.pages < 0 || (hasChanged && allowance.isReserved)) return true;
  const fits = allowance.pages > 0 && bytes <= allowance.pages * PAGE_BYTES + overstatedBytes;
  allowance.isReserved ||= fits;
  return fits;
}
