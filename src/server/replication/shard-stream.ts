/** The stream of what this node's own clients change. It is merged from the logs that all shards write for it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { doorLogBytes, streamLogBytes } from '../../base/capacities.ts';
import { Horizon } from '../../channel/sequence.ts';
import { doorAsStreamReader, StreamLog } from '../../effects/stream-log.ts';
import { StreamMerger, type StreamSink } from '../../replication/stream-merger.ts';
import type { Host } from '../host.ts';
import { orderBatches } from './order-batches.ts';
import { StreamPoll } from './stream-poll.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'pool' | 'logControl' | 'order' | 'doors' | 'door' | 'clock' | 'workers' | 'config'>;

/** How often room is made in the logs while a stream is being opened. */
const roomMs = 4;

/** Writes are not paused for less of a stream that is held up, however small the replicas' output limit is. */
const heldBytesMin = 16 * 1024 * 1024;

export interface StreamTarget {
  append(source: Uint8Array, offset: number, length: number): void;
  /** The position behind the last byte. */
  readonly position: number;
}

/** The number of streams opened so far. Each stream gets a number of its own. */
let openedCount = 0;

export class ShardStream {
  readonly #host: Surroundings;
  readonly #target: StreamTarget;
  readonly #logs: readonly StreamLog[];
  readonly #merger: StreamMerger;
  readonly #sink: StreamSink;
  readonly #poll: StreamPoll;
  readonly #moments = new Map<number, (position: number) => void>();
  readonly #ends: { readonly isReached: () => boolean; readonly found: (position: number) => void }[] = [];
  #nextMoment = -1;
  #isClosing = false;
  #pausesWrites = false;

  /** Opens a stream. All shards begin to write to it at the same place among the commands. */
  static async open(host: Surroundings, target: StreamTarget): Promise<ShardStream> {
    const { pool, logControl } = host;
    const create = (bytes: number): StreamLog => StreamLog.create(bytes, logControl, doorAsStreamReader(pool.control));
    const logs = pool.links.map(() => create(streamLogBytes));
    const doorLogs = Array.from({ length: pool.control.doorCount }, () => create(doorLogBytes));
    const stream = new ShardStream(host, logs, doorLogs, target);
    const handle = { number: ++openedCount, logs: logs.map((log) => log.handle), doorLogs: doorLogs.map((log) => log.handle) };
    orderBatches(host.door.links, handle);
    pool.prepareStream(handle, (shard) => stream.#merger.makeRoom(shard));
    host.doors.prepareStream(handle);
    host.workers.prepareStream(handle);
    // A worker that waits for room in one shard's log may have yet to open another's.
    const timer = setInterval(() => pool.makeRoomInStream(), roomMs);
    await host.order(() => ({ order: 'open-stream', streamNumber: handle.number })).finally(() => clearInterval(timer));
    return stream;
  }

  private constructor(host: Surroundings, logs: readonly StreamLog[], doorLogs: readonly StreamLog[], target: StreamTarget) {
    this.#host = host;
    this.#target = target;
    this.#sink = {
      db: -1,
      append: (source, offset, length) => target.append(source, offset, length),
      moment: (moment) => {
        // Whoever begins to read here does not know the database, so the next command selects it anew.
        this.#sink.db = -1;
        this.#moments.get(moment)!(target.position);
        this.#moments.delete(moment);
      },
    };
    this.#logs = [...logs, ...doorLogs];
    this.#merger = new StreamMerger(logs, doorLogs, this.#sink);
    this.#poll = new StreamPoll(host, this);
  }

  /**
   * A write waits for the reads before it in its pipeline, and so for the writes that those see. While the AOF cannot be written no batch is
   * saved, and the stream must not wait for that.
   */
  readonly #horizon = (): number => {
    const { pool: { control: { sequence } }, logControl } = this.#host;
    return Math.min(sequence.horizon(Horizon.executed), logControl.error === 0 ? sequence.horizon(Horizon.saved) : Infinity);
  };

  /** Takes in what shards have written. */
  pump(): void {
    const { position } = this.#target;
    this.#merger.pump(this.#horizon);
    this.#poll.noteTaken(this.#target.position - position);
    while (this.#ends.length > 0 && this.#ends[0]!.isReached()) this.#ends.shift()!.found(this.#target.position);
    this.#limitHeld();
  }

  /** The merger always makes room, so writers are held back in their doors before replicas would be sent too much at once. */
  #limitHeld(): void {
    const { config, door: { pause } } = this.#host;
    const { hardBytes } = config.values['client-output-buffer-limit'].replica;
    const isTooMuch = hardBytes > 0 && !this.#isClosing && this.#merger.heldBytes > Math.max(heldBytesMin, hardBytes / 2);
    if (isTooMuch === this.#pausesWrites) return;
    this.#pausesWrites = isTooMuch;
    // This may be in the middle of a command.
    queueMicrotask(() => (isTooMuch ? pause.begin('stream', Infinity, false) : pause.end('stream')));
  }

  /** Whether writers will soon have to wait for `pump`. */
  get isFilling(): boolean {
    return this.#logs.some((log) => log.isFilling);
  }

  get isAwaited(): boolean {
    return this.#ends.length > 0;
  }

  /** Calls back with a position that lies behind everything executed so far. That is within the call, unless an earlier batch is not whole yet. */
  findEnd(found: (position: number) => void): void {
    this.pump();
    if (!this.#merger.isBehind) return found(this.#target.position);
    this.#ends.push({ isReached: this.#merger.watchEnd(), found });
    return this.#poll.hurry();
  }

  /**
   * Marks this moment in the stream. The order for that is sent within the call, so orders that are sent right after it stand at
   * the same place. `atMoment` is called with the position, before anything behind it is taken in.
   */
  async mark(atMoment: (position: number) => void): Promise<void> {
    await this.#reach(await this.#send('mark-stream', atMoment));
  }

  /** Ends the stream. Resolves when all of it has been taken in. A call after one that has failed gives up what is left of it. */
  async close(): Promise<void> {
    const hasFailed = this.#isClosing;
    this.#isClosing = true;
    this.#limitHeld();
    const moment = await this.#send('close-stream', () => {});
    if (!hasFailed) await this.#reach(moment);
  }

  async #send(order: 'mark-stream' | 'close-stream', atMoment: (position: number) => void): Promise<number> {
    const moment = this.#nextMoment--;
    this.#moments.set(moment, atMoment);
    await this.#host.order(() => ({ order, moment }));
    return moment;
  }

  async #reach(moment: number): Promise<void> {
    // The door of an earlier batch may not have told yet that it is whole.
    for (this.pump(); this.#moments.has(moment); this.pump()) await sleep(1);
  }
}
