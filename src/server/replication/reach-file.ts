/**
 * `replication.reach`, beside the append-only files, says how far they reach. Each line is a checkpoint: "logs of these lengths have the stream up
 * to here". A start takes the furthest one that the files still have, and knows by the others whether they have been cut.
 *
 *   checksum  reach  floor  intact or cut  generation  bytes lost of bases  the length of each shard's log
 *
 * Lines are padded to one size and overwritten in place, so a checkpoint takes one write, needs no room on the disk, and cannot tear another.
 * The first line keeps the oldest checkpoint, and the next two those that were last synced. Of the rest, line n takes every 2^n-th checkpoint,
 * so that there are some of every age.
 */
import { join } from 'node:path';
import { fileSystem } from '../../base/lazy-modules.ts';
import { diskFiles } from '../../persistence/files.ts';
import type { Extent } from '../../persistence/log-lengths.ts';
import { readTextFile, replaceTextFile } from '../../persistence/text-file.ts';
import { writeFully } from '../../persistence/write-fully.ts';
import { compareReaches, nowhereIn, parseReach, printReach, type Reach } from '../../replication/reach.ts';

export interface Checkpoint extends Extent {
  readonly reach: Reach;
  readonly floor: Reach | undefined;
  /** False from a start that has found the files cut, until the copy has caught up with a primary. */
  readonly isIntact: boolean;
}

const fileName = 'replication.reach';
const firstRotatingLine = 3;
const lineCount = 32;

export class ReachFile {
  readonly #directory: string;
  readonly #path: string;
  #lines: (Checkpoint | undefined)[] = [];
  #file: number | undefined;
  #writeCount = 0;
  #syncCount = 0;

  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, fileName);
  }

  get isOpen(): boolean {
    return this.#file !== undefined;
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

  /** Writes the file anew and syncs it, with one more checkpoint. Throws what the file system throws. */
  rewrite(checkpoint: Checkpoint): void {
    this.close();
    const lines = Array.from({ length: lineCount }, (_, i) => this.#lines[i])
      .map((line) => (line?.generation === checkpoint.generation && line.reach.origin === checkpoint.reach.origin ? line : undefined));
    lines[0] ??= checkpoint;
    lines[this.#nextSyncedLine()] = checkpoint;
    this.#lines = lines;
    replaceTextFile(diskFiles, this.#path, `${this.#path}.new`, lines.map((line) => printLine(line, checkpoint.lengths.length)).join(''));
    this.#file = diskFiles.open(this.#path, 'write');
  }

  /** Adds a checkpoint to the open file. Throws what the file system throws. */
  write(checkpoint: Checkpoint): void {
    const count = this.#writeCount = (this.#writeCount + 1) | 0;
    this.#writeLine(Math.min(lineCount - 1, firstRotatingLine + 31 - Math.clz32((count & -count) || 1)), checkpoint);
  }

  /** Adds a checkpoint whose logs are synced to the open file, and resolves when it is on the disk too. */
  async sync(checkpoint: Checkpoint): Promise<void> {
    this.#writeLine(this.#nextSyncedLine(), checkpoint);
    const file = await fileSystem().open(this.#path, 'r+');
    await file.datasync().finally(() => file.close());
  }

  close(): void {
    const file = this.#file;
    this.#file = undefined;
    if (file !== undefined) diskFiles.close(file);
  }

  /** Throws what the file system throws. */
  remove(): void {
    this.close();
    this.#lines = [];
    if (diskFiles.list(this.#directory)?.includes(fileName) !== true) return;
    diskFiles.remove(this.#path);
    diskFiles.syncDirectory(this.#directory);
  }

  #nextSyncedLine(): number {
    return 1 + (this.#syncCount++ % 2);
  }

  #writeLine(index: number, checkpoint: Checkpoint): void {
    const bytes = Buffer.from(printLine(checkpoint, checkpoint.lengths.length), 'latin1');
    this.#lines[index] = checkpoint;
    writeFully(diskFiles, this.#file!, bytes, index * bytes.length);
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

function printLine(checkpoint: Checkpoint | undefined, shardCount: number): string {
  const width = 255 + 16 * shardCount;
  if (checkpoint === undefined) return `${' '.repeat(width)}\n`;
  const { reach, floor, isIntact, generation, lostBaseBytes, lengths } = checkpoint;
  const text = `${printReach(reach)} ${floor === undefined ? '-' : printReach(floor)} ${isIntact ? 'intact' : 'cut'} ${generation} ${lostBaseBytes} ${lengths.join(' ')}`;
  return `${`${checksumOf(text)} ${text}`.padEnd(width)}\n`;
}

function parseLine(line: string): Checkpoint | undefined {
  const [checksum, ...words] = line.trimEnd().split(' ');
  const [reachWord = '', floorWord = '', state, ...numbers] = words;
  const [generation = 0, lostBaseBytes = 0, ...lengths] = numbers.map(Number);
  const reach = parseReach(reachWord);
  if (reach === undefined || checksum !== checksumOf(words.join(' '))) return undefined;
  return { reach, floor: parseReach(floorWord), isIntact: state === 'intact', generation, lostBaseBytes, lengths };
}

/** FNV-1a. */
function checksumOf(text: string): string {
  let hash = 0x81_1c_9d_c5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01_00_01_93);
  return (hash >>> 0).toString(16);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
