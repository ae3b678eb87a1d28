/**
 * The replica's side of replication: connects to the primary again and again, takes over its data set or, where both have the
 * same history, only the commands that are missing, and executes what comes from then on.
 *
 *   connect      waits for the next attempt          sync         receives a data set, then takes it over
 *   connecting   waits for the connection            connected    executes the stream
 *   handshake    says who it is
 */
import { resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileSystem } from '../../base/lazy-modules.ts';
import { Pressure } from '../../channel/process-memory.ts';
import { Counter } from '../../channel/shard-stats.ts';
import { syncTogether } from '../../commands/call/sync-together.ts';
import { Acknowledgement } from '../../replication/acknowledgement.ts';
import type { History } from '../../replication/history.ts';
import { Payload } from '../../protocol/payload.ts';
import { streamDatabaseOf } from '../../replication/stream-database.ts';
import { TooLongError } from '../../replication/received-stream.ts';
import { lacksDatabase, UnappliedError } from '../../replication/replay-errors.ts';
import type { Host } from '../host.ts';
import { type Loss, lossTo } from '../../replication/loss.ts';
import type { Feed } from './feed.ts';
import { askAll, greetingOf } from './greeting.ts';
import { type PrimaryAddress, PrimaryConnection } from './primary-connection.ts';
import { ReceivedFile } from './received-file.ts';
import type { Replacement } from './replacement.ts';
import { RoomWait } from './room-wait.ts';
import { otherHistory, type Risk, riskOf } from './set-aside.ts';
import type { TakeOverHost } from './staged-sync.ts';
import { closedHere, StreamExecutor } from './stream-executor.ts';
import type { SyncReplica } from './sync-replica.ts';
import { SyncedOffset } from './synced-offset.ts';

/** What is needed of the node to follow a primary. */
export interface FollowingHost
  extends TakeOverHost,
    Pick<Host, 'clock' | 'cluster' | 'group' | 'logControl' | 'noteDefect' | 'persistence' | 'stats' | 'wire'> {}

export type FollowerState = 'connect' | 'connecting' | 'handshake' | 'sync' | 'connected';

export interface FollowerParts {
  readonly host: FollowingHost;
  readonly history: History;
  readonly primary: PrimaryAddress;
  /** Counts the stream, and passes it on to this node's own replicas. */
  readonly feed: Feed;
  readonly replacement: Replacement;
  /** Undefined where replication is asynchronous. */
  readonly sync?: SyncReplica | undefined;
  /** Called when the link has come up or gone. */
  readonly onChange: () => void;
  /** Whether this node has led until now, so that it may have data that the primary never had. */
  readonly hasLed: boolean;
  /**
   * Set if the primary is a replica of this node that is asked to take its place, and has the stream up to `knownOffset`. `onAnswer`
   * is told whether it refuses.
   */
  readonly asksToLead?: { readonly knownOffset: number; readonly onAnswer: (refusal: string | undefined) => void } | undefined;
}

/** The pause before the next attempt doubles within these bounds. The backlog has to cover the first. */
const [retryMsMin, retryMsMax] = [25, 1000];
/** After a command that cannot be applied the pause doubles up to this, since each costs the primary a snapshot. */
const unappliedMsMax = 60_000;
const diskLookMs = 50;
const errorsShownMax = 20;
/** Refusals that are expected, and pass: the primary is starting, or has lost its own primary. */
const passing = /^-(NOMASTERLINK|LOADING)/;

export class Follower {
  readonly primary: PrimaryAddress;
  state: FollowerState = 'connect';
  /** When the link was last up, or when the primary was chosen. */
  downSinceMs: number;
  /** When the link last came up; 0 if never. */
  upSinceMs = 0;
  /** For how long the link was down in all, from the first time that it was up to the last. */
  downMs = 0;
  readonly attempts = { total: 0, current: 0 };
  /** The data set that is being received, if any. */
  payload: Payload | undefined;
  /** The number of the primary's commands that have failed here. */
  errorCount = 0;
  /** The data that this node had and its primary did not; undefined if it did not lead before, or if nobody knows. */
  loss: Loss | undefined;
  #mayHaveLost: boolean;
  #synced: SyncedOffset;
  #asksToLead: FollowerParts['asksToLead'];
  readonly #parts: FollowerParts;
  /** Defined while the stream is followed. */
  #executor: StreamExecutor | undefined;
  #connection: PrimaryConnection | undefined;
  #isStopped = false;
  #lastFailure = '';
  /** The number of links that a command has ended which cannot be applied, and whether the last is one of them. */
  #unappliedCount = 0;
  #wasUnapplied = false;
  #file: ReceivedFile | undefined;
  /** When this replica was last taking over a data set, during which the primary is silent. */
  #occupiedMs = 0;
  #acknowledgedOffset = -1;
  readonly #acknowledgement = new Acknowledgement();
  readonly #room = new RoomWait();
  readonly #forRest: (() => void)[] = [];
  readonly #stopping = new AbortController();
  #done: Promise<void> | undefined;

  constructor(parts: FollowerParts) {
    const { host, primary } = parts;
    this.#parts = parts;
    this.#synced = new SyncedOffset(host.pool.effectLogs);
    this.#asksToLead = parts.asksToLead;
    this.#mayHaveLost = parts.hasLed && parts.history.isExact && parts.asksToLead === undefined;
    this.primary = primary;
    this.downSinceMs = host.clock.now();
  }

  start(): void {
    if (this.#parts.sync !== undefined) this.#parts.sync.isFollowing = true;
    this.#done ??= this.#run();
  }

  /** Stops following. Resolves once none of the primary's commands are being executed. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#stopping.abort();
    this.#connection?.close('it is followed no longer');
    await this.#done;
  }

  /** Ends the link. A piece of the stream that is being executed is completed first, so that the next link needs no full sync. */
  disconnect(): void {
    this.#connection?.close(closedHere);
    this.#executor?.disconnect();
  }

  /** Whether commands of the primary are being executed. */
  get isBusy(): boolean {
    return this.#executor?.isBusy === true;
  }

  get isConnected(): boolean {
    return this.state === 'connected';
  }

  /** Whether the whole data set of the primary is here and takes the place of the old one. */
  get isTakingOver(): boolean {
    return this.#file?.arrival.isWhole === true;
  }

  /** When the primary was last heard, in milliseconds since 1970; 0 if never. */
  get heardMs(): number {
    return this.#connection?.heardMs ?? 0;
  }

  /** Tells the primary how far this replica is, and closes a link on which nothing comes any more. */
  everySecond(nowMs: number): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    // The primary counts silence from its last write of a data set on, whose rest may still be on a slow link.
    const isReceiving = this.payload !== undefined && nowMs - connection.heardMs < 1000;
    if (this.state === 'connected') this.#acknowledge(connection);
    else if (this.isTakingOver || isReceiving) connection.sendEmptyLine();
    const timeoutMs = this.#parts.host.config.values['repl-timeout'] * 1000;
    if (this.isTakingOver) this.#occupiedMs = nowMs;
    const silentMs = nowMs - Math.max(connection.heardMs, this.#occupiedMs);
    if (silentMs > timeoutMs) connection.close('it says nothing any more');
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        await this.#follow().catch((error: Error) => this.#noteEnd(error));
        this.#tidyUp();
      } catch (error) {
        this.#parts.host.noteDefect('the link to the primary', error);
      }
      const waitMs = Math.max(this.#pauseMs(), this.#parts.replacement.aside.retryMs);
      if (!this.#isStopped) await delay(waitMs, undefined, { signal: this.#stopping.signal }).catch(() => {});
    }
  }

  /** A hurry gains nothing where the next attempt reads the archive, or costs the primary another snapshot. */
  #pauseMs(): number {
    const { primary, history, sync } = this.#parts;
    if (this.#wasUnapplied) return Math.min(unappliedMsMax, retryMsMax * 2 ** (this.#unappliedCount - 1));
    const repeatsSync = this.#isSyncUnfinished || (this.upSinceMs > 0 && !history.isExact);
    if (primary.source !== undefined || (repeatsSync && sync === undefined)) return retryMsMax;
    return Math.min(retryMsMax, retryMsMin * 2 ** this.attempts.current);
  }

  #noteEnd(error: Error): void {
    const { host: { logger, clock }, primary, history, feed } = this.#parts;
    const { message } = error;
    this.#room.noteFailure(error);
    this.#wasUnapplied = error instanceof UnappliedError || lacksDatabase(error);
    if (this.#wasUnapplied) this.#unappliedCount++;
    const hasFailedSelect = this.state === 'connected' && lacksDatabase(error);
    if (hasFailedSelect) this.#noteError(error, false);
    // A partial sync would bring the same commands again.
    if (error instanceof TooLongError || hasFailedSelect) {
      history.isExact = false;
      feed.end();
    }
    if (this.state === 'connected') {
      this.downSinceMs = clock.now();
      this.attempts.current = 0;
    }
    if (!this.#isStopped) primary.source?.onEnd(error);
    const level = message === this.#lastFailure && this.state !== 'connected' ? 'verbose' : 'warning';
    this.#lastFailure = message;
    if (this.#isStopped) return;
    logger[level](`The link to the primary ${primary.host}:${primary.port} ended: ${message}`);
  }

  #tidyUp(): void {
    this.#parts.sync?.endLink();
    this.#connection?.close('');
    this.#executor?.close();
    this.#executor = undefined;
    this.payload = undefined;
    this.#useRest();
    this.#change('connect');
  }

  async #follow(): Promise<void> {
    const { host: { config, clock, logger, stats, wire }, primary, replacement: { aside }, sync } = this.#parts;
    // After a crash, nodes.conf must not give the data of another node to this one's former role.
    while (this.#parts.host.cluster?.isSaving === true) await delay(5, undefined, { signal: this.#stopping.signal });
    await this.#awaitDisk();
    await this.#room.pause(config.values.dir, this.#stopping.signal);
    this.attempts.total++;
    this.attempts.current++;
    this.#change('connecting');
    logger.notice(primary.source === undefined ? `Connecting to MASTER ${primary.host}:${primary.port}` : 'Reading the archive, which stands in for a MASTER');
    const connection = new PrimaryConnection(
      config.values, primary, () => clock.now(), (byteCount) => stats.add(Counter.replicationBytesIn, byteCount),
      // An asynchronous stream is gathered into large reads, for which Node's socket is as good.
      sync && wire,
    );
    this.#connection = connection;
    await connection.connected();
    this.#change('handshake');
    const loss = await this.#askForStream(connection);
    if (!(await this.#isContinued(connection))) await this.#sync(connection, this.#risk(loss));
    aside.state = 'untried';
    const nowMs = clock.now();
    if (this.upSinceMs > 0) this.downMs += nowMs - this.downSinceMs;
    this.upSinceMs = nowMs;
    this.#change('connected');
    this.#acknowledge(connection);
    await this.#execute(connection);
  }

  /** Greets the primary, and asks it for the stream. Returns what that lacks of the data here, if this node has led. */
  async #askForStream(connection: PrimaryConnection): Promise<Loss | undefined> {
    const { host: { group }, history, sync, replacement: { aside } } = this.#parts;
    let info: string | undefined;
    // The disk may have had no room for the uncompressed data set.
    const questions = greetingOf(this.#parts, connection, !this.#isSyncUnfinished);
    if (this.#mayHaveLost) questions.push({ words: ['INFO', 'replication'], onReply: (reply) => { info = reply; } });
    const from = history.isExact ? [history.id, String(history.offset + 1)] : ['?', '-1'];
    const psync = ['PSYNC', ...from, ...(this.#asksToLead === undefined ? [] : ['FAILOVER'])];
    // Redis refuses PSYNC behind other commands, and a stranger would begin a snapshot. A group's primary has just told
    // who it is, and its clients wait.
    const isAtOnce = group !== undefined && sync !== undefined &&
      this.attempts.current === 1 && aside.state !== 'failed';
    await askAll(connection, questions, isAtOnce ? psync : undefined);
    const loss = info === undefined ? undefined : this.#findLoss(info);
    // A lineage tells the risk before PSYNC, which spares the primary a snapshot as long as the data cannot be saved.
    if (aside.state === 'failed' && sync?.lineage) await aside.save(this.#risk(loss), this.#stopping.signal);
    if (!isAtOnce) connection.send(...psync);
    return loss;
  }

  #findLoss(info: string): Loss | undefined {
    const { host: { logger }, history, feed: { backlog } } = this.#parts;
    const loss = lossTo(info, history, backlog);
    this.#mayHaveLost = false;
    this.loss = loss;
    if (loss === undefined) {
      logger.warning('The new primary does not know the history of this server, so nobody can tell what it lacks of the data here');
    } else if (loss.commandCount === 0) {
      logger.notice('The new primary has all that clients have changed here');
    } else {
      const commands = loss.commandCount === undefined ? 'more commands than the backlog holds' : `commands that changed data: ${loss.commandCount}`;
      logger.warning(`The new primary never had the last ${loss.byteCount} bytes of this server's stream, which are lost (${commands})`);
    }
    return loss;
  }

  /** Returns why a full sync may lose data. The archive saves what it replaces by its own rule. */
  #risk(loss: Loss | undefined): Risk | undefined {
    const { host: { cluster }, primary, history, sync } = this.#parts;
    if (this.#loadedId === this.#next.id) return undefined;
    if (sync?.lineage !== undefined) return riskOf(sync.reach.reach, sync.lineage, cluster !== undefined);
    // Without an exact history, clients may have changed the data under this id while the node led.
    const isShared = history.id === this.#next.id && (history.isExact || this.upSinceMs > 0);
    return isShared || loss?.commandCount === 0 || primary.source !== undefined ? undefined : otherHistory;
  }

  /** Returns whether the primary goes on where this replica is. If not, a data set with the history `#next` follows. */
  async #isContinued(connection: PrimaryConnection): Promise<boolean> {
    const { history, host: { logger }, feed } = this.#parts;
    const asked = this.#asksToLead;
    this.#asksToLead = undefined;
    const reply = await connection.line();
    const [word, id = '', offset = ''] = reply.split(' ');
    asked?.onAnswer(reply.startsWith('-') ? reply.slice(1) : undefined);
    if (word === '+CONTINUE') {
      if (!history.isExact) throw new Error('it goes on with data that this server does not have');
      if (id !== '' && id !== history.id) {
        history.rename(id);
        // They learn the new id when they connect again.
        feed.disconnectAll();
      }
      feed.begin();
      logger.notice('MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.');
      return true;
    }
    if (word !== '+FULLRESYNC' || id.length !== 40 || !/^\d{1,15}$/.test(offset)) {
      throw new Error(passing.test(reply) ? `it is not ready (${reply.slice(1)})` : `it answers PSYNC with '${reply}'`);
    }
    this.#next = { id, offset: Number(offset) };
    logger.notice(`Full resync from master: ${id}:${offset}`);
    return false;
  }

  /** The history of the data set that follows. */
  #next = { id: '', offset: 0 };
  /** The history of the data set that is in memory while the sync that has loaded it is not complete. */
  #loadedId: string | undefined;
  #isSyncUnfinished = false;

  async #sync(connection: PrimaryConnection, risk: Risk | undefined): Promise<void> {
    const { host, history, feed, sync, replacement } = this.#parts;
    const next = this.#next;
    const path = resolve(host.config.values.dir, `temp-${process.pid}.replication.rdb`);
    this.#change('sync');
    this.#isSyncUnfinished = true;
    try {
      this.payload = new Payload(await connection.line());
      const file = this.#file = new ReceivedFile(path, connection, this.payload);
      // The data set arrives meanwhile, or the primary would drop a replica that saves for longer than repl-timeout.
      // Bug switch replica-saves-nothing-aside: skip.
      await replacement.aside.save(risk, this.#stopping.signal);
      const placeAtEnd = await replacement.run(file, {
        refusesReads: sync !== undefined,
        expectGoingOn: () => this.#expectGoingOn(connection),
        giveUpData: () => {
          history.isExact = false;
          feed.end();
          return sync?.copy.renew();
        },
        // The files keep their checkpoints until they are replaced.
        beforeOtherData: () => sync?.reach.drop(),
      });
      this.#loadedId = next.id;
      replacement.aside.state = 'untried';
      const db = placeAtEnd === undefined ? streamDatabaseOf(file.head) : Number(placeAtEnd['repl-stream-db'] ?? 0);
      const offset = Number(placeAtEnd?.['repl-offset'] ?? next.offset);
      await host.persistence.rebase();
      history.replace(next.id, offset, db);
      this.#loadedId = undefined;
      sync?.takeCopy();
      this.#synced = new SyncedOffset(host.pool.effectLogs);
      feed.begin();
      this.#isSyncUnfinished = false;
      host.logger.notice('MASTER <-> REPLICA sync: Finished with success');
    } finally {
      this.#file = undefined;
      this.#occupiedMs = host.clock.now();
      this.payload = undefined;
      await fileSystem().rm(path, { force: true });
    }
  }

  #expectGoingOn(connection: PrimaryConnection): void {
    if (this.#isStopped || !connection.isOpen) throw new Error('the connection was lost while its data was loaded');
  }

  async #execute(connection: PrimaryConnection): Promise<void> {
    const { history, sync } = this.#parts;
    this.#executor = new StreamExecutor(this.#parts, connection, {
      isStopped: () => this.#isStopped,
      awaitDisk: () => (this.#isHeldUp(connection) ? this.#awaitDisk(connection) : undefined),
      acknowledge: (offset) => this.#acknowledge(connection, offset),
      // A sync that fails is not acknowledged, and the log writer reports it.
      syncFiles: () => void this.#syncFiles(connection).catch(() => {}),
      onRest: () => {
        if (sync !== undefined && this.#acknowledgedOffset !== history.offset) this.#acknowledge(connection);
        this.#useRest();
      },
      onError: (error, goesOn) => this.#noteError(error, goesOn),
    });
    await this.#executor.run();
  }

  #isHeldUp(connection: PrimaryConnection | undefined): boolean {
    const { host: { logControl, door, pool }, sync } = this.#parts;
    const lacksMemory = connection !== undefined && pool.control.memory.process.pressure >= Pressure.waiting;
    const loadsOtherData = connection !== undefined && door.loading && this.primary.source?.isAtStart !== true;
    return logControl.refusal !== 0 || loadsOtherData || lacksMemory || sync?.reach.isForgetting === true;
  }

  /**
   * Resolves once the append-only files can be written, without which nothing can be executed. While there is a `connection`, whose end rejects,
   * it also waits until nobody loads other data, and the process has memory (server/process-limit.ts).
   */
  async #awaitDisk(connection?: PrimaryConnection): Promise<void> {
    while (this.#isHeldUp(connection)) {
      if (connection?.isOpen === false) throw new Error('the connection was lost while nothing could be saved');
      await delay(diskLookMs, undefined, { signal: this.#stopping.signal });
    }
  }

  /** Calls `action` at a moment when exactly the part of the stream that is counted has been executed. Resolves with its result. */
  atRest<T>(action: () => T): Promise<T> {
    const { promise, resolve: settle, reject } = Promise.withResolvers<T>();
    this.#forRest.push(() => {
      try {
        settle(action());
      } catch (error) {
        reject(error as Error);
      }
    });
    if (!this.isBusy && !this.isTakingOver) this.#useRest();
    return promise;
  }

  #useRest(): void {
    if (this.#forRest.length > 0) for (const action of this.#forRest.splice(0)) action();
  }

  #acknowledge(connection: PrimaryConnection, offset = this.#parts.history.offset): void {
    this.#acknowledgedOffset = offset;
    const { sync, host: { persistence: { isLogging } } } = this.#parts;
    sync?.reach.advance(true);
    const synced = isLogging ? this.#synced.at(offset) : -1;
    if (sync === undefined || sync.reach.isRecorded) this.#send(connection, offset, synced);
    else sync.reach.whenRecorded(this.#send.bind(this, connection, offset, synced));
  }

  async #syncFiles(connection: PrimaryConnection): Promise<void> {
    const { host: { persistence }, history: { offset } } = this.#parts;
    if (!persistence.isLogging) return;
    await syncTogether(persistence);
    if (!connection.isOpen || !persistence.isLogging) return;
    this.#synced.noteSynced(offset);
    this.#acknowledge(connection);
  }

  #send(connection: PrimaryConnection, offset: number, synced: number): void {
    const acknowledgement = this.#acknowledgement;
    acknowledgement.offset = offset;
    acknowledgement.synced = synced;
    connection.sendBytes(acknowledgement.bytes, acknowledgement.write());
  }

  #noteError({ message }: Error, goesOn: boolean): void {
    this.errorCount++;
    this.#parts.host.stats.add(Counter.failedReplays, 1);
    if (!goesOn || this.errorCount > errorsShownMax) return;
    this.#parts.host.logger.warning(
      'A command of the primary is answered with an error here, so that the data may differ from now on',
      { reply: message },
    );
  }

  #change(state: FollowerState): void {
    this.state = state;
    this.#parts.onChange();
  }
}
