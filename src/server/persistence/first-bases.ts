/** Has the shards log into a generation that is in preparation, and gives it bases with the data in memory. */
import { lockedBaseBytesMax } from '../../base/capacities.ts';
import type { LogPlace } from '../../persistence/compaction.ts';
import { LogLengths } from '../../persistence/log-lengths.ts';
import { syncGeneration } from '../../persistence/sync-generation.ts';
import type { Host } from '../host.ts';
import { carryOut } from './carry-out.ts';
import type { LogCompaction, RunningLogs } from './log-compaction.ts';
import type { Snapshots } from './snapshots.ts';

type Surroundings = Parameters<typeof carryOut>[0] & Pick<Host, 'config' | 'pool'>;

interface Logs extends Pick<RunningLogs, 'root' | 'newestTransactionId'> {
  readonly snapshots: Snapshots;
  readonly compaction: LogCompaction;
}

/**
 * Resolves when all files are synced. Each shard writes its base at once under its lock, unless clients `areServed` and
 * would notice. Then the logs begin with empty bases, which a compaction replaces. That rejects if it is given up.
 */
export async function writeFirstBases(
  server: Surroundings,
  logs: Logs,
  generation: number,
  areServed: boolean,
): Promise<LogLengths> {
  const { effectLogs, usedBytes } = server.pool;
  const place = { root: logs.root, appendFilename: server.config.values.appendfilename, generation };
  const isAtOnce = !areServed || usedBytes <= lockedBaseBytesMax;
  if (isAtOnce) {
    await carryOut(server, () => ({ order: 'begin-log', ...place, foldedId: logs.newestTransactionId }));
  } else {
    const places = effectLogs.map((_, shard): LogPlace => ({ ...place, shard }));
    await logs.snapshots.inThread('createLogs', { places });
    await carryOut(server, () => ({ order: 'log-to', generation, sequence: 1 }));
  }
  const lengths = new LogLengths(effectLogs, { generation, lengths: effectLogs.map(() => 0), lostBaseBytes: 0 });
  const following = setInterval(() => lengths.now(), 1000).unref();
  try {
    if (!isAtOnce) await logs.compaction.replaceEmptyBases(generation);
    await syncGeneration(logs.root, generation, effectLogs.length);
  } finally {
    clearInterval(following);
  }
  return lengths;
}
