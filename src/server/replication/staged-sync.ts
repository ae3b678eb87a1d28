/**
 * Takes over the data set that a primary sends, from the file to which it is written. The shards load it beside their own data,
 * while it is still coming, and clients go on reading the old data until both change places. If anything fails on the way,
 * nothing of the old data is lost. While a data set with commands among its keys is loaded, clients are told to wait.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Arrival } from '../../persistence/arrival.ts';
import type { DumpPlan, DumpReport } from '../../persistence/load-dump.ts';
import { openSlotsFact } from '../../persistence/rdb/rdb-file.ts';
import { beginLoading, type LoadingHost, loadWithCommands } from '../persistence/foreign-loader.ts';
import type { Host } from '../host.ts';
import { insist } from '../insist.ts';
import { allLeftOut, tellLeftOut, watchValues } from '../persistence/odd-values.ts';
import { ParallelLoad } from '../persistence/parallel-load.ts';
import { withPlainDump } from '../persistence/plain-dump.ts';
import { replaceFunctions } from '../persistence/replace-functions.ts';

/** What is needed of the node to take over a data set in place of its own. */
export type TakeOverHost = LoadingHost & Pick<Host, 'cluster' | 'persistence' | 'workers'>;

export interface ComingFile {
  readonly path: string;
  readonly arrival: Arrival;
  /** Resolves when the whole file is there. */
  readonly whole: Promise<unknown>;
  /** Called now and then. If it throws, the old data stays. */
  readonly expectGoingOn: () => void;
}

const lookMs = 2;

/** What a file says of its place in replication. */
export type Facts = Readonly<Record<string, string>>;

/**
 * Takes over the data in `file`. `beforeChange` is called before anything of the old data and functions changes. Returns what the file says
 * of its place in the stream if the primary went on changing the data while it sent them: the place at the end is another one then than at
 * the beginning. Throws PersistenceError.
 */
export async function takeOver(
  host: TakeOverHost, file: ComingFile, beforeChange: () => unknown,
): Promise<Facts | undefined> {
  const isDone = await host.hiddenDatabases.use(() => takeStaged(host, file, beforeChange));
  return isDone ? undefined : await loadWithCommands(host, file.path);
}

/** Returns false if there are commands among the keys, so that the data has to be loaded in another way. */
async function takeStaged(host: TakeOverHost, file: ComingFile, beforeChange: () => unknown): Promise<boolean> {
  const endLoading = beginLoading(host);
  let isWanted = false;
  try {
    const report = (file.arrival.isWhole ? undefined : await stageEarly(host, file)) ?? await stage(host, file);
    await file.whole;
    file.expectGoingOn();
    await beforeChange();
    host.cluster?.primaryMarks.resetPrimaryMarks(report.facts[openSlotsFact] ?? '');
    if (report.hasCommands) return false;
    await replaceFunctions(host, report.functions);
    host.pool.control.definitions.replace(report.definitions, report.definitionsVersion);
    isWanted = true;
    return true;
  } finally {
    await endStaging(host, isWanted);
    endLoading();
    if (isWanted) host.doors.each('flushCaches');
  }
}

async function endStaging(host: TakeOverHost, isWanted: boolean): Promise<void> {
  await insist(host, 'the end of a data set that was loaded', () => host.order(() => ({ order: 'staged' })));
  await insist(host, 'the end of a data set that was loaded', () => host.order(() => ({ order: 'end-load', isWanted })));
}

/** Takes over a file that is complete. Throws PersistenceError. */
export async function takeOverFile(host: TakeOverHost, path: string): Promise<void> {
  const arrival = new Arrival();
  arrival.end();
  const file = { arrival, whole: Promise.resolve(), expectGoingOn: () => undefined };
  await withPlainDump(path, (plainPath) => takeOver(host, { ...file, path: plainPath }, () => undefined));
}

/**
 * Loads what is there while the rest is coming. Returns undefined if that has failed, as it does when a large value comes slowly;
 * the file is complete then.
 */
async function stageEarly(host: TakeOverHost, file: ComingFile): Promise<DumpReport | undefined> {
  try {
    return await stage(host, file);
  } catch {
    await endStaging(host, false);
    await file.whole;
    return undefined;
  }
}

async function stage(host: TakeOverHost, { path, arrival, whole, expectGoingOn }: ComingFile): Promise<DumpReport> {
  const { config: { values }, persistence: { watch }, workers } = host;
  const tellOddValues = watchValues(host);
  const dump: DumpPlan = {
    origin: 'primary', path, databaseCount: values['cluster-enabled'] ? 1 : values.databases, nowMs: 0, isStaged: true,
    skipsUnreadable: values['skip-unreadable-keys'],
  };
  const beforeRead = async (offset: number): Promise<void> => {
    for (expectGoingOn(); arrival.isNear(offset); expectGoingOn()) await Promise.race([whole, delay(lookMs)]);
    await workers.prepareToLoad(arrival.arrivedBytes);
  };
  await beforeRead(0);
  const load = new ParallelLoad(host, dump);
  const report = await watch.during([path], () => load.loadedBytes, () => load.run<DumpReport>({ dump, arrival: arrival.buffer }, 0, beforeRead));
  tellOddValues('The data set of the primary');
  tellLeftOut(host.logger, 'The data set of the primary', allLeftOut(report, load.counts.damagedCount));
  return report;
}
