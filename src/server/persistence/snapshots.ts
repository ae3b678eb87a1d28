/**
 * Snapshots of the data set: all keys as they were at one moment, in an RDB file or as a stream of its bytes. Shards write their
 * keys (shard/snapshot-share.ts), a thread for each snapshot makes the file (persistence/snapshot), and clients are served all
 * the while. Several can be under way, each with its own moment.
 */
import { dirname, join } from 'node:path';
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { SLOT_COUNT } from '../../base/crc16.ts';
import { processLimitBytes } from '../../base/host-limits.ts';
import { noteDroppedRings, shrinkRing } from '../../base/system-memory.ts';
import { bytesOfLogs, EffectLog, headerBytes } from '../../effects/effect-log.ts';
import { loseSnapshot, type SnapshotHandle, SnapshotLoss, SnapshotReader, type UseNotes } from '../../effects/snapshot-logs.ts';
import type { TapHandle } from '../../effects/tap.ts';
import { endWalk } from '../../effects/tap.ts';
import type { FilePlace } from '../../persistence/snapshot/file-output.ts';
import { LateFacts } from '../../persistence/snapshot/late-facts.ts';
import type { SnapshotResult, SnapshotTask } from '../../persistence/snapshot/snapshot-thread.ts';
import type { ShardOrder } from '../../shard/shard-orders.ts';
import { settingsFact } from '../../persistence/rdb/saved-settings.ts';
import type { Host } from '../host.ts';
import { snapshotLogsWithin } from '../process-budget.ts';
import { SnapshotThreads } from '../threads/snapshot-threads.ts';

/** What is needed of the node to take snapshots. */
export interface SnapshotsHost extends Pick<Host, 'workers' | 'doors' | 'version' | 'config' | 'clock' | 'pool' | 'logControl' | 'order'> {}

/** The size of the log of a shard whose keys are left out. A rewrite of the AOF takes a snapshot of each shard alone. */
const unusedLogBytes = 4096;
/** The most snapshots that can be under way. Each has a thread of its own. */
const snapshotsMax = 16;
/** A thread takes some 20 MB, so any but the first waits only for the next step of a rewrite. */
const idleThreadMs = 300;


const lossTexts: Record<SnapshotLoss, string> = {
  [SnapshotLoss.none]: '',
  [SnapshotLoss.cancelled]: 'it was cancelled',
  [SnapshotLoss.noMemory]: 'there is no memory for the keys that changed meanwhile',
  [SnapshotLoss.keyMissed]: 'a key was changed by a command that did not name it',
  [SnapshotLoss.valueUnreadable]: 'the value of a key cannot be read from cold-directory',
  [SnapshotLoss.stuck]: 'its thread has not taken in a key for which clients were waiting',
};

/** Tells that a snapshot was lost. The message says why, for the log. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
  readonly isCancelled: boolean;

  constructor(loss: SnapshotLoss) {
    super(`The snapshot was given up: ${lossTexts[loss]}`);
    this.isCancelled = loss === SnapshotLoss.cancelled;
  }
}

export interface SnapshotOptions {
  /** Facts to be written into the file, beside the usual ones. */
  readonly aux?: Readonly<Record<string, string>>;
  /** Facts that are known only once the snapshot is under way. The file is complete after them. */
  readonly lateFacts?: Promise<Readonly<Record<string, string>>>;
  /** The only shard whose keys are written. The others take no part. */
  readonly shard?: number;
  /** Whether the file has commands that make the keys, as append-only files may have. */
  readonly isCommands?: boolean;
  /** Who reads the file, where a value needs a newer type: Redis by default. */
  readonly dialect?: SnapshotHandle['dialect'];
  /** Whether the users and settings are left out. */
  readonly omitsSettings?: boolean;
  /** Whether strings are left uncompressed while the receiver keeps up. */
  readonly maySkipCompression?: boolean;
}

export class Snapshots {
  /** Returns the users and settings that are saved with all keys; '' if there are none. */
  savedSettings: () => string = () => '';
  readonly #server: SnapshotsHost;
  #pool: SnapshotThreads | undefined;
  #begun = 0;
  readonly #open = new Set<RunningSnapshot>();
  #announced: readonly TapHandle[] = [];
  /** Resolves at the end of the load during which the databases hold only a part of the data. */
  #load: Promise<void> | undefined;

  constructor(server: SnapshotsHost) {
    this.#server = server;
  }

  /** Resolves when a snapshot can begin: threads are ready for it, and the data is complete. */
  async prepare(): Promise<void> {
    await Promise.all([this.#threads.run({}, { name: 'prepare' }), this.#server.workers.prepareToSave()]);
    while (this.#load !== undefined) await this.#load;
  }

  get arePostponed(): boolean {
    return this.#load !== undefined;
  }

  /** Keeps new snapshots from seeing half-loaded data, until the returned function is called. Running ones go on. */
  postpone(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#load = promise;
    return () => {
      if (this.#load === promise) this.#load = undefined;
      resolve();
    };
  }

  /**
   * Returns the bytes of an RDB file with all keys as they are now. Orders to the shards are sent within this call, and decide
   * the moment among the commands. If the stream is read slowly, the walks through the keys wait.
   */
  stream(options: SnapshotOptions = {}): SnapshotStream {
    const { port1, port2 } = new MessageChannel();
    const snapshot = this.#begin(options, port2);
    return new SnapshotStream(port1, snapshot);
  }

  /** Writes the file. Orders to the shards are sent within this call, and decide the moment. */
  write(place: FilePlace, options: SnapshotOptions = {}): RunningSnapshot {
    return this.#begin(options, place);
  }

  /** Makes one of the snapshot threads do something with files (workers/snapshot.ts). */
  async inThread(name: 'createLogs' | 'beginCompaction' | 'endCompaction' | 'checksum', task: object = {}): Promise<unknown> {
    return await this.#threads.run(task, { name });
  }

  /** Gives up all snapshots that are under way, so that they leave nothing behind. */
  async end(): Promise<void> {
    await Promise.allSettled([...this.#open].map(({ done, cancel }) => {
      cancel();
      return done;
    }));
  }

  async stop(): Promise<void> {
    await this.#pool?.destroy();
  }

  #begin(options: SnapshotOptions, to: FilePlace | MessagePort): RunningSnapshot {
    const { config, pool, logControl } = this.#server;
    if (this.#open.size >= snapshotsMax) throw new Error(`there are ${snapshotsMax} snapshots under way already`);
    if (this.#load !== undefined) throw new Error('the data set is being loaded');
    const reader = new SnapshotReader();
    const createLogs = (bytes: number): EffectLog[] => pool.links.map((_, shard) => {
      const isLeftOut = (options.shard ?? shard) !== shard;
      const log = EffectLog.create(isLeftOut ? unusedLogBytes : bytes, logControl, reader);
      if (isLeftOut) endWalk(log);
      return log;
    });
    const limitBytes = processLimitBytes(config.values['maxmemory-process']);
    const { logBytes, overflowBytes } = snapshotLogsWithin(limitBytes, pool.links.length);
    const [logs, overflows] = [createLogs(logBytes), createLogs(overflowBytes)];
    overflows.forEach(endWalk);
    const overflowLogs = overflows.map((log) => log.handle);
    const handle = { ...this.#handle(options, logs, reader), overflowLogs };
    const lose = (loss: SnapshotLoss): void => {
      for (const log of [...logs, ...overflows]) loseSnapshot(log, loss);
      reader.interrupt();
    };
    const task: SnapshotTask = {
      control: pool.control.buffer, logs: handle.logs, reader: reader.buffer, form: this.#form(options), lateFacts: memoryOf(options), to,
      overflowLogs,
      compression: handle.compresses ? (options.maySkipCompression === true ? 'if-behind' : 'always') : 'never',
      spoolPath: join('path' in to ? dirname(to.path) : config.values.dir, `temp-${process.pid}.${handle.id}`),
    };
    this.announce(handle);
    // Nothing may fail between this and `#run`, since shards would wait for somebody to read what they write from here on.
    const opened = this.#order(options, { order: 'open-tap', id: handle.id });
    const close = async (): Promise<void> => {
      await opened;
      await this.#order(options, { order: 'close-tap', id: handle.id });
      this.withdraw(handle.id);
    };
    const done = this.#run(task, close, lose).finally(() => this.#open.delete(snapshot));
    // A caller may fail before it awaits this, and an unhandled rejection would end the process.
    done.catch(() => undefined);
    const snapshot: RunningSnapshot = { done, cancel: () => lose(SnapshotLoss.cancelled) };
    this.#open.add(snapshot);
    return snapshot;
  }

  async #run(task: SnapshotTask, close: () => Promise<void>, lose: (loss: SnapshotLoss) => void): Promise<number> {
    try {
      const transferList: object = 'path' in task.to ? [] : [task.to];
      const { loss, byteCount } = await this.#threads.run(task, { transferList }) as SnapshotResult;
      if (loss !== SnapshotLoss.none) throw new SnapshotError(loss);
      return byteCount;
    } catch (error) {
      // All logs are marked as lost, so that no shard waits for a thread that is not there.
      lose(SnapshotLoss.cancelled);
      throw error;
    } finally {
      await close();
      // The logs themselves last until every thread has collected its garbage.
      for (const { ring } of [...task.logs, ...task.overflowLogs]) shrinkRing(new Uint8Array(ring), headerBytes);
      noteDroppedRings(bytesOfLogs(task.logs));
    }
  }

  /** Tells all threads that execute of a snapshot or change feed, before shards open it (shard/thread-taps.ts). */
  announce(tap: TapHandle): void {
    this.#setAnnounced([...this.#announced, tap]);
  }

  /** Lets them forget one that shards have closed. */
  withdraw(id: string): void {
    this.#setAnnounced(this.#announced.filter((tap) => tap.id !== id));
  }

  #setAnnounced(taps: readonly TapHandle[]): void {
    const { pool, doors, workers } = this.#server;
    this.#announced = taps;
    for (const threads of [pool, doors, workers]) threads.announceTaps(taps);
  }

  #order({ shard }: SnapshotOptions, order: ShardOrder): Promise<unknown> {
    return shard === undefined ? this.#server.order(() => order) : this.#server.workers.orderOne(shard, order);
  }

  get #threads(): SnapshotThreads {
    return this.#pool ??= new SnapshotThreads(this.#server.workers.startFailures, idleThreadMs);
  }

  #handle({ isCommands = false, dialect = 'redis' }: SnapshotOptions, logs: readonly EffectLog[], reader: SnapshotReader): SnapshotHandle {
    const { config: { values }, pool } = this.#server;
    const slots = new Uint8Array(SLOT_COUNT).fill(1);
    const databases = Uint8Array.from({ length: pool.keyspaces[0]!.databaseCount }, (_, db) => Number(db < values.databases));
    return {
      id: `snapshot-${++this.#begun}`, ...this.#useNotes(), slots, databases, dialect,
      compresses: values.rdbcompression !== false && !isCommands,
      isCommands, views: new SharedArrayBuffer(logs.length * databases.length * 4),
      logs: logs.map((log) => log.handle), reader: reader.buffer,
    };
  }

  #useNotes(): Pick<SnapshotHandle, 'notes' | 'databaseNotes'> {
    const { clock, config: { values }, pool: { control } } = this.#server;
    const notesOf = (db: number): UseNotes => {
      const { order } = control.policyOf(db);
      const kind = order === 'lfu' ? 'frequency' : order === 'lru' || order === 'lrm' ? 'idle' : 'none';
      return { kind, nowMs: clock.now(), decayMinutes: values['lfu-decay-time'] };
    };
    const { end } = control.databaseLimits;
    return { notes: notesOf(end), databaseNotes: Array.from({ length: end }, (_, db) => notesOf(db)) };
  }

  #settingsFor({ shard, omitsSettings = false }: SnapshotOptions): string {
    return shard === undefined && !omitsSettings ? this.savedSettings() : '';
  }

  #form(options: SnapshotOptions): SnapshotTask['form'] {
    const { aux, isCommands = false, dialect = 'redis' } = options;
    const { clock, config: { values }, pool: { keyspaces }, version } = this.#server;
    const usedBytes = keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0);
    const sizes = Array.from({ length: Math.min(values.databases, keyspaces[0]!.databaseCount) }, (_, db) => ({
      db,
      keyCount: keyspaces.reduce((sum, keyspace) => sum + keyspace.keyCount(db), 0),
      expiringCount: keyspaces.reduce((sum, keyspace) => sum + keyspace.volatileCount(db), 0),
    })).filter(({ keyCount }) => keyCount > 0);
    const facts = {
      'redis-ver': version, 'redis-bits': '64', ctime: `${Math.floor(clock.now() / 1000)}`, 'used-mem': `${usedBytes}`, 'aof-base': '0',
    };
    const settings = this.#settingsFor(options);
    // The settings may be long, so they come behind the facts that replicas look for in the first bytes.
    const all = { ...facts, ...aux, ...(settings !== '' && { [settingsFact]: settings }) };
    return { isCommands, dialect, checksum: values.rdbchecksum, aux: Object.entries(all), sizes };
  }
}

function memoryOf({ lateFacts }: SnapshotOptions): SharedArrayBuffer | undefined {
  if (lateFacts === undefined) return undefined;
  const memory = new LateFacts();
  void lateFacts.then((facts) => memory.tell(facts)).catch(() => memory.tell({}));
  return memory.buffer;
}

export interface RunningSnapshot {
  /**
   * Resolves with the size of the file once it is complete and in its place. Rejects with SnapshotError, or with an error of the
   * file system.
   */
  readonly done: Promise<number>;
  readonly cancel: () => void;
}

/** The bytes of a snapshot, which can be read once, by one reader. */
export class SnapshotStream implements AsyncIterable<Buffer> {
  readonly #port: MessagePort;
  readonly #snapshot: RunningSnapshot;
  readonly #blocks: Buffer[] = [];
  #isEnded = false;
  #failure: unknown;
  #wake: () => void = () => undefined;

  constructor(port: MessagePort, snapshot: RunningSnapshot) {
    this.#port = port;
    this.#snapshot = snapshot;
    port.on('message', (block: Uint8Array) => {
      if (block.length === 0) this.#isEnded = true;
      else this.#blocks.push(Buffer.from(block.buffer as ArrayBuffer, block.byteOffset, block.length));
      this.#wake();
    });
    snapshot.done.catch((error: unknown) => {
      this.#failure = error;
      this.#wake();
    });
  }

  /** Ends the stream, and gives up the snapshot if it is still under way. */
  cancel(): void {
    this.#snapshot.cancel();
    this.#port.close();
  }

  /** Yields the file in blocks, each valid until the next is asked for. Throws SnapshotError if it is lost. */
  async *[Symbol.asyncIterator](): AsyncIterator<Buffer> {
    try {
      for (;;) {
        if (this.#failure !== undefined) throw this.#failure;
        const block = this.#blocks.shift();
        if (block !== undefined) {
          yield block;
          this.#port.postMessage(block.length);
        } else if (this.#isEnded) {
          return;
        } else {
          await new Promise<void>((resolve) => { this.#wake = resolve; });
        }
      }
    } finally {
      this.cancel();
    }
  }
}
