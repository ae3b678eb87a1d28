/** Loads the dump.rdb that a redis-server or valkey-server has left in the data directory. The file itself is never changed. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Logger } from '../../base/logger.ts';
import type { DumpPlan, DumpReport, LoadedDump } from '../../persistence/load-dump.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import { beginLoading, type LoadingHost, loadWithCommands } from './foreign-loader.ts';
import type { Host } from '../host.ts';
import { allLeftOut, tellLeftOut, watchValues } from './odd-values.ts';
import { ParallelLoad } from './parallel-load.ts';
import { withPlainDump } from './plain-dump.ts';
import { replaceFunctions } from './replace-functions.ts';
import type { LoadWatch } from './load-watch.ts';

/** What is needed of the node. */
type Surroundings = LoadingHost & Pick<Host, 'clock' | 'workers'>;

export class DumpFile {
  /** The number of keys that were taken from the file, and of those that had expired, and what it says of its place in replication. */
  loaded: LoadedDump | undefined;
  readonly #server: Surroundings;
  readonly #logger: Logger;
  readonly #watch: LoadWatch;

  constructor(server: Surroundings, logger: Logger, watch: LoadWatch) {
    this.#server = server;
    this.#logger = logger;
    this.#watch = watch;
  }

  /** The path of the file; undefined if there is none, or this is a witness, which loads no data. */
  get path(): string | undefined {
    const { values } = this.#server.config;
    const path = resolve(values.dir, values.dbfilename);
    return !values.witness && existsSync(path) ? path : undefined;
  }

  /** Loads the file at `path`. Shards may have keys already if `isMerged`. Throws PersistenceError. */
  load(path: string, isMerged = false): Promise<void> {
    return withPlainDump(path, (plainPath) => this.#load(plainPath, isMerged));
  }

  /** Loads the file with its expired keys too, as append-only files are loaded. Throws PersistenceError. */
  loadWhole(path: string): Promise<void> {
    return withPlainDump(path, (plainPath) => this.#load(plainPath, false, true));
  }

  async #load(path: string, isMerged: boolean, keepsExpired = false): Promise<void> {
    const { config: { values }, clock, pool } = this.#server;
    const startMs = clock.now();
    const plan: DumpPlan = {
      origin: 'dump', path, databaseCount: values['cluster-enabled'] ? 1 : values.databases,
      nowMs: keepsExpired ? 0 : startMs,
      keyDelayUs: values['key-load-delay'], skipsUnreadable: values['skip-unreadable-keys'],
    };
    const load = new ParallelLoad(this.#server, plan);
    const tellOddValues = watchValues(this.#server);
    const endLoading = beginLoading(this.#server);
    const allowSnapshots = this.#server.persistence.snapshots.postpone();
    const report = await this.#watch.during([path], () => load.loadedBytes, () => load.run<DumpReport>({ dump: plan }))
      .finally(endLoading).finally(allowSnapshots);
    if (report.hasCommands) return this.#loadWithCommands(path, isMerged);
    const { keyCount, replacedCount, damagedCount } = load.counts;
    const { expiredCount } = report;
    if (replacedCount > 0 && !isMerged) {
      throw new PersistenceError(`${path} cannot be loaded: it holds a key twice, so it is damaged. redis-check-rdb ${path} shows more`);
    }
    await replaceFunctions(this.#server, report.functions).catch((error: Error) => {
      throw new PersistenceError(`${path} holds a library of functions that cannot be loaded: ${error.message}`, { cause: error });
    });
    pool.control.definitions.replace(report.definitions, report.definitionsVersion);
    this.loaded = { keyCount, expiredCount, facts: report.facts };
    tellOddValues(path);
    tellLeftOut(this.#logger, path, allLeftOut(report, damagedCount));
    this.#logger.notice(`Done loading RDB, keys loaded: ${keyCount}, keys expired: ${expiredCount}.`);
    this.#logger.notice(`DB loaded from disk: ${((clock.now() - startMs) / 1000).toFixed(3)} seconds`);
  }
  async #loadWithCommands(path: string, isMerged: boolean): Promise<void> {
    if (isMerged) throw new PersistenceError(`${path} holds commands between its keys, so it can only take the place of all data`);
    const facts = await loadWithCommands(this.#server, path);
    const { pool } = this.#server;
    const keyCount = Array.from({ length: pool.keyspaces[0]!.databaseCount }, (_, db) => pool.keyCount(db)).reduce((sum, count) => sum + count);
    this.loaded = { keyCount, expiredCount: 0, facts };
    this.#logger.notice(`Done loading RDB, keys loaded: ${keyCount}, keys expired: 0.`);
  }
}
