/** The change feeds and snapshots that a worker has opened on a shard, each at one place among the commands, and their walks through its keys. */
import type { Step } from '../base/step.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { TapHandle } from '../effects/tap.ts';
import type { FoundKey } from '../persistence/rdb/found-key.ts';
import { SnapshotShare } from './snapshot-share.ts';
import type { StreamOutput } from './stream-output.ts';
import { TapShare } from './tap-share.ts';
import type { Share, ThreadTaps } from './thread-taps.ts';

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

  /** Orders name a handle by its id, since it has the logs of all shards and is slow to clone. */
  openAnnounced(id: string): void {
    this.open(this.#thread.announced(id));
  }

  open(handle: TapHandle): void {
    const share = this.#thread.open(this.#shard, handle);
    this.#shares.set(handle.id, share);
    if (!(share instanceof SnapshotShare)) return;
    share.open();
    if (this.#shard === 0) share.saveNodeWide(this.#control);
  }

  seal(id: string): void {
    const share = this.#shares.get(id);
    if (share instanceof TapShare) share.seal();
  }

  /** What has been written can still be read. */
  close(id: string): void {
    const share = this.#shares.get(id);
    if (!this.#shares.delete(id)) return;
    if (share instanceof SnapshotShare) share.close();
    this.#thread.close(this.#shard, id);
  }

  /** Has the walks go on by turns until the step is over. Returns whether one has. */
  step(step: Step): boolean {
    let hasWorked = false;
    for (let goesOn = true; goesOn; hasWorked ||= goesOn) {
      if (hasWorked && step.isOver) break;
      goesOn = false;
      for (const share of this.#shares.values()) if (share.step(step)) goesOn = true;
    }
    for (const [id, share] of this.#shares) {
      if (!(share instanceof SnapshotShare)) continue;
      share.endStep();
      // A snapshot that has all keys of the shard costs its commands nothing more.
      if (share.isComplete) this.close(id);
    }
    return hasWorked;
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
}
