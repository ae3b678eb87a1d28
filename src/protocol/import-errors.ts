/** The errors with which a server refuses the writes of `tessera import` (channel/import-guards.ts). */

export const importSuspended = 'TRYAGAIN this server has changed its role since the import began';

export function importRefused(db: number, isTripped: boolean): string {
  return isTripped
    ? `IMPORTGUARD a client has written to database ${db}`
    : `IMPORTGUARD this server has not seen all writes to database ${db} since the import began`;
}
