/**
 * The length of a shard's log is the number of bytes that were appended to it since its generation began. A compaction does not change it, since
 * the manifest says how many bytes the base replaces. So files that are shorter than they once were can be told by their lengths.
 */
import { fence, readAfterAtomic } from '../channel/memory-order.ts';
import { type EffectLog, LogWord } from '../effects/effect-log.ts';
import type { Files } from './files.ts';
import { searchLines } from './increment-check.ts';
import type { OwnPlan } from './recovery-plan.ts';
import { chunksOf, sizeOfFile } from './with-file.ts';

const timestampBytes = '#TS:1767225600\r\n'.length;

export interface Extent {
  readonly generation: number;
  /** One for each shard. */
  readonly lengths: readonly number[];
  /** The bytes by which the bases are shorter than they were written. */
  readonly lostBaseBytes: number;
}

export function measureLogs(files: Files, { generation, logs }: OwnPlan): Extent {
  const sizeOf = (path: string): number => sizeOfFile(files, path);
  return {
    generation,
    lengths: logs.map(({ paths, firstIncrement, replacedBytes = 0 }) => paths.slice(firstIncrement).reduce((sum, path) => sum + sizeOf(path), replacedBytes)),
    lostBaseBytes: logs.reduce((sum, { paths, baseBytes }) => sum + (baseBytes === undefined ? 0 : Math.max(0, baseBytes - sizeOf(paths[0]!))), 0),
  };
}

/**
 * Returns the bytes of the checksum lines, and of timestamps without a write, in that part of the logs which `to` has
 * and `from` lacks. Throws what the file system throws.
 */
export function checksumBytesBetween(files: Files, { logs }: OwnPlan, from: Extent, to: Extent): number {
  let sum = 0;
  for (const [shard, { paths, firstIncrement, replacedBytes = 0 }] of logs.entries()) {
    let start = replacedBytes;
    for (const path of paths.slice(firstIncrement)) {
      const first = Math.max(0, from.lengths[shard]! - start);
      for (const { offset, length, sectionBytes } of searchLines(files, path, first, to.lengths[shard]! - start)) {
        const at = offset - sectionBytes;
        sum += length;
        if (sectionBytes === timestampBytes && at >= first && isTimestamp(files, path, at)) sum += sectionBytes;
      }
      start += sizeOfFile(files, path);
    }
  }
  return sum;
}

function isTimestamp(files: Files, path: string, offset: number): boolean {
  return chunksOf(files, path, offset, offset + timestampBytes).some(({ bytes }) => bytes.indexOf('#TS:') === 0);
}

/** Follows the lengths of logs that are being written. */
export class LogLengths {
  readonly #logs: readonly EffectLog[];
  readonly #start: Extent;
  /** By how much the files of each shard are longer than its effect log has become in this process. */
  readonly #surplus: readonly number[];

  /** The logs have last been switched to files of the extent `start`. */
  constructor(logs: readonly EffectLog[], start: Extent) {
    this.#logs = logs;
    this.#start = start;
    const switchedAt = logs.map(({ words, progress }) => progress.lengthAt(words[LogWord.switchPosition]!));
    this.#surplus = switchedAt.map((length, shard) => start.lengths[shard]! - length);
  }

  get generation(): number {
    return this.#start.generation;
  }

  /** Returns the extent that the files have once all effects so far are in them, and so all that the replication stream has. */
  now(): Extent {
    const lengths = this.#surplus.slice();
    fence();
    for (let shard = 0; shard < lengths.length; shard++) {
      const { words, progress } = this.#logs[shard]!;
      lengths[shard]! += progress.lengthAt(readAfterAtomic(words, LogWord.head));
    }
    return { generation: this.generation, lengths, lostBaseBytes: this.#start.lostBaseBytes };
  }

  /** Whether an extent that `now` has returned is published for the files, in the page cache, or on the disk. */
  has({ generation, lengths }: Extent, stage: 'written' | 'consumed' | 'durable'): boolean {
    if (generation !== this.generation) return false;
    const word = stage === 'written' ? LogWord.written : LogWord.consumed;
    fence();
    for (let shard = 0; shard < this.#logs.length; shard++) {
      const { words, progress } = this.#logs[shard]!;
      const length = stage === 'durable' ? progress.durableLength : progress.lengthAt(readAfterAtomic(words, word));
      if (length + this.#surplus[shard]! < lengths[shard]!) return false;
    }
    return true;
  }
}
