/** Loads the dump.rdb that a redis-server or valkey-server has left in the data directory. The file itself is never changed. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Logger } from '../../base/logger.ts';
import type { DumpReport, LoadedDump } from '../../persistence/load-dump.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import { LoadProgress } from '../../persistence/load-progress.ts';
import { carryOut } from './carry-out.ts';
import { beginLoading, type LoadingHost, loadWithCommands } from './foreign-loader.ts';
import type { Host } from '../host.ts';
import { allLeftOut, tellLeftOut, watchValues } from './odd-values.ts';
import { replaceFunctions } from './replace-functions.ts';
import type { LoadWatch } from './load-watch.ts';

/** What is needed of the node. */
type Surroundings = LoadingHost & Pick<Host, 'clock' | 'order'>;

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

  /** Makes all shards take their keys from the file at `path`. Shards may have keys already if `isMerged`. Throws PersistenceError. */
  async load(path: string, isMerged = false): Promise<void> {
    const { config: { values }, clock, pool } = this.#server;
    const startMs = clock.now();
    const shardCount = pool.links.length;
    const progress = LoadProgress.create(shardCount);
    const plan = {
      path, shardCount, databaseCount: values['cluster-enabled'] ? 1 : values.databases, nowMs: startMs,
      keyDelayUs: values['key-load-delay'], isMerged, progress: progress.buffer,
      skipsUnreadable: values['skip-unreadable-keys'],
    };
    const tellOddValues = watchValues(this.#server);
    const endLoading = beginLoading(this.#server);
    const reports = await this.#watch.during([path], () => progress.readBytes / shardCount, () =>
      carryOut(this.#server, () => ({ order: 'load-dump', plan }))).finally(endLoading) as DumpReport[];
    if (reports.some(({ hasCommands }) => hasCommands)) return this.#loadWithCommands(path, isMerged);
    const keyCount = reports.reduce((sum, report) => sum + report.keyCount, 0);
    const expiredCount = reports.reduce((sum, report) => sum + report.expiredCount, 0);
    await replaceFunctions(this.#server, reports[0]!.functions).catch((error: Error) => {
      throw new PersistenceError(`${path} holds a library of functions that cannot be loaded: ${error.message}`, { cause: error });
    });
    pool.control.definitions.replace(reports[0]!.definitions, reports[0]!.definitionsVersion);
    this.loaded = { keyCount, expiredCount, facts: reports[0]!.facts };
    tellOddValues(path);
    tellLeftOut(this.#logger, path, allLeftOut(reports));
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
