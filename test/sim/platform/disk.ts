/**
 * A simulated disk with a page cache. Each file and each directory remembers how to undo its changes since its last sync. A power loss keeps
 * some first changes of each, without regard to the others, and tears the last write that it keeps at any byte. It may also lose single
 * pages among those changes. A sync that fails may give its pages up, as Linux does: they can be read until the power fails, and no later sync
 * writes them unless they have changed again. As on ext4, new pages may even then stay unwritten, until they are cut off the file.
 */
import { constants } from 'node:os';
import type { Scheduler } from './scheduler.ts';

export type Inode = File | Directory;

export function systemError(code: keyof typeof constants.errno, syscall: string, path = ''): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: simulated, ${syscall} ${path}`), { code, errno: -constants.errno[code], syscall, path });
}

/** A change of a file: the size before it, and the bytes that it has replaced from `position` on. */
interface Change {
  readonly size: number;
  readonly position: number;
  readonly replaced: Buffer;
  readonly writtenBytes: number;
}

const blockBytes = 4096;
/** Pages are as small as sectors, since the files are small too. */
export const pageBytes = 512;
const noBytes = Buffer.alloc(0);

export class File {
  size = 0;
  #bytes = noBytes;
  #unsynced: Change[] = [];
  /** By offset, what the disk has of the pages that a failed sync has given up. */
  readonly #givenUp = new Map<number, Buffer>();
  readonly #unwritten = new Set<number>();

  get content(): Buffer {
    return this.#bytes.subarray(0, this.size);
  }

  /** What a read past the page cache finds. */
  get directContent(): Buffer {
    const content = Buffer.from(this.content);
    for (const [offset, page] of this.#givenUp) if (offset < this.size) page.copy(content, offset);
    return content;
  }

  write(source: Uint8Array, position: number): void {
    this.#remember(position, position + source.length, source.length);
    this.#resize(Math.max(this.size, position + source.length));
    this.#bytes.set(source, position);
  }

  truncate(size: number): void {
    this.#remember(size, this.size, 0);
    for (const offset of this.#unwritten) if (offset >= size) this.#unwritten.delete(offset);
    this.#resize(size);
  }

  sync(): void {
    if (this.#givenUp.size > 0) for (const offset of this.#dirtyPages()) if (!this.#unwritten.has(offset)) this.#givenUp.delete(offset);
    this.#unsynced = [];
  }

  giveUpPages(staysUnwritten: boolean): void {
    const oldSize = this.#unsynced.reduce((least, { size }) => Math.min(least, size), this.size);
    for (const offset of this.#dirtyPages()) {
      this.#giveUp(offset);
      if (staysUnwritten && offset >= oldSize && offset < this.size) this.#unwritten.add(offset);
    }
    this.#unsynced = [];
  }

  losePower(scheduler: Scheduler): void {
    const dirty = this.#dirtyPages();
    if (dirty.length > 1 && scheduler.chance(0.3)) this.#giveUp(scheduler.pick(dirty));
    const lost = this.#unsynced.slice(keptCount(scheduler, this.#unsynced.length));
    for (const change of lost.toReversed()) {
      const { size, position, replaced, writtenBytes } = change;
      const keptBytes = change === lost[0] && scheduler.chance(0.5) ? scheduler.random.below(writtenBytes) : 0;
      this.#resize(keptBytes === 0 ? size : Math.max(size, position + keptBytes));
      if (keptBytes < replaced.length) this.#bytes.set(replaced.subarray(keptBytes), position + keptBytes);
      if (change === lost[0]) scheduler.count(keptBytes > 0 ? 'torn write' : 'file without its unsynced writes');
    }
    for (const [offset, page] of this.#givenUp) {
      if (offset >= this.size) continue;
      page.copy(this.content, offset);
      scheduler.count('lost page');
    }
    this.#givenUp.clear();
    this.#unwritten.clear();
    this.sync();
  }

  #dirtyPages(): number[] {
    const offsets = new Set<number>();
    for (const { position, writtenBytes } of this.#unsynced) {
      for (let offset = position - (position % pageBytes); offset < position + writtenBytes; offset += pageBytes) offsets.add(offset);
    }
    return [...offsets];
  }

  /** Notes what a page was at the last sync. */
  #giveUp(offset: number): void {
    if (this.#givenUp.has(offset)) return;
    const page = Buffer.concat([this.content.subarray(offset, offset + pageBytes)], pageBytes);
    for (const { size, position, replaced } of this.#unsynced.toReversed()) {
      const start = position - offset;
      if (start < pageBytes && start + replaced.length > 0) replaced.copy(page, Math.max(0, start), Math.max(0, -start));
      if (size < offset + pageBytes) page.fill(0, Math.max(0, size - offset));
    }
    this.#givenUp.set(offset, page);
  }

  #remember(position: number, end: number, writtenBytes: number): void {
    const replaced = position < this.size ? Buffer.from(this.content.subarray(position, end)) : noBytes;
    this.#unsynced.push({ size: this.size, position, replaced, writtenBytes });
  }

  #resize(size: number): void {
    if (size > this.#bytes.length) this.#bytes = Buffer.concat([this.content], Math.max(size, 2 * this.#bytes.length));
    else if (size > this.size) this.#bytes.fill(0, this.size, size);
    this.size = size;
  }
}

type Entry = readonly [name: string, inode: Inode | undefined];

export class Directory {
  readonly entries = new Map<string, Inode>();
  #unsynced: (readonly Entry[])[] = [];

  /** Sets and removes names in one atomic step. */
  change(...entries: readonly Entry[]): void {
    this.#unsynced.push(entries.map(([name]) => [name, this.entries.get(name)]));
    this.#set(entries);
  }

  sync(): void {
    this.#unsynced = [];
  }

  losePower(scheduler: Scheduler): void {
    const lost = this.#unsynced.slice(keptCount(scheduler, this.#unsynced.length));
    if (lost.length > 0) scheduler.count('directory without its unsynced names');
    for (const entries of lost.toReversed()) this.#set(entries);
    this.sync();
    for (const inode of this.entries.values()) inode.losePower(scheduler);
  }

  #set(entries: readonly Entry[]): void {
    for (const [name, inode] of entries) {
      if (inode === undefined) this.entries.delete(name);
      else this.entries.set(name, inode);
    }
  }
}

function keptCount(scheduler: Scheduler, count: number): number {
  return count === 0 || scheduler.chance(0.3) ? 0 : scheduler.random.below(count + 1);
}

/** The directory that each disk has from the start, and every process works in. */
export const workingDirectory = '/data';

export class Disk {
  readonly root = new Directory();
  /** How many more bytes fit. */
  roomBytes = Infinity;
  /** The size beyond which no file can be written, as `ulimit -f` has it. */
  fileBytesMax = Infinity;
  /** Whether processes have no descriptor left for a file. */
  refusesOpening = false;
  /** The chance that a write or a sync fails. */
  errorChance = 0;
  /** The chance that the sync of a file fails and gives its pages up. */
  lostSyncChance = 0;
  /** The time that each sync takes, and the longest that it takes beyond that. */
  syncMsMin = 0;
  syncMsMax = 1;
  /** The time that a write at a position takes. */
  writeMs = 0;
  /** The time before which no sync returns, and whether writes at a position wait for it too. */
  hangsUntilMs = 0;
  hangsWrites = false;
  /** Called before each call that changes the disk. */
  beforeChange: () => void = () => undefined;
  readonly #scheduler: Scheduler;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
    this.erase();
  }

  erase(): void {
    this.root.entries.set(workingDirectory.slice(1), new Directory());
  }

  /** `path` is absolute and normalized. */
  find(path: string): Inode | undefined {
    return path.split('/').reduce<Inode | undefined>((at, name) => (name === '' ? at : at instanceof Directory ? at.entries.get(name) : undefined), this.root);
  }

  /** Returns how many bytes were written. */
  write(file: File, source: Uint8Array, position: number): number {
    this.#mayFail('write');
    if (position >= this.fileBytesMax) throw systemError('EFBIG', 'write');
    // A file that is written anew in place has the rest of its last block. One that is appended to may fail at any byte.
    const ownBytes = position < file.size ? Math.ceil(file.size / blockBytes) * blockBytes - position : 0;
    const length = Math.min(source.length, ownBytes + this.roomBytes);
    if (length === 0 && source.length > 0) {
      this.#scheduler.count('write to a full disk');
      throw systemError('ENOSPC', 'write');
    }
    this.roomBytes -= Math.max(0, length - ownBytes);
    file.write(source.subarray(0, length), position);
    return length;
  }

  sync(inode: Inode): void {
    this.#mayFail('fsync');
    if (inode instanceof File && this.lostSyncChance > 0 && this.#scheduler.chance(this.lostSyncChance)) {
      inode.giveUpPages(this.#scheduler.chance(0.5));
      this.#scheduler.count('sync that gives its pages up');
      throw systemError('EIO', 'fsync');
    }
    inode.sync();
  }

  losePower(): void {
    this.root.losePower(this.#scheduler);
  }

  #mayFail(syscall: string): void {
    if (!this.#scheduler.chance(this.errorChance)) return;
    this.#scheduler.count(`failed ${syscall}`);
    throw systemError('EIO', syscall);
  }
}
