/**
 * Loads a file that has keys of all shards. One thread reads and checks it, once, and fills chunks in shared memory
 * (persistence/load-chunk.ts). While it reads on, each shard stores its records of the chunks before, on whichever worker is free.
 * The main thread only passes the orders on.
 */
import { loadShareBytes } from '../../base/capacities.ts';
import { type Chunk, ChunkWriter, releaseChunk, type Section, slackBytes } from '../../persistence/load-chunk.ts';
import type { DumpReport, StorePlan } from '../../persistence/load-dump.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';
import type { FoundKey } from '../../persistence/rdb/found-key.ts';
import type { LogReport } from '../../persistence/recovery.ts';
import { encodeWords } from '../../protocol/encode-request.ts';
import type { LoadSource, ReadOutcome } from '../../persistence/chunk-reading.ts';
import type { KeyCounts } from '../../shard/key-intake.ts';
import type { ShardOrder, StoreOutcome } from '../../shard/shard-orders.ts';
import { InternalClient } from '../doors/internal-client.ts';
import type { Host } from '../host.ts';
import { resultOf } from './carry-out.ts';
import { openSource } from './chunk-sources.ts';

/** What is needed of the node. */
export type LoadHost = Pick<Host, 'door' | 'noteDefect' | 'pool' | 'workers'>;

const chunkBytesMax = 16 * 2 ** 20;
/** So many chunks are being filled or stored at once. */
const chunkCount = 3;
/** The longest time of an order: if clients wait for it, and if not. */
const [stagedOrderMs, orderMs] = [3, 30];

export class ParallelLoad {
  readonly counts: KeyCounts = { keyCount: 0, replacedCount: 0, damagedCount: 0 };
  /** The bytes of the file whose records have been stored. */
  loadedBytes = 0;
  readonly #host: LoadHost;
  readonly #plan: StorePlan;
  readonly #forMs: number;
  /** For each shard, the end of all that it has been given to store. These never reject. */
  readonly #stored: Promise<void>[];
  #failure: { readonly error: unknown } | undefined;

  constructor(host: LoadHost, plan: StorePlan) {
    this.#host = host;
    this.#plan = plan;
    this.#forMs = plan.isStaged === true ? stagedOrderMs : orderMs;
    this.#stored = host.pool.links.map(() => Promise.resolve());
  }

  /**
   * `reader` is the shard that may read the source. `beforeRead` may wait for more of it, or throw. Throws PersistenceError, but only once no shard
   * stores any more.
   */
  async run<Report extends DumpReport | LogReport>(source: LoadSource, reader = 0, beforeRead?: (at: number) => Promise<void>): Promise<Report> {
    const bytes = Math.min(chunkBytesMax, (this.#stored.length + 1) * loadShareBytes) + slackBytes;
    const buffers: { readonly memory: SharedArrayBuffer; free?: Promise<unknown> }[] = [];
    let outcome: ReadOutcome = { chunk: undefined, readBytes: 0, report: undefined };
    const chunks = await openSource(this.#host, source, reader);
    try {
      for (let turn = 0; outcome.report === undefined && this.#failure === undefined; turn++) {
        const buffer = buffers[turn % chunkCount] ??= { memory: new SharedArrayBuffer(bytes) };
        const fromBytes = outcome.readBytes;
        await buffer.free;
        do {
          await beforeRead?.(outcome.readBytes);
          outcome = await chunks.read(buffer.memory, this.#forMs);
        } while (outcome.chunk === undefined);
        const { memory } = outcome.chunk;
        buffer.free = this.#store(outcome.chunk, outcome.readBytes - fromBytes);
        if (memory.byteLength > bytes) buffer.free = buffer.free.then(() => releaseChunk(memory));
        // One very large value is in memory at a time.
        if (memory.byteLength > chunkCount * chunkBytesMax) await buffer.free;
      }
    } finally {
      await Promise.all(this.#stored);
      await chunks.close();
      for (const { memory } of buffers) releaseChunk(memory);
    }
    if (this.#failure !== undefined) throw this.#failure.error;
    return outcome.report as Report;
  }

  /** Has one key stored. Throws PersistenceError. */
  async put(found: FoundKey): Promise<void> {
    const writer = new ChunkWriter(this.#stored.length);
    writer.begin(new SharedArrayBuffer(2 * slackBytes));
    writer.put(found);
    await this.#store(writer.end(), 0);
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #store(chunk: Chunk, fileBytes: number): Promise<unknown> {
    const stored = this.#stored;
    const fail = (error: unknown): void => { this.#failure ??= { error }; };
    for (const { firsts, joint } of chunk.sections) {
      for (const [shard, first] of firsts.entries()) {
        stored[shard] = stored[shard]!.then(() => this.#storeShare(shard, first, chunk, fileBytes)).catch(fail);
      }
      if (joint !== undefined) stored.fill(Promise.all(stored).then(() => this.#execute(joint)).catch(fail));
    }
    return Promise.all(stored);
  }

  async #storeShare(shard: number, from: number, { memory, recordCount }: Chunk, fileBytes: number): Promise<void> {
    for (let first = from; first !== 0 && this.#failure === undefined;) {
      const order: ShardOrder = { order: 'store-chunk', plan: this.#plan, memory, first, forMs: this.#forMs };
      const outcome = resultOf(await this.#host.workers.orderOne(shard, order)) as StoreOutcome;
      for (const name of ['keyCount', 'replacedCount', 'damagedCount'] as const) this.counts[name] += outcome[name];
      this.loadedBytes += (fileBytes * outcome.recordCount) / recordCount;
      first = outcome.next;
    }
  }

  async #execute({ db, words }: NonNullable<Section['joint']>): Promise<void> {
    const client = new InternalClient(this.#host.door, { isReplaying: true });
    const command = words.map((word) => Buffer.from(word));
    try {
      await client.execute(Buffer.concat([encodeWords([Buffer.from('SELECT'), Buffer.from(String(db))]), encodeWords(command)]));
    } catch (error) {
      throw new PersistenceError(`the log's command ${command.join(' ')} fails: ${(error as Error).message}`, { cause: error });
    } finally {
      client.close();
    }
  }
}
