/** How a look-up reaches the thread's loans of cold values (eviction/cold-loans.ts). */
import type { Keyspace } from './keyspace.ts';

export interface Lender {
  /** Brings a cold value back, and returns its entry. Throws ColdReadError or ArenaFullError. */
  lend(keyspace: Keyspace, db: number, slot: number, entry: number): number;
  /** Keeps all values of the current command plain until it ends. */
  holdAll(): void;
}

/** There is no lender outside commands, where a value that comes back stays plain. */
export const lending: { lender: Lender | undefined } = { lender: undefined };

/**
 * A command that uses the entries of more than three keys at once calls this before it looks them up. It must look
 * them all up before it writes or replies, since it is refused if the process has no room for their plain values.
 */
export function holdAllValues(): void {
  lending.lender?.holdAll();
}
