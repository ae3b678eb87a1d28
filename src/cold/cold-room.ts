/**
 * The room that maxmemory-cold gives all shards together. Any shard may take what is free, so hash tags and large values do not change how
 * much fits. Each shard writes only its own figures, and reads those of the others without a lock.
 */
import { Figure, figuresOf, Word } from './segments.ts';

/** The part of the room that values may take. The rest is for gaps. */
const aliveShare = 3 / 4;
const [segmentLeastBytes, segmentMostBytes] = [64 * 1024, 2 ** 30];
/** A shard has about so many segments, and some more of earlier sizes. */
const segmentsWanted = 32;

export class ColdRoom {
  readonly #figures: readonly Float64Array[];
  readonly #words: readonly Int32Array[];
  readonly #limitBytes: () => number;

  /** `buffers` are the shared memory of each shard's files. The limit is Infinity where there is none. */
  constructor(buffers: readonly SharedArrayBuffer[], limitBytes: () => number) {
    this.#figures = buffers.map(figuresOf);
    this.#words = buffers.map((buffer) => new Int32Array(buffer));
    this.#limitBytes = limitBytes;
  }

  /** The bytes that further values may take. It is negative after the limit has been lowered. */
  get freeBytes(): number {
    const limitBytes = this.#limitBytes();
    return limitBytes === Infinity ? Infinity : limitBytes * aliveShare - this.#sumOf(Figure.aliveBytes);
  }

  get fileBytes(): number {
    return this.#sumOf(Figure.fileBytes);
  }

  /**
   * Reserves room for a record until `endReservation`, since other shards store theirs at the same time. Returns what
   * takes the room if the record does not fit.
   */
  reserve(shard: number, bytes: number): 'values' | 'gaps' | undefined {
    if (this.#limitBytes() === Infinity) return undefined;
    Atomics.store(this.#words[shard]!, Word.reserved, bytes);
    // A record is in the figures before its reservation ends, so reservations are read first.
    let reservedBytes = 0;
    for (let i = 0; i < this.#words.length; i++) reservedBytes += Atomics.load(this.#words[i]!, Word.reserved);
    if (reservedBytes > this.freeBytes) return 'values';
    return reservedBytes + this.#sumOf(Figure.fileBytes) > this.#limitBytes() ? 'gaps' : undefined;
  }

  endReservation(shard: number): void {
    Atomics.store(this.#words[shard]!, Word.reserved, 0);
  }

  /** Segments grow with a shard's values, so that there are never many, and few values never have much room. */
  segmentBytes(shard: number, freeBytes = this.freeBytes): number {
    const aliveBytes = this.#figures[shard]![Figure.aliveBytes]!;
    // The shares of all shards add up to the limit.
    const shareBytes = (aliveBytes + freeBytes / this.#figures.length) / aliveShare;
    const wanted = Math.min(shareBytes / segmentsWanted, Math.max(2 ** 20, aliveBytes / segmentsWanted));
    return Math.min(segmentMostBytes, Math.max(segmentLeastBytes, Math.floor(wanted)));
  }

  /** Whether the files stay within the limit if every shard fills so many segments more. */
  mayGrow(segmentCount: number): boolean {
    const { freeBytes } = this;
    if (freeBytes === Infinity) return true;
    let bytes = this.#sumOf(Figure.fileBytes);
    for (let shard = 0; shard < this.#figures.length; shard++) bytes += this.segmentBytes(shard, freeBytes) * segmentCount;
    return bytes <= this.#limitBytes();
  }

  #sumOf(figure: number): number {
    let sum = 0;
    for (let shard = 0; shard < this.#figures.length; shard++) sum += this.#figures[shard]![figure]!;
    return sum;
  }
}
