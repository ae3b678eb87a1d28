/**
 * Replaces a replica's data in a full sync, in one of two ways, between which `repl-diskless-load` chooses:
 *
 *   beside      the new data is loaded beside the old while it arrives, and clients read the old (staged-sync.ts)
 *   in place    the old data is freed once the whole file has arrived, and then the new is loaded
 *
 * A load in place needs nothing more from the primary, and is completed whatever becomes of the link or of the node's
 * role. So no failure of a primary leaves a replica without data. The node's own files stay meanwhile: it comes
 * back with them after a crash, and loads them again if the new data cannot be loaded.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { assert } from '../../base/assert.ts';
import { processRoomBytes } from '../../base/host-limits.ts';
import { Pressure } from '../../channel/process-memory.ts';
import { noMemory } from '../../persistence/file-error.ts';
import { usedMemoryOf } from '../../replication/stream-database.ts';
import { fitsBeside } from '../../replication/sync-memory.ts';
import type { Host } from '../host.ts';
import { loadInPlace } from '../persistence/load-in-place.ts';
import { loadOwnLogs } from '../persistence/own-logs.ts';
import type { ReceivedFile } from './received-file.ts';
import { SetAside } from './set-aside.ts';
import { type ComingFile, type Facts, type TakeOverHost, takeOver, takeOverFile } from './staged-sync.ts';

export type ReplacingHost = TakeOverHost & Pick<Host, 'clock' | 'onFault'>;

export interface ReplacementHooks {
  /** Whether the node refuses data commands anyway, as a synchronous replica does without its link. */
  readonly refusesReads: boolean;
  /** Throws if the sync is to be given up, for as long as the old data is there. */
  readonly expectGoingOn: () => void;
  /** Called once, before the old data leaves memory. */
  readonly giveUpData: () => Promise<void> | undefined;
  /** Called before memory has other data than the old. */
  readonly beforeOtherData: () => void;
}

const roomLookMs = 100;
const freedLookMs = 2;

class NoRoomError extends Error {}

export class Replacement {
  /** Whether the node has keys that are only in files at the moment. It must not count as empty in an election. */
  hasUnloadedKeys = false;
  /** Whether the old data has been given up, and neither the new data nor all of the old is in its place. */
  lacksData = false;
  /** Resolves when the last load in place is over. */
  ended: Promise<unknown> = Promise.resolve();
  readonly aside: SetAside;
  readonly #host: ReplacingHost;

  constructor(host: ReplacingHost) {
    this.#host = host;
    this.aside = new SetAside(host);
  }

  /** Resolves and rejects as `takeOver` does. */
  async run(file: ReceivedFile, hooks: ReplacementHooks): Promise<Facts | undefined> {
    const facts = await this.#load(file, hooks);
    this.lacksData = false;
    return facts;
  }

  async #load(file: ReceivedFile, hooks: ReplacementHooks): Promise<Facts | undefined> {
    const { config, logger } = this.#host;
    const mode = config.values['repl-diskless-load'];
    const keepsOld = mode === 'auto' || mode === 'swapdb' || (mode === 'on-empty-db' && !this.#hasKeys());
    if (!keepsOld) return await this.#loadInPlace(file, hooks);
    try {
      return await this.#loadBeside(file, hooks, mode === 'auto' ? this.#watchRoom(file) : undefined);
    } catch (error) {
      if (!(error instanceof NoRoomError && mode === 'auto' && this.#hasKeys())) throw error;
      logger.notice('MASTER <-> REPLICA sync: Two copies of the data do not fit into memory');
      return await this.#loadInPlace(file, hooks);
    }
  }

  #loadBeside(file: ReceivedFile, hooks: ReplacementHooks, expectRoom?: () => void): Promise<Facts | undefined> {
    const expectMemory = this.#watchProcess();
    const expectGoingOn = (): void => {
      hooks.expectGoingOn();
      expectMemory();
      expectRoom?.();
    };
    return takeOver(this.#host, comingFile(file, expectGoingOn), () => {
      this.lacksData = true;
      hooks.beforeOtherData();
      return hooks.giveUpData();
    });
  }

  /** Returns a function that throws NoRoomError from the moment at which the process has reached its limit. */
  #watchProcess(): () => void {
    let isExhausted = false;
    return () => {
      isExhausted ||= this.#host.pool.control.memory.process.pressure === Pressure.exhausted;
      if (isExhausted) throw new NoRoomError(noMemory);
    };
  }

  /**
   * Returns a function that throws NoRoomError once the rest of the new data does not fit. It goes on looking, since
   * the primary's figure is only an estimate, and the available memory may shrink.
   */
  #watchRoom(file: ReceivedFile): () => void {
    const { clock, config, pool } = this.#host;
    const oldBytes = pool.usedBytes;
    const { arena: fullest } = pool.keyspaces.toSorted((one, other) => other.arena.usedBytes - one.arena.usedBytes)[0]!;
    const shardsBytesMax = (fullest.maxBytes / fullest.usedBytes) * oldBytes;
    let dueMs = this.#hasKeys() ? 0 : Infinity;
    let fits = true;
    return () => {
      if (fits && file.head.length > 0 && clock.uptimeMs() >= dueMs) {
        dueMs = clock.uptimeMs() + roomLookMs;
        fits = fitsBeside({
          oldBytes,
          newBytes: usedMemoryOf(file.head) ?? oldBytes,
          loadedBytes: pool.usedBytes - oldBytes,
          availableBytes: Math.min(
            processRoomBytes(config.values['maxmemory-process']),
            shardsBytesMax - pool.usedBytes,
          ),
        });
      }
      if (!fits) throw new NoRoomError(noMemory);
    };
  }

  async #loadInPlace(file: ReceivedFile, hooks: ReplacementHooks): Promise<Facts | undefined> {
    const { persistence, order } = this.#host;
    await file.whole;
    // The lock keeps rewrites from putting a part of the data into the append-only files.
    const loaded = persistence.fileChanges.use(async () => {
      await order(() => ({ order: 'hello' }));
      await persistence.sync();
      hooks.expectGoingOn();
      await hooks.giveUpData();
      return await this.#freeAndLoad(file, hooks);
    });
    this.ended = loaded.catch(() => undefined);
    await persistence.compaction.end();
    return await loaded;
  }

  async #freeAndLoad(file: ReceivedFile, hooks: ReplacementHooks): Promise<Facts | undefined> {
    const host = this.#host;
    const { door, logger, persistence } = host;
    const setsLoading = !hooks.refusesReads && !door.loading;
    let allowSnapshots: (() => void) | undefined;
    if (setsLoading) door.loading = true;
    const lackedData = this.lacksData;
    this.hasUnloadedKeys = this.#hasKeys();
    this.lacksData = true;
    try {
      logger.notice('MASTER <-> REPLICA sync: Flushing old data');
      await loadInPlace(host, async () => void (allowSnapshots = persistence.snapshots.postpone()));
      await this.#awaitFreeing();
      logger.notice('MASTER <-> REPLICA sync: Loading DB in memory');
      return await takeOver(host, comingFile(file, this.#watchProcess()), hooks.beforeOtherData);
    } catch (error) {
      await this.#loadOwnFiles(hooks);
      // A dump may be of any age.
      this.lacksData = lackedData || !persistence.isOn;
      throw error;
    } finally {
      allowSnapshots?.();
      this.hasUnloadedKeys = false;
      if (setsLoading) door.loading = false;
    }
  }

  /** Ends the process if that fails, since the files would soon be rewritten without their data. */
  async #loadOwnFiles({ beforeOtherData }: ReplacementHooks): Promise<void> {
    const host = this.#host;
    const { config, logger, persistence } = host;
    const dumpPath = resolve(config.values.dir, config.values.dbfilename);
    const allowSnapshots = persistence.snapshots.postpone();
    logger.warning("The primary's data cannot be loaded, so this replica goes back to what its own files have");
    try {
      await this.#awaitFreeing();
      if (persistence.isOn) {
        await persistence.sync();
        const plan = await persistence.plan();
        assert(plan.kind === 'own', 'a node that logs has logs of its own');
        await loadInPlace(host, () => loadOwnLogs(host, persistence.watch, plan));
      } else {
        beforeOtherData();
        if (existsSync(dumpPath)) await takeOverFile(host, dumpPath);
      }
      allowSnapshots();
    } catch (error) {
      logger.warning("Fatal: neither the primary's data nor this replica's own files can be loaded");
      host.onFault(error);
    }
  }

  /** A snapshot that is under way keeps the old data until it ends. */
  async #awaitFreeing(): Promise<void> {
    const { keyspaces } = this.#host.pool;
    while (keyspaces.some(({ unlinked }) => unlinked.hasAny || unlinked.uncountedBytes > 0)) await delay(freedLookMs);
  }

  #hasKeys(): boolean {
    const { pool } = this.#host;
    return Array.from({ length: pool.keyspaces[0]!.databaseCount }).some((_, db) => pool.keyCount(db) > 0);
  }
}

function comingFile({ path, arrival, whole }: ReceivedFile, expectGoingOn: () => void): ComingFile {
  return { path, arrival, whole, expectGoingOn };
}
