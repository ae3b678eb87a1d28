/** The change feeds and snapshots that a worker has opened on a shard, each at one place among the commands, and their walks through its keys. */
import type { Clock } from '../base/clock.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { TapHandle } from '../effects/tap.ts';
import type { FoundKey } from '../persistence/rdb/found-key.ts';
import { SnapshotShare } from './snapshot-share.ts';
import type { StreamOutput } from './stream-output.ts';
import { TapShare } from './tap-share.ts';
import type { Share, ThreadTaps } from './thread-taps.ts';

/**
 * The walks for snapshots take so long at a time, or half as long as the commands before it if that is more, but never so long that
 * clients feel it.
 */
const walkMs = 0.5;
const walkMsMax = 4;

export class Taps {
  /** What replicas are sent. */
  readonly stream: StreamOutput;
  readonly #thread: ThreadTaps;
  readonly #shard: number;
  readonly #control: Control;
  /** The shard's share of each, by its id. */
  readonly #shares = new Map<string, Share>();

  constructor(thread: ThreadTaps, shard: number, control: Control, stream: StreamOutput) {
    this.#thread = thread;
    this.#shard = shard;
    this.stream = stream;
    this.#control = control;
  }

  get areOpen(): boolean {
    return this.#shares.size > 0;
  }

  /** Whether some walk can go on. It is asked without the lock. */
  get mayStep(): boolean {
    if (!this.areOpen || this.#shard < this.#control.settings[Setting.pausedWalks]!) return false;
    return this.#shares.values().some((share) => share.mayStep);
  }

  /** Whether the threads of snapshots have taken all that was written for them. */
  get areRead(): boolean {
    return this.#shares.values().every((share) => share instanceof TapShare || share.isRead);
  }

  open(handle: TapHandle): void {
    const share = this.#thread.open(this.#shard, handle);
    this.#shares.set(handle.id, share);
    if (!(share instanceof SnapshotShare)) return;
    share.open();
    if (this.#shard === 0) share.saveNodeWide(this.#control);
  }

  /** What has been written can still be read. */
  close(id: string): void {
    const share = this.#shares.get(id);
    if (!this.#shares.delete(id)) return;
    if (share instanceof SnapshotShare) share.close();
    this.#thread.close(this.#shard, id);
  }

  /** Has each walk go on a little, after a batch of commands that began at `fromMs`. Returns whether that of a snapshot has. */
  step(clock: Clock, fromMs: number): boolean {
    for (const share of this.#shares.values()) if (share instanceof TapShare) share.step();
    const hasSaved = this.#save(clock, fromMs);
    // A snapshot that has all keys of the shard costs its commands nothing more.
    for (const [id, share] of this.#shares) if (share instanceof SnapshotShare && share.isComplete) this.close(id);
    return hasSaved;
  }

  /** Ends the change feeds, since a load changes databases without effects. */
  changeDatabases(): void {
    for (const share of this.#shares.values()) if (share instanceof TapShare) share.changeDatabases();
  }

  /** Has snapshots save a key that a load is about to add or replace. */
  keep({ db, slot, key, keyAt, keyBytes }: FoundKey): void {
    for (const share of this.#shares.values()) {
      share.keep(db, slot, key, keyAt, keyBytes);
      share.publish();
    }
  }

  /** Has the walks of snapshots go on by turns. */
  #save(clock: Clock, fromMs: number): boolean {
    const shares = [...this.#shares.values()].filter((share) => share instanceof SnapshotShare);
    const startMs = clock.now();
    const endMs = startMs + Math.min(walkMsMax, Math.max(walkMs, (startMs - fromMs) / 2));
    let hasWorked = false;
    for (let goesOn = true; goesOn && clock.now() < endMs; hasWorked ||= goesOn) {
      goesOn = false;
      for (const share of shares) if (share.step()) goesOn = true;
    }
    if (hasWorked) for (const share of shares) share.publishAndWake();
    return hasWorked;
  }
}
