/**
 * Saves a replica's data in a snapshot of its own before a full sync replaces it, if the primary may lack some of it.
 *
 * Within one group or synchronous replica set that takes an accident, so those files stay. Elsewhere it also follows
 * from routine, such as a crash of either side or a move to another primary, so earlier files are deleted.
 */
import { join } from 'node:path';
import { ignoreSystemError, removeFile } from '../../base/durable-file.ts';
import { fileSystem } from '../../base/lazy-modules.ts';
import { readableError } from '../../persistence/file-error.ts';
import { covers, type Lineage, type Reach } from '../../replication/reach.ts';
import type { Host } from '../host.ts';

/** What is needed of the node. */
export type AsideHost = Pick<Host, 'clock' | 'config' | 'logger' | 'persistence' | 'pool'>;

/** Why keys are saved. */
export interface Risk {
  /** Completes "the keys here …". */
  readonly reason: string;
  /** Whether a later file may take the place of this one. */
  readonly isRoutine: boolean;
}

export const otherHistory: Risk = { reason: 'are of a history that the primary may not share', isRoutine: true };

const syncEveryBytes = 4 * 2 ** 20;
const retryMsMax = 30_000;
const routineName = /^replaced-\d{8}T\d{9}Z-replica\.rdb$/;

export class SetAside {
  /** Whether the present data has been saved, or that has failed. */
  state: 'untried' | 'failed' | 'saved' = 'untried';
  readonly #host: AsideHost;
  #failureCount = 0;

  constructor(host: AsideHost) {
    this.#host = host;
  }

  /** Whether a full sync waits because the data could not be saved. */
  get holdsSyncUp(): boolean {
    return this.state === 'failed' && this.#failureCount > 0;
  }

  /** The pause before the next attempt, which may cost the primary a snapshot. */
  get retryMs(): number {
    return this.holdsSyncUp ? Math.min(retryMsMax, 500 * 2 ** this.#failureCount) : 0;
  }

  /** Rejects if the data is at risk and cannot be saved; it must not be replaced then. */
  async save(risk: Risk | undefined, signal: AbortSignal): Promise<void> {
    const { pool } = this.#host;
    const keyCount = Array.from({ length: pool.keyspaces[0]!.databaseCount }, (_, db) => pool.keyCount(db))
      .reduce((sum, count) => sum + count);
    if (risk === undefined || keyCount === 0 || this.state === 'saved') return;
    if (this.state === 'untried') this.#failureCount = 0;
    this.state = 'failed';
    await saveAside(this.#host, "The primary's data", keyCount, risk, signal).catch((error: unknown) => {
      if (!signal.aborted) this.#failureCount++;
      throw error;
    });
    this.state = 'saved';
  }
}

/** Returns the risk to a synchronous replica's data; undefined if the primary has all of it. */
export function riskOf(reach: Reach | undefined, primary: Lineage, isInCluster: boolean): Risk | undefined {
  if (covers(primary, reach)) return undefined;
  if (reach === undefined) {
    return { reason: 'are from a backup, or other files that do not say how far they reach', isRoutine: false };
  }
  const { origin } = primary.start;
  if (reach.origin === origin) return { reason: 'may have writes that the primary lacks', isRoutine: false };
  if (isInCluster) return otherHistory;
  return { reason: `are of the group ${reach.origin}, and this is the group ${origin}`, isRoutine: false };
}

/** Saves the data that `successor` is about to replace, and logs where. Throws if it cannot, or `signal` ends it. */
export async function saveAside(
  host: AsideHost, successor: string, keyCount: number, { reason, isRoutine }: Risk, signal?: AbortSignal,
): Promise<void> {
  const { clock, config: { values: { dir } }, logger, persistence: { snapshots } } = host;
  const time = new Date(clock.now()).toISOString().replace(/[-:.]/g, '');
  const path = join(dir, `replaced-${time}${isRoutine ? '-replica' : ''}.rdb`);
  try {
    if (isRoutine) await deleteEarlierFiles(host).catch(ignoreSystemError);
    await snapshots.prepare();
    signal?.throwIfAborted();
    const temporaryPath = join(dir, `temp-${process.pid}.replaced.rdb`);
    const { done, cancel } = snapshots.write({ path, temporaryPath, syncEveryBytes });
    signal?.addEventListener('abort', cancel);
    await done.finally(() => signal?.removeEventListener('abort', cancel));
  } catch (error) {
    throw new Error(`the ${keyCount} keys here ${reason}, and cannot be kept in ${path} (${(readableError(error) as Error).message}). ` +
      'Make room, or start this node without its data', { cause: error });
  }
  logger.warning(`${successor} replaces the ${keyCount} keys here, which ${reason}. They are kept in ${path}: restore it as a backup, or delete it`);
}

/**
 * Keeps the newest routine file, and each that is more than twice as large as all later ones. So together they take
 * less than twice the largest, and a primary that keeps coming back empty does not push out the file with the data.
 */
async function deleteEarlierFiles({ config: { values: { dir } }, logger }: AsideHost): Promise<void> {
  const names = (await fileSystem().readdir(dir)).filter((name) => routineName.test(name));
  let keptBytes = -1;
  for (const name of names.toSorted().toReversed()) {
    const path = join(dir, name);
    const { size } = await fileSystem().stat(path);
    if (size > 2 * keptBytes) {
      keptBytes = size;
      continue;
    }
    await removeFile(path);
    logger.notice(`Deleted ${path}, since later data has been saved aside`);
  }
}
