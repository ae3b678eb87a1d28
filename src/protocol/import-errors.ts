/** The errors with which a server refuses the writes of `tessera import` (channel/import-guards.ts). */

export function guardTripped(db: number): string {
  return `IMPORTGUARD a client has written to database ${db}`;
}

export function guardNotArmed(db: number): string {
  return `IMPORTGUARD this server has not seen all writes to database ${db} since the import began`;
}
