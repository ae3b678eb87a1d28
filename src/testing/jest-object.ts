/** Tells whether this package runs inside jest, which has a module system of its own. */
import { createRequire } from 'node:module';

/** Whether jest has loaded this module. Its variables do not tell: processes that a test starts inherit them. */
export function isInJest(): boolean {
  if (process.env['JEST_WORKER_ID'] === undefined) return false;
  try {
    return (createRequire(import.meta.url)('@jest/globals') as { jest?: unknown }).jest !== undefined;
  } catch {
    return false;
  }
}
