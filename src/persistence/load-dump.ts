/**
 * Loads dump.rdb, the snapshot of a redis-server or valkey-server, into the shards: each reads the whole file and takes the keys
 * that are its own. Keys that have expired are left out, as in Redis.
 */
import type { StoredDefinition } from '../channel/definition-store.ts';
import type { Files } from './files.ts';
import { FileWindow } from './file-window.ts';
import { KeyLoader, type KeyTarget } from './key-loader.ts';
import { LoadProgress } from './load-progress.ts';
import { PersistenceError } from './persistence-error.ts';
import { LeftOut } from './rdb/left-out.ts';
import { RdbFile } from './rdb/rdb-file.ts';

/** Tells the shards how to load the file. Plain data. */
export interface DumpPlan {
  /** Where the file comes from; a snapshot by default. */
  readonly origin?: 'dump' | 'primary';
  readonly path: string;
  readonly shardCount: number;
  readonly databaseCount: number;
  /** Keys that expire before this moment are left out; with 0, none are. */
  readonly nowMs: number;
  /** The shard rests this many microseconds after each key that it loads. For tests (key-load-delay). */
  readonly keyDelayUs?: number;
  /** Keys of the file take the place of those that are there. */
  readonly isMerged?: boolean;
  /** Keys whose values cannot be read are left out. Without this, they keep the file from being loaded. */
  readonly skipsUnreadable: boolean;
  /** The memory of a LoadProgress. */
  readonly progress: SharedArrayBuffer;
}

/** What a shard has found in the file. Plain data. */
export interface DumpReport {
  readonly keyCount: number;
  readonly expiredCount: number;
  /** The sources of the function libraries in the file. */
  readonly functions: readonly Uint8Array[];
  readonly definitions: readonly StoredDefinition[];
  readonly definitionsVersion: string;
  /** What the file says of its place in replication. */
  readonly facts: Readonly<Record<string, string>>;
  /** Modules that have left something in the file beside values. */
  readonly modules: readonly string[];
  /** What was wrong with values whose keys were left out, and how many there were. */
  readonly leftOut: readonly (readonly [string, number])[];
  /** Whether there are commands between the keys, so that the file has to be read as a log. The shard has stopped at the first. */
  readonly hasCommands: boolean;
}

/** What is remembered of a file that was loaded. */
export type LoadedDump = Pick<DumpReport, 'keyCount' | 'expiredCount' | 'facts'>;

/** The number of keys that are looked at in one step, which takes a fraction of a millisecond. */
const keysPerStep = 256;
/**
 * The number of keys in a step when the whole file is loaded at once. Steps are few, because V8 would compile a loop of many
 * anew, with all that it calls, while the processors have better things to do.
 */
const keysPerLongStep = 4096;
const neverWoken = new Int32Array(new SharedArrayBuffer(4));

/** A load that is under way; close it after use. */
export class DumpLoad {
  readonly #plan: DumpPlan;
  readonly #shard: number;
  readonly #window: FileWindow;
  readonly #file: RdbFile;
  readonly #keys: KeyLoader;
  readonly #progress: LoadProgress;

  constructor(files: Files, plan: DumpPlan, shard: number, target: KeyTarget) {
    const { path, shardCount, nowMs } = plan;
    this.#plan = plan;
    this.#shard = shard;
    this.#window = new FileWindow(files, path);
    const file = new RdbFile(this.#window, plan.origin ?? 'dump', new LeftOut(plan.skipsUnreadable));
    this.#file = file;
    this.#keys = new KeyLoader(file, this.#window, {
      target, isWanted: (slot) => slot % shardCount === shard,
      // Where the data has a place in replication, its servers remove what is over together: the primary tells the others.
      get nowMs() { return 'repl-stream-db' in file.facts ? 0 : nowMs; },
    });
    this.#progress = new LoadProgress(plan.progress);
  }

  /** Loads some keys. Returns the report once there are no more. Throws PersistenceError. */
  step(countMax = keysPerStep): DumpReport | undefined {
    const { keyDelayUs = 0 } = this.#plan;
    const { keyCount } = this.#keys;
    const isMore = this.#keys.step(keyDelayUs > 0 ? 1 : countMax);
    this.#progress.note(this.#shard, this.#window.offset);
    if (keyDelayUs > 0 && this.#keys.keyCount > keyCount) Atomics.wait(neverWoken, 0, 0, keyDelayUs / 1000);
    if (isMore) return undefined;
    const { functions, definitions, definitionsVersion, facts, leftOut: { modules, keys }, isAtCommand } = this.#file;
    return {
      keyCount: this.#keys.keyCount, expiredCount: this.#keys.expiredCount, functions, definitions, definitionsVersion, facts,
      modules: [...modules], leftOut: [...keys],
      hasCommands: isAtCommand,
    };
  }

  /** The file offset of what is read next. */
  get offset(): number {
    return this.#window.offset;
  }

  close(): void {
    this.#window.close();
  }
}

/** Loads all keys of the shard at once. Throws PersistenceError. */
export function loadDump(files: Files, plan: DumpPlan, shard: number, target: KeyTarget): DumpReport {
  const load = new DumpLoad(files, plan, shard, target);
  try {
    for (;;) {
      const report = load.step(keysPerLongStep);
      if (report !== undefined) return report;
    }
  } finally {
    load.close();
  }
}

/** Throws PersistenceError if there is no database `db`. */
export function expectDatabase({ path, databaseCount }: DumpPlan, db: number): void {
  if (db < databaseCount) return;
  throw new PersistenceError(`${path} holds keys of database ${db}, and there ${databaseCount === 1 ? 'is only database 0' : `are only ${databaseCount}`}: set databases to ${db + 1} or more (a cluster has only database 0)`);
}
