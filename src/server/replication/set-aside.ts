/** Saves a replica's data in a snapshot of its own before a full sync replaces it, if the primary may lack some of it. */
import { join } from 'node:path';
import { readableError } from '../../persistence/file-error.ts';
import { covers, type Lineage, type Reach } from '../../replication/reach.ts';
import type { Host } from '../host.ts';

/** What is needed of the node. */
export type AsideHost = Pick<Host, 'clock' | 'config' | 'logger' | 'persistence' | 'pool'>;

const syncEveryBytes = 4 * 2 ** 20;

/** Throws if the data cannot be saved; it must not be replaced then. */
export async function setAside(host: AsideHost, reach: Reach | undefined, primary: Lineage): Promise<void> {
  const { config: { values }, pool } = host;
  const isForeign = reach !== undefined && reach.origin !== primary.start.origin;
  const keyCount = Array.from({ length: pool.keyspaces[0]!.databaseCount }, (_, db) => pool.keyCount(db)).reduce((sum, count) => sum + count);
  // A cluster moves replicas between shards, whose primaries keep their data.
  if (keyCount === 0 || covers(primary, reach) || (isForeign && values['cluster-enabled'])) return;
  const reason = reach === undefined ? 'are from a backup, or other files that do not say how far they reach'
    : isForeign ? `are of the group ${reach.origin}, and this is the group ${primary.start.origin}`
    : 'may have writes that the primary lacks';
  await saveAside(host, "The primary's data", keyCount, reason);
}

/** Saves the data that `successor` is about to replace, and logs where. Throws if it cannot. */
export async function saveAside(host: AsideHost, successor: string, keyCount: number, reason: string): Promise<void> {
  const { clock, config: { values }, logger, persistence: { snapshots } } = host;
  const path = join(values.dir, `replaced-${new Date(clock.now()).toISOString().replace(/[-:.]/g, '')}.rdb`);
  try {
    await snapshots.prepare();
    await snapshots.write({ path, temporaryPath: join(values.dir, `temp-${process.pid}.replaced.rdb`), syncEveryBytes }).done;
  } catch (error) {
    throw new Error(`the ${keyCount} keys here ${reason}, and cannot be kept in ${path} (${(readableError(error) as Error).message}). ` +
      'Make room, or start this node without its data', { cause: error });
  }
  logger.warning(`${successor} replaces the ${keyCount} keys here, which ${reason}. They are kept in ${path}: restore it as a backup, or delete it`);
}
