/**
 * Knows whether a member can still put its votes on disk. It has nothing to write between elections, so a small file is written now and then:
 * a disk that fails or hangs has to show before the vote is needed.
 *
 * Members have the same data and clients, so they run out of disk space or descriptors together. They still vote then,
 * since their file has a reserve.
 */
import { dirname } from 'node:path';
import { fileSystem } from '../../base/lazy-modules.ts';
import { isShortage, ReservedFile } from '../../base/reserved-file.ts';
import { systemReason } from '../../config/system-reason.ts';
import { isFullDisk } from '../../persistence/full-disk.ts';
import { timeoutTicks } from '../../replication/in-sync.ts';
import type { Host } from '../host.ts';
import { privateFile } from './state-file.ts';

type Surroundings = Pick<Host, 'clock' | 'config' | 'disk' | 'logger'>;

const probeTicksMax = 5 * timeoutTicks;
const probeBytes = 1024;

export class DiskWatch {
  /** Whether the last probe has found no room. */
  isFull = false;
  /** Why the file cannot be written; '' if it can. */
  #failure = '';
  /** Why the last probe has failed, if the reserve helps against that; else ''. */
  #shortage = '';
  /** Whether the reserve has to be tried, since a shortage has begun. */
  #isSaveDue = false;
  readonly #file: ReservedFile;
  readonly #path: string;
  readonly #host: Surroundings;
  #ticks = 0;
  /** The tick at which the last probe has begun. */
  #probedAtTick = 0;
  #probing: Promise<void> | undefined;
  /** The time that a sync of the last probe or save has taken, and the uptimes at which those under way have begun. */
  #syncMs = 0;
  readonly #begun = new Set<{ readonly atMs: number; readonly syncCount: number }>();
  #writing: { readonly atTick: number; readonly resolve: (isSaved: boolean) => void } | undefined;

  constructor(path: string, host: Surroundings) {
    this.#path = path;
    this.#file = new ReservedFile(path, privateFile.mode);
    this.#host = host;
  }

  get hasFailed(): boolean {
    return this.#failure !== '' || this.#hangs();
  }

  /** How long the disk takes for a sync, as far as is known by now. */
  get syncMs(): number {
    const { clock, disk } = this.#host;
    const running = Array.from(this.#begun, ({ atMs, syncCount }) => (clock.uptimeMs() - atMs) / syncCount);
    return Math.max(this.#syncMs, disk.writeWaitMs, ...running);
  }

  /** Writes the file. Gives false if that fails, or as soon as the disk is known to hang. */
  save(text: string): false | Promise<boolean> {
    if (this.#hangs()) return false;
    this.#isSaveDue = false;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const writing = this.#writing = { atTick: this.#ticks, resolve };
    void this.#time(this.#file.replace(text), 2).then(() => '', systemReason).then((failure) => {
      if (this.#writing === writing) this.#writing = undefined;
      this.#note(failure);
      return resolve(failure === '');
    });
    return promise;
  }

  /** After a failure `save` is called at each timeout, until the file itself has been written. */
  tick(save: () => void): void {
    const { values } = this.#host.config;
    // When all disks hang, each replica has to know of its own before the primary's timeout is over.
    const probeTicks = Math.min(probeTicksMax, ((values['disk-timeout'] || Infinity) / 2 / values['group-timeout']) * timeoutTicks);
    this.#ticks++;
    if (this.#hangs()) this.#writing?.resolve(false);
    const isProbeDue = this.#ticks - this.#probedAtTick >= (this.#shortage === '' ? probeTicks : timeoutTicks);
    if (this.#failure === '' ? this.#isSaveDue : this.#ticks % timeoutTicks === 0) save();
    else if (this.#failure === '' && isProbeDue) void this.probe();
  }

  /** Tries the disk in the background, since the main thread keeps the leases. */
  probe(): Promise<void> {
    if (this.#probing === undefined) this.#probedAtTick = this.#ticks;
    this.#probing ??= this.#time(writeAndRemove(`${this.#path}.probe`), 1)
      .then(() => this.#noteShortage(undefined), (error: unknown) => {
        if (isShortage(error)) this.#noteShortage(error);
        else this.#note(systemReason(error));
      }).finally(() => { this.#probing = undefined; });
    return this.#probing;
  }

  #time(work: Promise<void>, syncCount: number): Promise<void> {
    const { clock, disk } = this.#host;
    const begun = { atMs: clock.uptimeMs(), syncCount };
    this.#begun.add(begun);
    return disk.track(work).finally(() => {
      this.#begun.delete(begun);
      this.#syncMs = (clock.uptimeMs() - begun.atMs) / syncCount;
    });
  }

  /** A long sync of the append-only files alone says nothing about a small file. */
  #hangs(): boolean {
    const probeTick = this.#probing === undefined ? Infinity : this.#probedAtTick;
    return this.#host.disk.isStalled && this.#ticks > Math.min(probeTick, this.#writing?.atTick ?? Infinity) + 1;
  }

  #noteShortage(error: unknown): void {
    const shortage = error === undefined ? '' : systemReason(error);
    if (shortage === this.#shortage) return;
    this.#shortage = shortage;
    this.#isSaveDue = error !== undefined;
    this.isFull = error !== undefined && isFullDisk(error);
    if (error === undefined) this.#host.logger.notice(`New files can be written in ${dirname(this.#path)} again`);
    else this.#host.logger.warning(`Can't write new files in ${dirname(this.#path)}: ${shortage}`);
  }

  #note(failure: string): void {
    if (failure === this.#failure) return;
    this.#failure = failure;
    if (failure === '') this.#host.logger.notice(`${this.#path} can be written again`);
    else this.#host.logger.warning(`Can't write ${this.#path}, so this member takes no part in decisions: ${failure}`);
  }
}

async function writeAndRemove(path: string): Promise<void> {
  const file = await fileSystem().open(path, 'w', 0o600);
  try {
    await file.writeFile(new Uint8Array(probeBytes));
    await file.datasync();
  } finally {
    await file.close();
    await fileSystem().rm(path, { force: true });
  }
}
