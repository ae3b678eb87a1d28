/**
 * Puts the chunks that all shards write for a snapshot (rdb/piece-writer.ts) into one order in which each record is whole.
 *
 * A log has two lanes: the parts of the large key that its walk is in, and all other records. While a record is open, only its lane goes on,
 * and no lane does while the output has no room. Other chunks wait in their logs, which stops the walks. Commands never wait for the output,
 * though they have to save keys before they change them: from a log that becomes full, chunks are moved into a spool.
 */
import { mergedBytesAtOnce } from '../../base/capacities.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import type { EffectLog } from '../../effects/effect-log.ts';
import { chunkHeaderBytes, goesOnFlag, partFlag } from '../rdb/piece-writer.ts';
import type { Spool, Spooled } from './spool.ts';

export interface ChunkOutput {
  readonly hasRoom: boolean;
  /** Takes a chunk with its header, which is valid during the call. */
  take(chunk: Buffer): void;
}

/** The chunks of a lane that are in the spool. */
class Lane {
  readonly #chunks: (Spooled | undefined)[] = [];
  #takenCount = 0;

  get isEmpty(): boolean {
    return this.#chunks.length === 0;
  }

  push(chunk: Spooled): void {
    this.#chunks.push(chunk);
  }

  shift(): Spooled {
    const chunk = this.#chunks[this.#takenCount]!;
    this.#chunks[this.#takenCount++] = undefined;
    if (this.#takenCount === this.#chunks.length) this.#chunks.length = this.#takenCount = 0;
    return chunk;
  }
}

interface Source {
  readonly log: EffectLog;
  readonly records: Lane;
  readonly parts: Lane;
}

export class ChunkMerger {
  readonly #sources: readonly Source[];
  readonly #lanes: readonly Lane[];
  readonly #spool: Spool;
  readonly #output: ChunkOutput;
  /** The lane whose last record is not complete yet. */
  #open: Lane | undefined;
  #chunk = Buffer.alloc(chunkHeaderBytes);

  constructor(logs: readonly EffectLog[], spool: Spool, output: ChunkOutput) {
    this.#sources = logs.map((log) => ({ log, records: new Lane(), parts: new Lane() }));
    this.#lanes = this.#sources.flatMap(({ records, parts }) => [records, parts]);
    this.#spool = spool;
    this.#output = output;
  }

  /** Whether all that is published has been handed on. */
  get isEmpty(): boolean {
    return this.#sources.every(({ log }) => log.written === log.consumed) && this.#lanes.every((lane) => lane.isEmpty);
  }

  /** A walk waits while its shard has something in the spool, unless all that waits for the rest of its large key. */
  mayWalk(shard: number): boolean {
    const { records, parts } = this.#sources[shard]!;
    return parts.isEmpty && (records.isEmpty || this.#open === parts);
  }

  /** Moves some chunks. Returns false if none could be. */
  step(): boolean {
    let hasMoved = this.#takeSpooled();
    for (const source of this.#sources) hasMoved = this.#takeLogged(source) || hasMoved;
    return hasMoved;
  }

  #takeSpooled(): boolean {
    let bytes = 0;
    while (bytes < mergedBytesAtOnce && this.#output.hasRoom) {
      const lane = this.#open ?? this.#lanes.find(({ isEmpty }) => !isEmpty);
      if (lane === undefined || lane.isEmpty) break;
      const chunk = this.#spool.take(lane.shift());
      bytes += chunk.length;
      this.#handOn(lane, chunk);
    }
    return bytes > 0;
  }

  #takeLogged({ log, records, parts }: Source): boolean {
    const { consumed, written } = log;
    const isFull = log.freeBytes < log.capacityBytes / 4;
    for (let left = isFull ? Infinity : mergedBytesAtOnce; left > 0;) {
      const length = this.#peek(log, written);
      if (length === 0) break;
      const lane = (this.#chunk.readUInt32LE(4) & partFlag) === 0 ? records : parts;
      const isDue = !isFull && lane.isEmpty && (this.#open ?? lane) === lane && this.#output.hasRoom;
      const isInTheWay = lane === records && this.#open === parts && parts.isEmpty;
      if (!isDue && !isFull && !isInTheWay) break;
      const chunk = this.#copy(log, length);
      left -= length;
      log.setConsumed((log.consumed + length) | 0);
      if (isDue) this.#handOn(lane, chunk);
      else lane.push(this.#spool.put(chunk));
    }
    return log.consumed !== consumed;
  }

  #handOn(lane: Lane, chunk: Buffer): void {
    this.#open = chunk.readUInt32LE(4) >= goesOnFlag ? lane : undefined;
    this.#output.take(chunk);
  }

  /** Copies the header of a log's next chunk. Returns the length of the chunk with it, or 0 unless all of it is before `written`. */
  #peek(log: EffectLog, written: number): number {
    const waiting = (written - log.consumed) | 0;
    if (waiting < chunkHeaderBytes) return 0;
    const length = chunkHeaderBytes + this.#copy(log, chunkHeaderBytes).readUInt32LE(0);
    return waiting < length ? 0 : length;
  }

  #copy(log: EffectLog, length: number): Buffer {
    if (this.#chunk.length < length) this.#chunk = Buffer.allocUnsafeSlow(2 * length);
    const at = log.placeOf(log.consumed);
    const first = Math.min(length, log.capacityBytes - at);
    copyBytes(this.#chunk, 0, log.ring, at, first);
    copyBytes(this.#chunk, first, log.ring, 0, length - first);
    return this.#chunk.subarray(0, length);
  }
}
