/**
 * Executes the stream that one link brings from the primary: read, execute, write the AOF, count, acknowledge.
 *
 * A small piece goes through all of that in one call, at the end of the turn that has read it. Each step returns a
 * promise only if it has to wait: for workers, for the disk, or for other clients' turn. Bytes that come meanwhile wait
 * in the connection.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { receivedAtOnceBytesMax, streamCopiedBytesMax } from '../../base/capacities.ts';
import type { History } from '../../replication/history.ts';
import { type Piece, ReceivedStream } from '../../replication/received-stream.ts';
import { hasFailedThereToo, isCausedByData, UnappliedError } from '../../replication/replay-errors.ts';
import { ReplayClient } from '../cluster/slot-migration/replay-client.ts';
import { applyPiece, inSlices } from './apply-piece.ts';
import type { Feed } from './feed.ts';
import type { FollowingHost } from './follower.ts';
import type { PrimaryConnection } from './primary-connection.ts';
import type { Routing } from './routing.ts';
import { StreamRouter } from './stream-router.ts';
import type { SyncReplica } from './sync-replica.ts';
import { asksForSync } from './synced-offset.ts';
import { takeWholeSlots } from './whole-slots.ts';

export interface ExecutorParts {
  readonly host: FollowingHost;
  readonly history: History;
  readonly feed: Feed;
  readonly sync?: SyncReplica | undefined;
}

export interface ExecutorHooks {
  readonly isStopped: () => boolean;
  /** Returns a promise while nothing can be executed. */
  readonly awaitDisk: () => Promise<void> | undefined;
  readonly acknowledge: (offset: number) => void;
  /** Syncs the append-only files in the background, and then acknowledges. */
  readonly syncFiles: () => void;
  /** Called when exactly the part of the stream that is counted has been executed. */
  readonly onRest: () => void;
  /** Called for a command that has failed only here. Unless the link `goesOn`, it ends with an UnappliedError. */
  readonly onError: (error: Error, goesOn: boolean) => void;
}

type Step = Promise<void> | undefined;

export const closedHere = 'its client was closed here';
/** The rounds of a synchronous stream come one by one, so workers sleep and have cold caches at each. */
const roundsRoutingFactor = 8;
const lineFeed = 0x0a;

export class StreamExecutor {
  /** Whether commands of the primary are being executed. */
  isBusy = false;
  readonly #parts: ExecutorParts;
  readonly #hooks: ExecutorHooks;
  readonly #connection: PrimaryConnection;
  readonly #stream: ReceivedStream<Routing>;
  readonly #client: ReplayClient;
  readonly #soon: (callback: () => void) => void;
  /** The bytes for which `#takeAtOnce` is planned, and what that has left to wait for. */
  #plannedBytes = 0;
  #pending: Step;
  #isToDisconnect = false;
  /** The error of a command without which the data would differ from the primary's. */
  #failure: string | undefined;

  constructor(parts: ExecutorParts, connection: PrimaryConnection, hooks: ExecutorHooks) {
    const { host, history, sync } = parts;
    const databaseCount = host.config.values['cluster-enabled'] ? 1 : host.pool.keyspaces[0]!.databaseCount;
    this.#parts = parts;
    this.#hooks = hooks;
    this.#connection = connection;
    this.#soon = connection.isOnWire ? host.wire!.soon : queueMicrotask;
    const router = new StreamRouter(host.door.shardCount, history.db, sync === undefined ? 1 : roundsRoutingFactor);
    this.#stream = new ReceivedStream({ databaseCount, router });
    this.#client = new ReplayClient(host.door, this.#noteError, connection.address);
    this.#client.onClose = () => connection.close(closedHere);
    this.#client.db = history.db;
  }

  /** Resolves when the follower is stopped. Rejects when the link ends. */
  async run(): Promise<void> {
    const connection = this.#connection;
    const { sync } = this.#parts;
    while (!this.#hooks.isStopped()) {
      await connection.offerTo(this.#receive);
      const pending = this.#pending;
      this.#pending = undefined;
      await pending;
      if (connection.hasMore) {
        await (sync === undefined ? connection.gather() : connection.gatherRound());
        await connection.drain((chunk) => this.#stream.push(chunk));
        sync?.noteReceived();
      }
      await this.#takeFrom(this.#stream.next());
    }
  }

  /** A piece that is being executed is completed first. */
  disconnect(): void {
    if (this.isBusy) this.#isToDisconnect = true;
    else this.close();
  }

  close(): void {
    this.#client.close();
  }

  /** Leaves bytes to the connection if more of them are on their way, or worth waiting for. */
  readonly #receive = (bytes: Uint8Array, start: number, end: number): boolean => {
    const { sync } = this.#parts;
    const byteCount = this.#plannedBytes + end - start;
    const isWhole = bytes[end - 1] === lineFeed && !this.#stream.holdsMuch;
    const isMuch = byteCount > receivedAtOnceBytesMax || (sync === undefined && this.#connection.isFast());
    if (!isWhole || isMuch) return false;
    this.#stream.push(bytes, start, end);
    sync?.noteReceived();
    const soon = this.#soon;
    if (this.#plannedBytes === 0) soon(this.#takeAtOnce);
    this.#plannedBytes = byteCount;
    return true;
  };

  readonly #takeAtOnce = (): void => {
    this.#plannedBytes = 0;
    if (!this.#connection.isOffering) return;
    try {
      this.#pending = this.#takeFrom(this.#stream.next());
    } catch (error) {
      this.#pending = Promise.reject(error as Error);
    }
    if (this.#pending !== undefined) this.#connection.wake();
  };

  /** Takes a piece, and all whole ones behind it. */
  #takeFrom(first: Piece<Routing> | undefined): Step {
    for (let piece = first; piece !== undefined && !this.#hooks.isStopped();) {
      const disk = piece.isQuestion ? undefined : this.#hooks.awaitDisk();
      if (disk !== undefined) return this.#takeAfter(disk, piece);
      const taken = piece.isQuestion ? this.#answer(piece.bytes) : this.#execute(piece);
      if (taken !== undefined) return this.#goOnAfter(taken);
      piece = this.#stream.next();
      if (piece?.isQuestion === false) return this.#takeAfter(nextTurn(), piece);
    }
    return undefined;
  }

  async #takeAfter(wait: Promise<void>, piece: Piece<Routing>): Promise<void> {
    await wait;
    await this.#takeFrom(piece);
  }

  async #goOnAfter(taken: Promise<void>): Promise<void> {
    let piece: Piece<Routing> | undefined;
    try {
      // Shards execute meanwhile.
      piece = this.#stream.next();
    } finally {
      await taken;
    }
    // A piece may be done without a turn of the event loop.
    if (piece?.isQuestion === false) await nextTurn();
    await this.#takeFrom(piece);
  }

  #answer(bytes: Uint8Array): Step {
    const { history, sync } = this.#parts;
    this.#connection.hurry();
    return sync?.takeNote(bytes, history.offset, this.#connection) === true ? undefined : this.#answerQuestion(bytes);
  }

  async #answerQuestion(bytes: Uint8Array): Promise<void> {
    const { host, history, sync } = this.#parts;
    await takeWholeSlots(host, bytes);
    if (sync !== undefined) sync.executedOffset = history.offset + bytes.length;
    this.#hooks.acknowledge(history.offset);
    if (asksForSync(bytes)) this.#hooks.syncFiles();
    this.isBusy = true;
    await this.#count(bytes);
  }

  /** Executes a piece as a whole. */
  #execute(piece: Piece<Routing>): Step {
    if (this.#client.isClosed) throw new Error(closedHere);
    const { host, history, sync } = this.#parts;
    const endOffset = history.offset + piece.bytes.length;
    if (sync !== undefined) {
      sync.executedOffset = endOffset;
      // Without files, a piece that is sure to be executed is as safe as one that has been.
      if (!host.config.values.appendonly && !host.logControl.areFilesTrusted) this.#hooks.acknowledge(endOffset);
    }
    this.isBusy = true;
    let applied: Step;
    try {
      applied = applyPiece(host, this.#client, piece);
    } catch (error) {
      applied = Promise.reject(error as Error);
    }
    const isDone = applied === undefined && this.#failure === undefined;
    return isDone ? this.#count(piece.bytes) : this.#countAfter(applied, piece.bytes);
  }

  readonly #noteError = (error: Error): void => {
    const {
      host: {
        config: { values },
      },
      sync,
    } = this.#parts;
    const { message } = error;
    if (hasFailedThereToo(message)) return;
    const mayDiffer = !values['replica-read-only'] || !values['replica-ignore-maxmemory'];
    const isAllowed = values['skip-unreadable-keys'] || (mayDiffer && isCausedByData(message));
    // A synchronous replica must not stay in sync without a write.
    const goesOn = isAllowed && sync === undefined;
    this.#hooks.onError(error, goesOn);
    if (!goesOn) this.#failure ??= message;
  };

  /** If a piece fails, the data has no place in the stream any more, and only a full sync helps. */
  async #countAfter(applied: Step, bytes: Uint8Array): Promise<void> {
    const { history, feed, sync } = this.#parts;
    try {
      await applied;
      if (this.#failure?.startsWith('OOM ')) throw new Error('there is not enough memory here for its last write');
      if (this.#failure !== undefined) throw new UnappliedError(this.#failure, bytes);
    } catch (error) {
      history.isExact = false;
      feed.end();
      // This comes last, since it writes to the disk, which has just failed.
      await sync?.copy.renew();
      throw error;
    }
    await this.#count(bytes);
  }

  /** Counts what has been executed, and passes it on to this node's own replicas. */
  #count(bytes: Uint8Array): Step {
    const { history, feed } = this.#parts;
    history.db = this.#client.db;
    if (feed.backlog !== undefined) feed.backlog.wholeFrom = history.offset + bytes.length;
    if (bytes.length > streamCopiedBytesMax)
      return inSlices(bytes, streamCopiedBytesMax, this.#passOn).then(this.#rest);
    this.#passOn(bytes);
    return this.#rest();
  }

  readonly #passOn = (bytes: Uint8Array): void => {
    this.#parts.feed.append(bytes, 0, bytes.length);
    this.#parts.feed.pump();
  };

  readonly #rest = (): undefined => {
    this.isBusy = false;
    this.#hooks.onRest();
    if (this.#isToDisconnect) throw new Error(closedHere);
  };
}
