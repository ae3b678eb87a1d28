/** Has the shards load the node's own logs. They are checked first, and what a crash has left incomplete is cut and kept aside. */
import { Setting } from '../../channel/control.ts';
import type { TornTail } from '../../persistence/aof-stream.ts';
import { type CutPlan, highestBatchId, makeCut } from '../../persistence/batch-cut.ts';
import type { BatchSurvey } from '../../persistence/batch-survey.ts';
import { errnoOf } from '../../persistence/errno-of.ts';
import { runJob, sideBySide } from '../../persistence/file-job.ts';
import { diskFiles } from '../../persistence/files.ts';
import { LoadProgress } from '../../persistence/load-progress.ts';
import { dropTornEnd } from '../../persistence/log-end.ts';
import { checksumBytesBetween, type Extent, measureLogs } from '../../persistence/log-lengths.ts';
import type { OwnPlan } from '../../persistence/recovery-plan.ts';
import { keepsCount, type LogReport, storePlanOf } from '../../persistence/recovery.ts';
import type { Host } from '../host.ts';
import { carryOut } from './carry-out.ts';
import { beginLoading } from './foreign-loader.ts';
import type { LoadWatch } from './load-watch.ts';
import { type LoadHost, ParallelLoad } from './parallel-load.ts';

/** What is needed of the node. */
type Surroundings = LoadHost & Pick<Host, 'door' | 'logger' | 'order' | 'setting'>;

/** One worker reads about as fast as so many store. */
const workersPerReader = 4;

export interface LoadedLogs {
  /** One for each log. */
  readonly reports: readonly LogReport[];
  /** The extent of the files up to their first holes, before anything else was cut. */
  readonly extent: Extent;
  /** Their extent after all cuts. */
  readonly loadedExtent: Extent;
  readonly wasCut: boolean;
  /** Returns the bytes of checksum lines from a smaller extent up to `extent`; 0 if the files have been replaced. */
  readonly checksumBytesBehind: (from: Extent) => number;
}

/** Nothing expires and nothing is evicted meanwhile. Throws PersistenceError. */
export async function loadOwnLogs(server: Surroundings, watch: LoadWatch, plan: OwnPlan): Promise<LoadedLogs> {
  const progress = LoadProgress.create(plan.shardCount);
  const { databaseCount } = server.pool.keyspaces[0]!;
  const loads = keepsCount(plan) ? [] : plan.logs.map((_, log) => new ParallelLoad(server, storePlanOf(plan, log, databaseCount)));
  const loadedBytes = (): number => loads.reduce((sum, each) => sum + each.loadedBytes, progress.readBytes);
  const paths = plan.logs.flatMap((log) => log.paths);
  const endLoading = beginLoading(server);
  return await watch.during(paths, loadedBytes, () => load(server, { ...plan, progress: progress.buffer }, loads)).finally(endLoading);
}

async function load(server: Surroundings, plan: OwnPlan, loads: readonly ParallelLoad[]): Promise<LoadedLogs> {
  const holes = (await carryOut(server, () => ({ order: 'check', plan })) as TornTail[][]).flat();
  await dropTornEnds(server, plan, holes);
  const extent = measureLogs(diskFiles, plan);
  const batchId = await cutIncomplete(server, plan);
  const reports = await (keepsCount(plan) ? carryOut(server, () => ({ order: 'load', plan })) : redistribute(server, plan, loads)) as LogReport[];
  const tornEnds = reports.flatMap(({ torn }) => torn ?? []);
  await dropTornEnds(server, plan, tornEnds);
  server.setting(Setting.transactionBase, batchId - server.door.links.newestPlace);
  const checksumBytesBehind = (from: Extent): number => {
    let bytes = 0;
    errnoOf(() => { bytes = checksumBytesBetween(diskFiles, plan, from, extent); });
    return bytes;
  };
  return { reports, extent, loadedExtent: measureLogs(diskFiles, plan), wasCut: holes.length + tornEnds.length > 0, checksumBytesBehind };
}

/** Loads logs that another number of shards has written. They have no key in common, so several are read side by side. */
async function redistribute({ workers }: Surroundings, plan: OwnPlan, loads: readonly ParallelLoad[]): Promise<LogReport[]> {
  const reports: LogReport[] = [];
  const waiting = loads.entries();
  const outcomes = await Promise.allSettled(Array.from({ length: Math.ceil(workers.count / workersPerReader) || 1 }, async (_, reader) => {
    for (const [log, each] of waiting) reports[log] = await each.run<LogReport>({ plan, log }, reader);
  }));
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  return reports;
}

async function dropTornEnds({ logger }: Surroundings, { root }: OwnPlan, ends: readonly TornTail[]): Promise<void> {
  const copies = await runJob(sideBySide(ends.map((end) => dropTornEnd(diskFiles, root, end))));
  for (const [i, end] of ends.entries()) {
    logger.warning(`Truncated the end of ${end.path}, which was not written to its end`, { ...end, keptIn: copies[i] });
  }
}

/** Has the logs cut before their first incomplete batch or transaction. Returns an id that none in them is above. */
async function cutIncomplete(server: Surroundings, plan: OwnPlan): Promise<number> {
  const { logger } = server;
  const surveys = (await carryOut(server, () => ({ order: 'survey', plan })) as BatchSurvey[][]).flat();
  const [found] = await carryOut(server, (shard) => (shard === 0 ? { order: 'plan-cut', plan, surveys } : { order: 'hello' }));
  const cut = found === undefined ? undefined : await runJob(makeCut(diskFiles, plan, surveys, found as CutPlan));
  if (cut !== undefined) {
    const outcome = cut.dropped.length > 0 ? 'The files of all shards go back to before it'
      : 'aof-load-incomplete is set, so what the files of other shards have is loaded all the same';
    logger.warning(`A transaction or batch of writes to several shards is not whole in ${cut.shortPaths.join(' and ')}. ${outcome}`);
    for (const { path, ...facts } of cut.dropped) logger.warning(`Dropped the end of ${path}`, facts);
  }
  return highestBatchId(plan, surveys, cut);
}
