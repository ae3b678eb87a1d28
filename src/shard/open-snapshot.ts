/** A snapshot as a thread takes part in it: the walk through the keys of its own shard, and keys that change of all shards it holds. */
import type { ChangedKey } from '../effects/changed-key.ts';
import { EffectLog } from '../effects/effect-log.ts';
import type { Effects } from '../effects/effects.ts';
import type { KeyEvent } from '../effects/key-events.ts';
import { type EffectReader, isToldBefore } from '../effects/shared-effects.ts';
import { loseSnapshot, type SnapshotHandle, SnapshotLoss, SnapshotReader } from '../effects/snapshot-logs.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { NodeWide } from './base-emitter.ts';
import { SnapshotShare } from './snapshot-share.ts';

/** So many keys are saved at once when whole databases are about to change. With more the snapshot is lost. */
const keysAtOnceMax = 20_000;

export class OpenSnapshot implements EffectReader {
  readonly id: string;
  readonly own: SnapshotShare;
  readonly #shares: readonly SnapshotShare[];

  constructor(handle: SnapshotHandle, keyspaces: readonly Keyspace[], own: number, nodeWide: NodeWide) {
    this.id = handle.id;
    const reader = new SnapshotReader(handle.reader);
    this.#shares = handle.logs.map((log, shard) => new SnapshotShare(keyspaces[shard]!, EffectLog.attach(log, reader), reader, handle));
    this.own = this.#shares[own]!;
    if (own === 0 && handle.slots[0] === 1) this.own.saveNodeWide(nodeWide);
  }

  /** Saves a key that is about to change. */
  keep(db: number, slot: number, key: Uint8Array, offset: number, length: number): void {
    this.#shares[slot % this.#shares.length]!.keep(db, slot, key, offset, length);
  }

  /** Prepares for a change of whole databases, with the shards held: saves the keys that are left, or gives the snapshot up if these are many. */
  keepAll(): void {
    let left = 0;
    for (const share of this.#shares) left += share.keysLeft;
    for (const share of this.#shares) {
      if (left <= keysAtOnceMax) share.finish();
      else if (!share.isOver) loseSnapshot(share.log, SnapshotLoss.databasesChanged);
    }
  }

  /** A key that has changed and was not saved before would be wrong in the snapshot: better none than that. */
  change(event: KeyEvent, key: ChangedKey): Effects | undefined {
    const { db, slot, bytes, offset, length } = key;
    const share = this.#shares[slot % this.#shares.length]!;
    if (isToldBefore(event, key)) share.keep(db, slot, bytes, offset, length);
    else if (!share.isSaved(db, slot, bytes, offset, length)) loseSnapshot(share.log, SnapshotLoss.keyMissed);
    return undefined;
  }

  changeDatabases(): void {
    for (const share of this.#shares) if (!share.isOver) loseSnapshot(share.log, SnapshotLoss.databasesChanged);
  }

  publish(shard: number): void {
    this.#shares[shard]!.publish();
  }
}
