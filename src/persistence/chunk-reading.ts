/** Reads a snapshot or a log into chunks for all shards, a few milliseconds at a time (server/persistence/parallel-load.ts). */
import type { Clock } from '../base/clock.ts';
import { Arrival, filesWith } from './arrival.ts';
import { diskFiles } from './files.ts';
import { type Chunk, ChunkWriter } from './load-chunk.ts';
import { DumpLoad, type DumpPlan, type DumpReport } from './load-dump.ts';
import type { OwnPlan } from './recovery-plan.ts';
import { type KeyArgument, LogLoad, type LogReport } from './recovery.ts';

/** Plain data. `arrival` is the memory of an Arrival, for a file that may still be coming. */
export type LoadSource = { readonly dump: DumpPlan; readonly arrival?: SharedArrayBuffer } | { readonly plan: OwnPlan; readonly log: number };

export interface ReadOutcome {
  /** Undefined if the chunk is not full yet. */
  readonly chunk: Chunk | undefined;
  readonly readBytes: number;
  /** Comes with the last chunk. */
  readonly report: DumpReport | LogReport | undefined;
}

export class ChunkReading {
  readonly #writer: ChunkWriter;
  readonly #load: DumpLoad | LogLoad;
  readonly #arrival: Arrival | undefined;

  /** Close it after use. */
  constructor(source: LoadSource, shardCount: number, keyArgument: KeyArgument) {
    const target = this.#writer = new ChunkWriter(shardCount);
    this.#arrival = 'dump' in source && source.arrival !== undefined ? new Arrival(source.arrival) : undefined;
    const files = this.#arrival === undefined ? diskFiles : filesWith(this.#arrival, diskFiles);
    this.#load = 'dump' in source ? new DumpLoad(files, source.dump, target) : new LogLoad(files, source.plan, source.log, target, keyArgument);
  }

  /** Throws PersistenceError. */
  read(memory: SharedArrayBuffer, clock: Clock, forMs: number): ReadOutcome {
    const [writer, load] = [this.#writer, this.#load];
    const endMs = clock.uptimeMs() + forMs;
    let report: ReadOutcome['report'];
    writer.begin(memory);
    do report = load.step();
    while (report === undefined && !writer.isFull && clock.uptimeMs() < endMs && this.#arrival?.isNear(load.readBytes) !== true);
    return { chunk: report !== undefined || writer.isFull ? writer.end() : undefined, readBytes: load.readBytes, report };
  }

  close(): void {
    this.#load.close();
  }
}
