/**
 * Loads data in place of what is in memory. The old data is kept in the hidden databases of the shards (keyspace/slot-roots.ts) until the new
 * data is complete, and comes back if anything fails.
 */
import type { Host } from '../host.ts';
import { insist } from '../insist.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'hiddenDatabases' | 'noteDefect' | 'order' | 'persistence' | 'pool' | 'doors'>;

/** Has `load` bring all data, functions and indexes. It finds none, and nobody else may write meanwhile. */
export async function loadInPlace<Result>(host: Surroundings, load: () => Promise<Result>): Promise<Result> {
  const { scripts: { functions }, definitions } = host.pool.control;
  return await host.hiddenDatabases.use(async () => {
    const { libraries } = functions;
    const { all: indexes, version } = definitions;
    const allowSnapshots = host.persistence.snapshots.postpone();
    let isLoaded = false;
    try {
      await host.order(() => ({ order: 'set-aside' }));
      functions.replace([]);
      definitions.replace([], '');
      const result = await load();
      isLoaded = true;
      return result;
    } finally {
      await insist(host, 'a change of all data', async () => {
        if (!isLoaded) functions.replace(libraries);
        if (!isLoaded) definitions.replace(indexes, version);
        await host.order(() => ({ order: 'end-load', isWanted: !isLoaded }));
      }).finally(allowSnapshots);
      host.doors.each('flushCaches');
    }
  });
}
