/**
 * Executes what a migration's destination receives, as a replica executes its stream: this thread finds where the
 * commands lie, and the shards' workers execute them side by side (server/replication/stream-router.ts).
 *
 * The source sends a stream for each of its shards, in pieces that may end within a command. Their whole commands are
 * joined into one stream here. The source is paced by this node, its disk and its replicas.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { importBatchCommands, importWaitingBytesMax } from '../../../base/capacities.ts';
import { copyBytes } from '../../../base/copy-bytes.ts';
import { ReplyScanner, Scan } from '../../../protocol/reply-scanner.ts';
import { ReceivedStream } from '../../../replication/received-stream.ts';
import { giveMemoryBack, takeMemory } from '../../../socket/input-memory.ts';
import { applyPiece } from '../../replication/apply-piece.ts';
import type { Routing } from '../../replication/routing.ts';
import { StreamRouter } from '../../replication/stream-router.ts';
import { lackOfRoom } from './disk-room.ts';
import type { JobHost } from './job.ts';
import { ReplayClient } from './replay-client.ts';

/** The first `length` bytes of pooled memory, in which so many commands end. */
interface Chunk {
  readonly memory: Uint8Array;
  readonly length: number;
  readonly commandCount: number;
}

/** The stream of one of the source's shards. */
interface Lane {
  readonly scanner: ReplyScanner;
  /** What has come of a command that is not whole yet. */
  readonly begun: Chunk[];
}

export interface IntakeHooks {
  readonly onFailure: (reason: string) => void;
  /** Called when a whole batch waits behind the one in hand, or no longer does. Meanwhile nothing is to be read. */
  readonly onFull: (isFull: boolean) => void;
}

/** A batch costs this thread and the workers much the same whatever its size, so it has this long to fill. */
const gatherMs = 20;

export class ImportIntake {
  readonly #host: JobHost;
  readonly #hooks: IntakeHooks;
  readonly #client: ReplayClient;
  readonly #stream: ReceivedStream<Routing>;
  readonly #lanes = new Map<number, Lane>();
  readonly #waiting: Chunk[] = [];
  #waitingBytes = 0;
  #waitingCommands = 0;
  #isFull = false;
  #executing: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #onRoom: (() => void) | undefined;
  #isClosed = false;

  constructor(host: JobHost, hooks: IntakeHooks) {
    const { door } = host.server;
    this.#host = host;
    this.#hooks = hooks;
    this.#client = new ReplayClient(door);
    const router = StreamRouter.forImport(door.shardCount);
    this.#stream = new ReceivedStream({ question: '', databaseCount: 1, router });
  }

  get isExecuting(): boolean {
    return this.#executing !== undefined;
  }

  /** Copies a piece. Returns a promise unless there is room for the next. */
  take(shard: number, bytes: Uint8Array): Promise<void> | undefined {
    if (!this.#lanes.has(shard)) this.#lanes.set(shard, { scanner: new ReplyScanner(), begun: [] });
    const { scanner, begun } = this.#lanes.get(shard)!;
    let wholeTo = 0;
    let commandCount = 0;
    for (let end = 0; (end = scanner.scan(bytes, wholeTo, bytes.length)) !== Scan.incomplete; commandCount++) {
      if (end === Scan.malformed) return this.#fail('it sends what is no command');
      wholeTo = end;
    }
    if (wholeTo > 0) {
      for (const chunk of begun.splice(0)) this.#add(chunk);
      this.#add(chunkOf(bytes, 0, wholeTo, commandCount));
    }
    if (wholeTo < bytes.length) begun.push(chunkOf(bytes, wholeTo, bytes.length, 0));
    this.#follow();
    return this.#hasRoom ? undefined : new Promise((resolve) => (this.#onRoom = resolve));
  }

  /** Resolves when all whole commands so far are executed, or have failed. Returns undefined if they are. */
  finish(): Promise<void> | undefined {
    this.#begin();
    return this.#executing?.then(() => this.finish());
  }

  close(): void {
    this.#isClosed = true;
    this.#client.close();
    this.#waiting.length = this.#waitingBytes = this.#waitingCommands = 0;
    this.#follow();
    void Promise.resolve(this.#executing).then(() => this.#client.afterShards(() => this.#stream.free()));
  }

  /** Pieces that have been read already may come behind a whole batch. To hold their answers back costs copies. */
  get #hasRoom(): boolean {
    return this.#waitingBytes <= importWaitingBytesMax * 2;
  }

  #add(chunk: Chunk): void {
    this.#waiting.push(chunk);
    this.#waitingBytes += chunk.length;
    this.#waitingCommands += chunk.commandCount;
  }

  /** Does what follows from the amount that waits. */
  #follow(): void {
    const isFull = isBatch(this.#waitingBytes, this.#waitingCommands);
    if (isFull !== this.#isFull && (this.isExecuting || !isFull)) this.#hooks.onFull((this.#isFull = isFull));
    if (this.#hasRoom) this.#onRoom?.();
    if (this.isExecuting || this.#waiting.length === 0) return;
    if (isFull) this.#begin();
    else this.#timer ??= setTimeout(this.#begin, gatherMs);
  }

  readonly #begin = (): void => {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#waiting.length > 0) this.#executing ??= this.#execute();
  };

  async #execute(): Promise<void> {
    const { server } = this.#host;
    try {
      // No command may be under way.
      await nextTurn();
      this.#pushBatch();
      for (let piece = this.#stream.next(); piece !== undefined && !this.#isClosed; piece = this.#stream.next()) {
        const lack = lackOfRoom(server.config.values, piece.bytes.length);
        if (lack !== undefined) throw new Error(lack);
        await applyPiece(server, this.#client, piece);
      }
      this.#stream.rest();
      if (!this.#isClosed) await this.#host.keepPace(importWaitingBytesMax);
    } catch (error) {
      this.#fail((error as Error).message);
    }
    this.#executing = undefined;
    this.#follow();
  }

  #pushBatch(): void {
    let byteCount = 0;
    let commandCount = 0;
    while (this.#waiting.length > 0 && !isBatch(byteCount, commandCount)) {
      const chunk = this.#waiting.shift()!;
      this.#stream.push(chunk.memory, 0, chunk.length);
      giveMemoryBack(chunk.memory);
      byteCount += chunk.length;
      commandCount += chunk.commandCount;
    }
    this.#waitingBytes -= byteCount;
    this.#waitingCommands -= commandCount;
    this.#follow();
  }

  #fail(reason: string): undefined {
    if (!this.#isClosed) this.#hooks.onFailure(reason);
    this.close();
  }
}

/** Whether so much keeps the shards from this node's own clients for a few milliseconds. */
function isBatch(byteCount: number, commandCount: number): boolean {
  return byteCount > importWaitingBytesMax / 2 || commandCount >= importBatchCommands;
}

function chunkOf(bytes: Uint8Array, start: number, end: number, commandCount: number): Chunk {
  const length = end - start;
  const memory = takeMemory(length);
  copyBytes(memory, 0, bytes, start, length);
  return { memory, length, commandCount };
}
