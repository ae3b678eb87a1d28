/**
 * Takes in what the shards write for a snapshot, makes an RDB file of it and hands that on, to the disk or to the door. It goes
 * on taking from the shards however slow the receiver is: only the walks through keys that do not change wait for it (chunk-merger.ts).
 */
import type { MessagePort } from 'node:worker_threads';
import { snapshotPausingBytes } from '../../base/capacities.ts';
import { Clock } from '../../base/clock.ts';
import { Control } from '../../channel/control.ts';
import { Pressure } from '../../channel/process-memory.ts';
import { EffectLog, type EffectLogHandle } from '../../effects/effect-log.ts';
import { loseSnapshot, SnapshotLoss, SnapshotReader, SnapshotWord } from '../../effects/snapshot-logs.ts';
import { isWalkOver, PartWord } from '../../effects/tap.ts';
import { SnapshotEncoder, type SnapshotForm } from '../rdb/snapshot-encoder.ts';
import { ChunkMerger } from './chunk-merger.ts';
import { FileOutput, type FilePlace } from './file-output.ts';
import { LateFacts } from './late-facts.ts';
import { PackingQueue } from './packing-queue.ts';
import type { PackingThreads } from './packing-threads.ts';
import { PortOutput } from './port-output.ts';
import { ReceiverPace } from './receiver-pace.ts';
import { Spool } from './spool.ts';

/** Everything the snapshot thread needs; plain data and shared memory. */
export interface SnapshotTask {
  /** The node's control block, for waking shards. */
  readonly control: SharedArrayBuffer;
  readonly logs: readonly EffectLogHandle[];
  readonly overflowLogs: readonly EffectLogHandle[];
  readonly reader: SharedArrayBuffer;
  readonly form: SnapshotForm;
  /** When strings are compressed. `if-behind` is while the receiver is slow (receiver-pace.ts). */
  readonly compression: 'always' | 'if-behind' | 'never';
  /** The memory of LateFacts, which stand at the end of the file; undefined if there are none. */
  readonly lateFacts: SharedArrayBuffer | undefined;
  /** The file's destination: a place on the disk, or a port to whoever receives it. */
  readonly to: FilePlace | MessagePort;
  /** The name that the file of the spool has for a moment. */
  readonly spoolPath: string;
}

export interface SnapshotResult {
  /** Why the snapshot was lost; `none` if it was not. */
  readonly loss: SnapshotLoss;
  readonly byteCount: number;
}

/** Accepts blocks of the file at once, and hands them on as fast as it can. */
export interface SnapshotOutput {
  /** The number of bytes that were accepted and are not handed on yet. */
  readonly pendingBytes: number;
  /** Accepts a block. May return an earlier block that has been handed on, to be used again. */
  put(block: Buffer): Buffer | undefined;
  /** Rejects with the error if handing on fails, at any time. */
  readonly failed: Promise<never>;
  /** Resolves when all blocks are where they should be. */
  end(): Promise<void>;
  /** Gives the snapshot up and leaves nothing behind. */
  abandon(): Promise<void>;
}

const sleepMs = 100;
const shortSleepMs = 2;

export async function runSnapshotThread(task: SnapshotTask, threads: PackingThreads): Promise<SnapshotResult> {
  const { logs, overflowLogs, form, compression, lateFacts, to, spoolPath } = task;
  const [control, reader] = [Control.attach(task.control, logs.length), new SnapshotReader(task.reader)];
  const pace = new ReceiverPace(new Clock());
  const output: SnapshotOutput = 'path' in to ? new FileOutput(to) : new PortOutput(to, (bytes) => pace.note(bytes));
  const intake = new Intake(control, [...logs, ...overflowLogs], reader);
  const packing = new PackingQueue(threads, {
    compresses: () => (compression === 'if-behind' ? pace.isSlow : compression === 'always'),
    // Near the limit of the process there is no memory for further threads.
    cores: () => (control.memory.process.pressure === Pressure.none ? control.backgroundBudget.cores : 1),
    onRoom: () => reader.interrupt(),
  });
  const hasRoom = (): boolean => packing.hasRoom && output.pendingBytes <= snapshotPausingBytes;
  const spool = new Spool(spoolPath);
  try {
    const encoder = new SnapshotEncoder(form, packing, (block) => output.put(block));
    const loss = await Promise.race([intake.take(encoder, hasRoom, spool), output.failed, packing.failed]);
    if (loss === SnapshotLoss.none) {
      encoder.flush();
      await packing.packed;
      encoder.end(lateFacts === undefined ? {} : await new LateFacts(lateFacts).read());
      await Promise.race([output.end(), output.failed]);
    } else {
      packing.abandon();
      await output.abandon();
    }
    return { loss, byteCount: encoder.length };
  } catch (error) {
    intake.lose(SnapshotLoss.cancelled);
    packing.abandon();
    await output.abandon();
    throw error;
  } finally {
    spool.close();
  }
}

class Intake {
  readonly #control: Control;
  readonly #reader: SnapshotReader;
  readonly #logs: readonly EffectLog[];

  /** `logs` are those of all shards, and then their second ones, in which no walk goes on. */
  constructor(control: Control, logs: readonly EffectLogHandle[], reader: SnapshotReader) {
    this.#control = control;
    this.#reader = reader;
    this.#logs = logs.map((log) => EffectLog.attach(log, reader));
  }

  lose(loss: SnapshotLoss): void {
    for (const log of this.#logs) loseSnapshot(log, loss);
  }

  /** Resolves when everything is taken in, or the snapshot is lost. */
  async take(encoder: SnapshotEncoder, hasRoom: () => boolean, spool: Spool): Promise<SnapshotLoss> {
    const merger = new ChunkMerger(this.#logs, spool, { get hasRoom() { return hasRoom(); }, take: (chunk) => encoder.take(chunk) });
    for (;;) {
      const lost = this.#logs.find((log) => log.isLost);
      if (lost !== undefined) return this.#loseAll(lost.words[SnapshotWord.loss] as SnapshotLoss);
      // This is asked before the last look at the logs, since a walk ends only after it has written everything.
      const areOver = this.#logs.every(isWalkOver);
      const written = this.#logs.map((log) => log.written);
      const consumed = this.#logs.map((log) => log.consumed);
      const hasMoved = merger.step();
      if (areOver && merger.isEmpty && !this.#logs.some((log) => log.isLost)) return SnapshotLoss.none;
      this.#paceWalks(merger, consumed);
      const hasNews = (): boolean =>
        this.#logs.every(isWalkOver) !== areOver || this.#logs.some((log, i) => log.isLost || log.written !== written[i]);
      if (hasMoved) await new Promise((resolve) => { setImmediate(resolve); });
      else await this.#reader.sleep(hasRoom() ? sleepMs : shortSleepMs, hasNews);
    }
  }

  #loseAll(loss: SnapshotLoss): SnapshotLoss {
    this.lose(loss);
    return loss;
  }

  /**
   * Holds the walks that have to wait. Wakes the shards whose walks may have stopped and can go on, which a sleeping
   * shard does not see. `consumed` are the positions in the logs before the last step of the merger.
   */
  #paceWalks(merger: ChunkMerger, consumed: readonly number[]): void {
    const { shardCount } = this.#control;
    for (let shard = 0; shard < shardCount; shard++) {
      const [log, overflow] = [this.#logs[shard]!, this.#logs[shardCount + shard]!];
      const isWithinKey = log.words[PartWord.isWithin] !== 0;
      const mayWalk = merger.mayWalk(shard) && (isWithinKey || merger.mayWalk(shardCount + shard));
      const wasHeld = Atomics.exchange(log.words, SnapshotWord.isHeld, Number(!mayWalk)) === 1;
      const spareBytes = log.freeBytes - log.capacityBytes / 2;
      const hadNoRoom =
        spareBytes < ((log.consumed - consumed[shard]!) | 0) || overflow.consumed !== consumed[shardCount + shard];
      if (mayWalk && !isWalkOver(log) && spareBytes >= 0 && (wasHeld || hadNoRoom)) this.#control.wakeShard(shard);
    }
  }
}
