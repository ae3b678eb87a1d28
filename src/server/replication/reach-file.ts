/**
 * `replication.reach`, beside the append-only files, says how far they reach. Each line is a checkpoint: "logs of these lengths have the stream up
 * to here". A start takes the furthest one that the files still have, and knows by the others whether they have been cut.
 *
 *   checksum  reach  floor  intact or cut  generation  bytes lost of bases  the length of each shard's log
 *
 * Lines are padded to one size and overwritten in place, so a checkpoint takes one write, needs no room on the disk, and cannot tear another.
 * The first line keeps the oldest checkpoint, and the next two those that were last synced. Of the rest, line n takes every 2^n-th checkpoint,
 * so that there are some of every age.
 *
 * Changes happen in the background, in the order of their calls, and reject with errors of the file system.
 */
import { writeSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { writeInteger } from '../../base/decimal.ts';
import { ignoreSystemError, removeFile, replaceFile } from '../../base/durable-file.ts';
import { fileSystem } from '../../base/lazy-modules.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import { diskFiles } from '../../persistence/files.ts';
import type { Extent } from '../../persistence/log-lengths.ts';
import { readTextFile } from '../../persistence/text-file.ts';
import { compareReaches, nowhereIn, parseReach, type Reach } from '../../replication/reach.ts';
import type { Wire } from '../../socket/wire/wire.ts';

export interface Checkpoint extends Extent {
  readonly reach: Reach;
  readonly floor: Reach | undefined;
  /** False from a start that has found the files cut, until the copy has caught up with a primary. */
  readonly isIntact: boolean;
}

const fileName = 'replication.reach';
const firstRotatingLine = 3;
const lineCount = 32;
const [lineFeed, space, slash] = [0x0a, 0x20, 0x2f];
const hexDigits = '0123456789abcdef';
/** Where the text of a line begins behind a checksum of eight digits. */
const textAt = 9;

export class ReachFile {
  /** Whether the file takes checkpoints: from `rewrite` on, until that fails or the file is closed. */
  isOpen = false;
  readonly #changes = new OneAtATime();
  readonly #path: string;
  readonly #kernel: Pick<Wire, 'writeFile'> | undefined;
  #lines: (Checkpoint | undefined)[] = [];
  #file: FileHandle | undefined;
  /** A write that has not begun. A newer checkpoint takes the place of its own. */
  #waiting: { checkpoint: Checkpoint; readonly written: Promise<void> } | undefined;
  /** The memory of the line that is being written. */
  #line: Uint8Array = new Uint8Array(0);
  #writeCount = 0;
  #syncCount = 0;

  /** `kernel` writes without Node's thread pool, if it can. */
  constructor(directory: string, kernel?: Pick<Wire, 'writeFile'>) {
    this.#kernel = kernel;
    this.#path = join(directory, fileName);
  }

  /**
   * Returns how far files of an extent reach; undefined if the file does not say. Checkpoints that they lack are forgotten.
   * `checksumBytesBehind` tells how much of the files behind a checkpoint is checksum lines, which the stream does not have.
   */
  recall(found: Extent, checksumBytesBehind: (checkpoint: Extent) => number = () => 0): Checkpoint | undefined {
    const lines = (readTextFile(diskFiles, this.#path) ?? '').split('\n', lineCount).map(parseLine);
    const all = lines.filter((line): line is Checkpoint => line?.generation === found.generation && line.lengths.length === found.lengths.length)
      .toSorted((one, other) => compareReaches(one.reach, other.reach) || sum(one.lengths) - sum(other.lengths));
    const had = all.filter(({ lengths, lostBaseBytes }) => found.lostBaseBytes <= lostBaseBytes && lengths.every((length, shard) => length <= found.lengths[shard]!));
    this.#lines = lines.map((line) => (had.includes(line!) ? line : undefined));
    const last = had.at(-1);
    if (last === undefined) return all.length === 0 ? undefined : { ...found, reach: nowhereIn(all[0]!.reach.origin), floor: undefined, isIntact: false };
    const next = all[all.indexOf(last) + 1];
    const offset = offsetBetween(last, next, found, checksumBytesBehind(last));
    return { ...found, reach: { ...last.reach, offset }, floor: last.floor, isIntact: last.isIntact && next === undefined };
  }

  /** Writes the file anew and syncs it, with one more checkpoint. */
  rewrite(checkpoint: Checkpoint): Promise<void> {
    void this.close();
    this.isOpen = true;
    const { generation, reach: { origin }, lengths } = checkpoint;
    return this.#changes.use(async () => {
      const lines = this.#lines = Array.from({ length: lineCount }, (_, i) => this.#lines[i])
        .map((line) => (line?.generation === generation && line.reach.origin === origin ? line : undefined));
      lines[0] ??= checkpoint;
      lines[this.#nextSyncedLine()] = checkpoint;
      try {
        const text = Buffer.concat(lines.map((line) => printLine(line, newLine(lengths.length)))).toString('latin1');
        await replaceFile(this.#path, text);
        this.#file = await fileSystem().open(this.#path, 'r+');
      } catch (error) {
        this.isOpen = false;
        throw error;
      }
    });
  }

  /** Adds a checkpoint to the open file. Calls that share a write get the same promise. */
  write(checkpoint: Checkpoint): Promise<void> {
    const waiting = this.#waiting ??= {
      checkpoint,
      written: this.#changes.use((): Promise<void> => {
        if (this.#waiting === waiting) this.#waiting = undefined;
        return this.#writeLine(this.#nextRotatingLine(), waiting.checkpoint);
      }),
    };
    waiting.checkpoint = checkpoint;
    return waiting.written;
  }

  /** Does as `write` does within the call. Returns false if another change is under way, or the write has failed. */
  writeNow(checkpoint: Checkpoint): boolean {
    if (this.#file === undefined || !this.#changes.isFree) return false;
    const index = this.#nextRotatingLine();
    const bytes = this.#setLine(index, checkpoint);
    try {
      return writeSync(this.#file.fd, bytes, 0, bytes.length, index * bytes.length) === bytes.length;
    } catch (error) {
      ignoreSystemError(error);
      return false;
    }
  }

  /** Adds a checkpoint whose logs are synced, and resolves with whether it is on the disk. No write waits for that. */
  async sync(checkpoint: Checkpoint): Promise<boolean> {
    await this.#changes.use(() => this.#writeLine(this.#nextSyncedLine(), checkpoint));
    if (this.#file === undefined) return false;
    const file = await fileSystem().open(this.#path, 'r+');
    await file.datasync().finally(() => file.close());
    return true;
  }

  close(): Promise<void> {
    this.isOpen = false;
    this.#waiting = undefined;
    return this.#changes.use(async () => {
      await this.#file?.close().catch(ignoreSystemError);
      this.#file = undefined;
    });
  }

  remove(): Promise<void> {
    void this.close();
    return this.#changes.use(async () => {
      this.#lines = [];
      const isAbsent = await fileSystem().stat(this.#path).then(() => false, ({ code }) => code === 'ENOENT');
      if (!isAbsent) await removeFile(this.#path);
    });
  }

  #nextRotatingLine(): number {
    const count = this.#writeCount = (this.#writeCount + 1) | 0;
    return Math.min(lineCount - 1, firstRotatingLine + 31 - Math.clz32((count & -count) || 1));
  }

  #nextSyncedLine(): number {
    return 1 + (this.#syncCount++ % 2);
  }

  #setLine(index: number, checkpoint: Checkpoint): Uint8Array {
    const shardCount = checkpoint.lengths.length;
    if (this.#line.length !== lineBytes(shardCount)) this.#line = newLine(shardCount);
    this.#lines[index] = checkpoint;
    return printLine(checkpoint, this.#line);
  }

  async #writeLine(index: number, checkpoint: Checkpoint): Promise<void> {
    if (this.#file === undefined) return;
    const bytes = this.#setLine(index, checkpoint);
    if (await this.#kernel?.writeFile(this.#file.fd, index * bytes.length, bytes)) return;
    for (let done = 0; done < bytes.length;) {
      done += (await this.#file.write(bytes, done, bytes.length - done, index * bytes.length + done)).bytesWritten;
    }
  }
}

/**
 * Returns the offset of files that go on behind the checkpoint `last`. Logs and stream have the same effects, so the bytes behind it count as
 * bytes of the stream. If the files lack the checkpoint `next`, they count only as far as the shard that has got the least part of the way.
 */
function offsetBetween(last: Checkpoint, next: Checkpoint | undefined, found: Extent, checksumBytes: number): number {
  const { offset, term } = last.reach;
  if (next === undefined) return offset + sum(found.lengths) - sum(last.lengths) - checksumBytes;
  const gains = next.lengths.map((length, shard) => length - last.lengths[shard]!);
  const share = Math.min(1, ...gains.map((gain, shard) => (gain > 0 ? (found.lengths[shard]! - last.lengths[shard]!) / gain : 1)));
  const offsetMax = next.reach.term === term ? Math.max(offset, next.reach.offset - 1) : Infinity;
  const effectShare = 1 - checksumBytes / Math.max(1, sum(found.lengths) - sum(last.lengths));
  return Math.min(offsetMax, offset + Math.floor(share * effectShare * Math.max(0, sum(gains))));
}

function lineBytes(shardCount: number): number {
  return 256 + 16 * shardCount;
}

function newLine(shardCount: number): Uint8Array {
  const bytes = new Uint8Array(lineBytes(shardCount)).fill(space);
  bytes[bytes.length - 1] = lineFeed;
  return bytes;
}

/** Prints a checkpoint over an empty or an earlier line, which it returns. */
function printLine(checkpoint: Checkpoint | undefined, bytes: Uint8Array): Uint8Array {
  if (checkpoint === undefined) return bytes;
  const { reach, floor, isIntact, generation, lostBaseBytes, lengths } = checkpoint;
  let end = putText(bytes, putReach(bytes, textAt, reach), ' ');
  end = floor === undefined ? putText(bytes, end, '-') : putReach(bytes, end, floor);
  end = putNumber(bytes, putText(bytes, end, isIntact ? ' intact' : ' cut'), space, generation);
  end = putNumber(bytes, end, space, lostBaseBytes);
  for (let shard = 0; shard < lengths.length; shard++) end = putNumber(bytes, end, space, lengths[shard]!);
  const checksum = checksumOf(bytes, textAt, end);
  const digitCount = Math.max(1, 8 - (Math.clz32(checksum) >> 2));
  for (let i = 0; i < digitCount; i++) bytes[i] = hexDigits.charCodeAt((checksum >>> ((digitCount - 1 - i) * 4)) & 15);
  bytes[digitCount] = space;
  const gap = textAt - 1 - digitCount;
  if (gap > 0) bytes.copyWithin(textAt - gap, textAt, end);
  return bytes.fill(space, end - gap, bytes.length - 1);
}

/** Writes what `printReach` returns. */
function putReach(bytes: Uint8Array, at: number, { origin, since, term, offset }: Reach): number {
  const end = putNumber(bytes, putText(bytes, at, origin), slash, since);
  return putNumber(bytes, putNumber(bytes, end, slash, term), slash, offset);
}

function putNumber(bytes: Uint8Array, at: number, separator: number, number: number): number {
  bytes[at] = separator;
  // A cluster's epochs have 64 bits.
  return Number.isSafeInteger(number) ? writeInteger(bytes, at + 1, number) : putText(bytes, at + 1, String(number));
}

function putText(bytes: Uint8Array, at: number, text: string): number {
  for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
  return at + text.length;
}

function parseLine(line: string): Checkpoint | undefined {
  const [checksum, ...words] = line.trimEnd().split(' ');
  const [reachWord = '', floorWord = '', state, ...numbers] = words;
  const [generation = 0, lostBaseBytes = 0, ...lengths] = numbers.map(Number);
  const reach = parseReach(reachWord);
  const text = Buffer.from(words.join(' '), 'latin1');
  if (reach === undefined || checksum !== (checksumOf(text, 0, text.length) >>> 0).toString(16)) return undefined;
  return { reach, floor: parseReach(floorWord), isIntact: state === 'intact', generation, lostBaseBytes, lengths };
}

/** FNV-1a. */
function checksumOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0x81_1c_9d_c5 | 0;
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ bytes[i]!, 0x01_00_01_93);
  return hash;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
