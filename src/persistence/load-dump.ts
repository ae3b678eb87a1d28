/** Reads a snapshot, of ours or of a redis-server or valkey-server. Keys that have expired are left out, as in Redis. */
import type { StoredDefinition } from '../channel/definition-store.ts';
import type { Files } from './files.ts';
import { FileWindow } from './file-window.ts';
import { KeyLoader, type KeyTarget } from './key-loader.ts';
import { PersistenceError } from './persistence-error.ts';
import { LeftOut } from './rdb/left-out.ts';
import { RdbFile } from './rdb/rdb-file.ts';
import type { RdbOrigin } from './rdb/rdb-scanner.ts';

/** Tells the shards how to store the keys of a file. Plain data. */
export interface StorePlan {
  readonly origin: RdbOrigin;
  readonly path: string;
  readonly databaseCount: number;
  /** The shard rests this many microseconds after each key that it loads. For tests (key-load-delay). */
  readonly keyDelayUs?: number;
  /** The keys go into the hidden databases, and clients are served meanwhile. */
  readonly isStaged?: boolean;
  /** Keys whose values cannot be read are left out. Without this, they keep the file from being loaded. */
  readonly skipsUnreadable: boolean;
}

export interface DumpPlan extends StorePlan {
  /** Keys that expire before this moment are left out; with 0, none are. */
  readonly nowMs: number;
}

/** What the reader has found in the file. Plain data. */
export interface DumpReport {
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
  /** Whether there are commands between the keys, so that the file has to be read as a log. The reader has stopped at the first. */
  readonly hasCommands: boolean;
}

/** What is remembered of a file that was loaded. */
export type LoadedDump = Pick<DumpReport, 'expiredCount' | 'facts'> & { readonly keyCount: number };

/** A load that is under way; close it after use. */
export class DumpLoad {
  readonly #window: FileWindow;
  readonly #file: RdbFile;
  readonly #keys: KeyLoader;

  constructor(files: Files, { path, origin, skipsUnreadable, nowMs }: DumpPlan, target: KeyTarget) {
    this.#window = new FileWindow(files, path);
    this.#file = new RdbFile(this.#window, origin, new LeftOut(skipsUnreadable));
    this.#file.leavesLargeValues = true;
    this.#keys = new KeyLoader(this.#file, this.#window, target, nowMs);
  }

  /** Reads some keys. Returns the report once there are no more. Throws PersistenceError. */
  step(): DumpReport | undefined {
    if (this.#keys.step()) return undefined;
    const { functions, definitions, definitionsVersion, facts, leftOut: { modules, keys }, isAtCommand } = this.#file;
    return {
      expiredCount: this.#keys.expiredCount, functions, definitions, definitionsVersion, facts,
      modules: [...modules], leftOut: [...keys],
      hasCommands: isAtCommand,
    };
  }

  get readBytes(): number {
    return this.#window.offset;
  }

  close(): void {
    this.#window.close();
  }
}

/** Throws PersistenceError if there is no database `db`. */
export function expectDatabase({ origin, path, databaseCount }: StorePlan, db: number): void {
  if (db < databaseCount) return;
  const remedy = `set databases to ${db + 1} or more`;
  if (origin === 'log') throw new PersistenceError(`The append only files use database ${db}, and there are only ${databaseCount}: ${remedy}`);
  const present = databaseCount === 1 ? 'is only database 0' : `are only ${databaseCount}`;
  throw new PersistenceError(`${path} holds keys of database ${db}, and there ${present}: ${remedy} (a cluster has only database 0)`);
}
