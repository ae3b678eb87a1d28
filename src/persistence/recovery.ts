/**
 * Loads a shard from the logs on disk, once incomplete batches and transactions have been cut from them (batch-cut.ts).
 * The steps run in all shard threads at once:
 *
 *   checkShard   before that cut: verifies checksums, and finds holes
 *   loadShard    reads logs, and applies what the shard owns
 *   repairLog    once all have loaded and torn ends are cut: syncs the shard's own log, and ends it with a checksum
 *
 * If the number of shards is still that of the shards that wrote the logs, each shard reads its own log. Otherwise each reads all
 * of them and takes its share: log s is about keys of slots = s mod the old number, except that `#TX` blocks carry other shards'
 * keys too. The logs then stay as they are, and the caller writes a new generation (generation.ts).
 */
import { keySlot } from '../base/crc16.ts';
import { AofStream, type TornTail } from './aof-stream.ts';
import { checkFile } from './checksums.ts';
import type { Files } from './files.ts';
import type { FileWindow } from './file-window.ts';
import { checkIncrement } from './increment-check.ts';
import { KeyLoader, type KeyTarget } from './key-loader.ts';
import { LoadProgress } from './load-progress.ts';
import type { LogTarget } from './generation.ts';
import { type CheckedEnd, secureEnd } from './log-end.ts';
import { PersistenceError } from './persistence-error.ts';
import type { ForeignPlan, OwnPlan } from './recovery-plan.ts';
import { LeftOut } from './rdb/left-out.ts';
import { isDefinitionEffect } from './rdb/index-definitions.ts';
import type { RdbFile } from './rdb/rdb-file.ts';
import { sizeOfFile } from './with-file.ts';

/** The progress is noted once for this many keys. */
const keysPerNote = 4096;

/** Applies effects to a shard. "Such slots" below are the shard's own slots that leave `residue` when divided by `modulus`. */
export interface ReplayTarget {
  /** Takes keys of parts in RDB format as they are. Without it they come as effects. */
  readonly intake?: KeyTarget;
  /** Returns the index of an effect's key among its arguments, or 0 if it has none. */
  keyArgument(bytes: Uint8Array, index: Int32Array, argc: number): number;
  /** Applies an effect on one key: `argc` pairs (offset, length) into `bytes`, valid during the call. */
  apply(db: number, bytes: Uint8Array, index: Int32Array, argc: number): void;
  /** Removes all keys of such slots, in all databases if `db` is -1. */
  flush(db: number, modulus: number, residue: number): void;
  /** Applies a change of functions or indexes, which concerns all shards. Only the first shard is given it, and applies it for all. */
  changeFunctions(bytes: Uint8Array, index: Int32Array, argc: number): void;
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

/** Reads the logs and returns one report for each log read. Throws PersistenceError. */
export function loadShard(files: Files, plan: OwnPlan, shard: number, target: ReplayTarget): LogReport[] {
  const progress = plan.progress === undefined ? undefined : new LoadProgress(plan.progress);
  const reports: LogReport[] = [];
  let finishedBytes = 0;
  for (const [log, logPlan] of plan.logs.entries()) {
    if (keepsCount(plan) && log !== shard) continue;
    let isEmpty = true;
    const replay = new Replay(plan, log, shard, target);
    const takeKeys = target.intake === undefined ? undefined : (file: RdbFile, window: FileWindow): void => {
      const isWanted = (slot: number): boolean => {
        isEmpty = false;
        return replay.owns(slot, window);
      };
      const loader = new KeyLoader(file, window, { target: target.intake!, isWanted, nowMs: 0 });
      while (loader.step(keysPerNote)) progress?.note(shard, finishedBytes + window.offset);
    };
    const stream = new AofStream(files, logPlan.paths, { loadTruncated: plan.loadTruncated, takeKeys });
    try {
      while (stream.next()) {
        isEmpty = false;
        replay.apply(stream);
        progress?.note(shard, finishedBytes + stream.readBytes);
      }
      finishedBytes += stream.readBytes;
      reports.push({ log, torn: stream.torn, checked: stream.checked, isEmpty });
    } finally {
      stream.close();
    }
  }
  return reports;
}

/** Brings what the shards have returned into one report for each log. */
export function mergeReports(plan: OwnPlan, reports: readonly (readonly LogReport[])[]): LogReport[] {
  return keepsCount(plan) ? reports.flat() : [...reports[0]!];
}

/** Returns the file in which a log goes on; undefined if it is of an earlier release, and the disk has no room for its checksum. */
export function repairLog(files: Files, { logs, generation, hasChecksums }: OwnPlan, { log, checked }: LogReport): LogTarget | undefined {
  const { paths, lastSequence } = logs[log]!;
  return secureEnd(files, paths.at(-1)!, checked) || hasChecksums ? { generation, sequence: lastSequence } : undefined;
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

/** Applies the commands of one log as far as they concern the shard. */
class Replay {
  readonly #log: number;
  readonly #logCount: number;
  readonly #shard: number;
  readonly #shardCount: number;
  readonly #target: ReplayTarget;

  constructor(plan: OwnPlan, log: number, shard: number, target: ReplayTarget) {
    this.#log = log;
    this.#logCount = plan.logs.length;
    this.#shard = shard;
    this.#shardCount = plan.shardCount;
    this.#target = target;
  }

  /**
   * Whether this shard loads a key of a base. Throws if the base may not hold the key, since a base has only keys of the shard
   * that wrote it.
   */
  owns(slot: number, { path, offset }: FileWindow): boolean {
    if (slot % this.#logCount !== this.#log) throw this.#misplaced(path, offset, slot % this.#logCount);
    return slot % this.#shardCount === this.#shard;
  }

  /** Applies the command that `stream` has just read. */
  apply(stream: AofStream): void {
    if (this.#applyToAll(stream)) return;
    const { bytes, index } = stream;
    const key = this.#target.keyArgument(bytes, index, stream.argc);
    if (key === 0 && isDefinitionEffect(stream.argument(0))) return this.#applyOnce(stream);
    if (key === 0 || key >= stream.argc) throw stream.corrupt(`${stream.argument(0)} is an effect without a key`);
    const slot = keySlot(bytes, index[key * 2]!, index[key * 2 + 1]!);
    if (slot % this.#logCount !== this.#log) {
      if (stream.transaction !== undefined) return;
      throw this.#misplaced(stream.path, stream.commandOffset, slot % this.#logCount);
    }
    if (slot % this.#shardCount === this.#shard) this.#target.apply(stream.db, bytes, index, stream.argc);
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

  #applyOnce({ bytes, index, argc }: AofStream): void {
    if (this.#log === 0 && this.#shard === 0) this.#target.changeFunctions(bytes, index, argc);
  }
}
