/** Tells whether this package runs inside jest, which has a module system of its own. */
import { createRequire } from 'node:module';

export interface Jest {
  requireActual(path: string): unknown;
}

/** Returns the `jest` object if jest has loaded this module. Its variables do not tell: processes that a test starts inherit them. */
export function findJest(): Jest | undefined {
  if (process.env['JEST_WORKER_ID'] === undefined) return undefined;
  try {
    return (createRequire(import.meta.url)('@jest/globals') as { jest: Jest }).jest;
  } catch {
    return undefined;
  }
}
