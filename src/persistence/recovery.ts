/**
 * Loads a shard from the logs on disk, once incomplete batches and transactions have been cut from them (batch-cut.ts).
 * Each step runs for all shards at once, the last in the main thread:
 *
 *   checkShard   before that cut: verifies checksums, and finds holes
 *   loadShard    reads the shard's own log, and applies it
 *   repairLog    once all have loaded and torn ends are cut: syncs the shard's own log, and ends it with a checksum
 *
 * Log s is about keys of slots = s mod the number of logs, except that `#TX` blocks carry other shards' keys too. If the number of shards has
 * changed, each log is read into chunks for all shards (load-chunk.ts). The logs then stay as they are, and the caller writes a new
 * generation (generation.ts).
 */
import { loadStepBytes } from '../base/capacities.ts';
import { keySlot } from '../base/crc16.ts';
import { AofStream, type TornTail } from './aof-stream.ts';
import { checkFile } from './checksums.ts';
import type { FileJob } from './file-job.ts';
import type { Files } from './files.ts';
import { checkIncrement } from './increment-check.ts';
import type { KeyLoader, KeyTarget } from './key-loader.ts';
import type { StorePlan } from './load-dump.ts';
import { LoadProgress } from './load-progress.ts';
import type { LogTarget } from './generation.ts';
import { type CheckedEnd, secureEnd } from './log-end.ts';
import { PersistenceError } from './persistence-error.ts';
import type { ForeignPlan, OwnPlan } from './recovery-plan.ts';
import { LeftOut } from './rdb/left-out.ts';
import { isDefinitionEffect } from './rdb/index-definitions.ts';
import type { FoundKey } from './rdb/found-key.ts';
import { sizeOfFile } from './with-file.ts';

/** A command of a log: `argc` pairs (offset, length) into `bytes`, valid during a call. */
export type Effect = Readonly<Pick<AofStream, 'db' | 'bytes' | 'index' | 'argc'>>;

/** Returns the index of an effect's key among its arguments, or 0 if it has none. */
export type KeyArgument = (effect: Effect) => number;

/** Applies effects to a shard. "Such slots" below are the shard's own slots that leave `residue` when divided by `modulus`. */
export interface ReplayTarget extends KeyTarget {
  /** Applies an effect on a key of this slot. RENAME and COPY have a second key, in `otherSlot`. */
  apply(effect: Effect, slot: number, otherSlot?: number): void;
  /** Removes all keys of such slots, in all databases if `db` is -1. */
  flush(db: number, modulus: number, residue: number): void;
  /** Applies a change of functions or indexes, which concerns all shards. Only the first shard is given it, and applies it for all. */
  changeFunctions(effect: Effect): void;
  /** Exchanges the keys of such slots between two databases. */
  swap(first: number, second: number, modulus: number, residue: number): void;
}

/** What reading one log has shown. Plain data. */
export interface LogReport {
  /** The index of the log, which is that of the shard that wrote it. */
  readonly log: number;
  readonly torn: TornTail | undefined;
  readonly checked: CheckedEnd;
  /** Whether the log has neither keys nor commands. */
  readonly isEmpty: boolean;
}

/** Verifies the shard's share of the logs. Returns the ends that have to be cut because of holes. Throws PersistenceError. */
export function checkShard(files: Files, plan: OwnPlan, shard: number): TornTail[] {
  return plan.logs.filter((_, log) => log % plan.shardCount === shard).flatMap(({ paths, firstIncrement, checksums }) => {
    for (const checksum of checksums) checkFile(files, checksum);
    if (!plan.hasChecksums) return [];
    for (const path of paths.slice(firstIncrement, -1)) checkIncrement(files, path, false);
    const path = paths.at(-1)!;
    const offset = checkIncrement(files, path, true);
    if (offset === undefined) return [];
    if (plan.loadTruncated) return [{ path, offset, droppedBytes: sizeOfFile(files, path) - offset }];
    throw new PersistenceError(
      `Unexpected end of file reading the append only file ${path} at byte ${offset}: what follows was not written whole. `
      + 'Set the \'aof-load-truncated\' option to yes and start again');
  });
}

/** Loads the shard's own log. Throws PersistenceError. */
export function loadShard(files: Files, plan: OwnPlan, shard: number, target: ReplayTarget, keyArgument: KeyArgument): LogReport {
  const progress = plan.progress === undefined ? undefined : new LoadProgress(plan.progress);
  const load = new LogLoad(files, plan, shard, target, keyArgument);
  try {
    for (;;) {
      const report = load.step();
      progress?.note(shard, load.readBytes);
      if (report !== undefined) return report;
    }
  } finally {
    load.close();
  }
}

export function storePlanOf({ logs }: OwnPlan, log: number, databaseCount: number): StorePlan {
  return { origin: 'log', path: logs[log]!.paths[0]!, databaseCount, skipsUnreadable: false };
}

/**
 * Returns the file in which a log goes on. There is none if the disk does not take the unsynced end again, since a later sync would vouch for
 * pages that may be lost; or if it has no room for the first checksum of a log of an earlier release.
 */
export function* repairLog(files: Files, { logs, generation, hasChecksums }: OwnPlan, { log, checked }: LogReport): FileJob<LogTarget | undefined> {
  const { paths, lastSequence, isLinkUnsynced } = logs[log]!;
  const end = isLinkUnsynced === true ? 'unsynced' : yield* secureEnd(files, paths.at(-1)!, checked);
  return end === 'marked' || (end === 'synced' && hasChecksums) ? { generation, sequence: lastSequence } : undefined;
}

/** Opens redis-server's files. Their commands come in order, and may have no key or any number of keys. Close the stream after use. */
export function openForeign(files: Files, plan: ForeignPlan, leftOut = new LeftOut()): AofStream {
  for (const checksum of plan.checksums) checkFile(files, checksum);
  return new AofStream(files, plan.paths, { loadTruncated: plan.loadTruncated, leftOut });
}

/** Whether the logs are continued by the shards that load them. */
export function keepsCount(plan: OwnPlan): boolean {
  return plan.logs.length === plan.shardCount;
}

/** Hands the keys and commands of one log to a target. Close it after use. */
export class LogLoad {
  readonly #log: number;
  readonly #logCount: number;
  readonly #target: ReplayTarget;
  readonly #keyArgument: KeyArgument;
  readonly #stream: AofStream;
  #keys: KeyLoader | undefined;
  #isEmpty = true;

  constructor(files: Files, { logs, loadTruncated }: OwnPlan, log: number, target: ReplayTarget, keyArgument: KeyArgument) {
    this.#log = log;
    this.#logCount = logs.length;
    this.#target = target;
    this.#keyArgument = keyArgument;
    this.#stream = new AofStream(files, logs[log]!.paths, { loadTruncated });
    this.#keys = this.#stream.keyLoader({ put: (found) => this.#put(found) });
  }

  get readBytes(): number {
    return this.#stream.readBytes;
  }

  /** Reads a little. Returns the report at the end. Throws PersistenceError. */
  step(): LogReport | undefined {
    if (this.#keys?.step() === true) return undefined;
    this.#keys = undefined;
    const stream = this.#stream;
    for (const endBytes = stream.readBytes + loadStepBytes; stream.readBytes < endBytes;) {
      if (!stream.next()) return { log: this.#log, torn: stream.torn, checked: stream.checked, isEmpty: this.#isEmpty };
      this.#isEmpty = false;
      this.#apply(stream);
    }
    return undefined;
  }

  close(): void {
    this.#stream.close();
  }

  /** A log has only keys of the shard that wrote it. */
  #put(found: FoundKey): void {
    if (found.slot % this.#logCount !== this.#log) throw this.#misplaced(this.#stream.path, found.offset, found.slot % this.#logCount);
    this.#isEmpty = false;
    this.#target.put(found);
  }

  /** Applies the command that `stream` has just read. */
  #apply(stream: AofStream): void {
    const found = stream.largeKey();
    if (found !== undefined) {
      if (stream.transaction === undefined || found.slot % this.#logCount === this.#log) this.#put(found);
      return;
    }
    if (this.#applyToAll(stream)) return;
    const { bytes, index } = stream;
    const key = this.#keyArgument(stream);
    if (key === 0 && isDefinitionEffect(stream.argument(0))) return this.#applyOnce(stream);
    if (key === 0 || key >= stream.argc) throw stream.corrupt(`${stream.argument(0)} is an effect without a key`);
    const slot = keySlot(bytes, index[key * 2]!, index[key * 2 + 1]!);
    if (slot % this.#logCount !== this.#log) {
      if (stream.transaction !== undefined) return;
      throw this.#misplaced(stream.path, stream.commandOffset, slot % this.#logCount);
    }
    const hasTwoKeys = stream.argc > 2 && (stream.commandIs('RENAME') || stream.commandIs('COPY'));
    this.#target.apply(stream, slot, hasTwoKeys ? keySlot(bytes, index[4]!, index[5]!) : slot);
  }

  #misplaced(path: string, offset: number, owner: number): PersistenceError {
    return new PersistenceError(
      `${path} lies in the directory of shard ${this.#log} and holds a key of shard ${owner} at byte ${offset}: `
      + `if the directories shard-${this.#log} and shard-${owner} were exchanged, exchange them again; `
      + `a command that was added by hand belongs in shard-${owner}`);
  }

  /**
   * Applies an effect without a key, and returns false if the command is none. Each log has its own copy of such effects, for the
   * keys that it is about; for functions only the copy of the first log counts.
   */
  #applyToAll(stream: AofStream): boolean {
    if (stream.commandIs('FLUSHALL')) {
      this.#target.flush(-1, this.#logCount, this.#log);
    } else if (stream.commandIs('FLUSHDB')) {
      this.#target.flush(stream.db, this.#logCount, this.#log);
    } else if (stream.commandIs('SWAPDB')) {
      const [first, second] = [Number(stream.argument(1)), Number(stream.argument(2))];
      if (stream.argc !== 3 || !Number.isInteger(first) || !Number.isInteger(second)) throw stream.corrupt('SWAPDB names no database');
      this.#target.swap(first, second, this.#logCount, this.#log);
    } else if (stream.commandIs('FUNCTION')) {
      this.#applyOnce(stream);
    } else {
      return false;
    }
    return true;
  }

  #applyOnce(effect: Effect): void {
    if (this.#log === 0) this.#target.changeFunctions(effect);
  }
}
