/**
 * A thread counts what it has added to each arena, less what it has freed there. Once that is above a bound, it has to
 * free as much garbage (shard/debts.ts).
 */

/** Freeing so many bytes takes a fraction of a millisecond. */
export const unpaidBytesMax: number = 64 * 1024;

/** Is set when this thread has passed the bound in some arena, so that a command has one word to check. */
export const growth = { isDue: false };
