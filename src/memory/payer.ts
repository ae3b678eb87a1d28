/**
 * The database whose account the blocks that this thread allocates and frees go to, in every arena. A shard names it before each command.
 * Whoever changes keys of another database names that one, and the former again afterwards.
 */

/** The payer of what belongs to no database: search indexes, and the keys of a database that was emptied. */
export const nobody = -1;

export const payer = { db: nobody };

/** Names the payer, and returns the former one. */
export function chargeTo(db: number): number {
  const former = payer.db;
  payer.db = db;
  return former;
}
