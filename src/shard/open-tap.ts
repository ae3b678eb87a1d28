/** A tap as a thread writes into it: the walk through the keys of its own shard, and what is done to the keys of all shards it holds. */
import type { ChangedKey } from '../effects/changed-key.ts';
import { EffectLog, type LogReader } from '../effects/effect-log.ts';
import { EffectWriter } from '../effects/effect-writer.ts';
import type { Effects } from '../effects/effects.ts';
import type { KeyEvent } from '../effects/key-events.ts';
import { type EffectReader, isToldBefore } from '../effects/shared-effects.ts';
import { hasPassed, type ChangeTapHandle } from '../effects/tap.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { SlotWalk } from './slot-walk.ts';

export class OpenTap implements EffectReader {
  readonly id: string;
  readonly walk: SlotWalk;
  readonly #handle: ChangeTapHandle;
  readonly #keyspace: Keyspace;
  /** The walk of each shard, with the writer into its log of the tap. */
  readonly #walks: readonly SlotWalk[];

  constructor(handle: ChangeTapHandle, keyspaces: readonly Keyspace[], own: number, reader: LogReader) {
    this.id = handle.id;
    this.#handle = handle;
    this.#keyspace = keyspaces[own]!;
    this.#walks = handle.logs.map((log, shard) => new SlotWalk(keyspaces[shard]!, new EffectWriter(EffectLog.attach(log, reader)), handle));
    this.walk = this.#walks[own]!;
  }

  /** Writes the rest of a key that is about to change, if it is being written in parts. */
  keep(db: number, slot: number, key: Uint8Array, offset: number, length: number): void {
    const walk = this.#walks[slot % this.#walks.length]!;
    if (walk.keys.isWithinKey && walk.keys.isWithin(db, slot, this.#keyspace.hashOf(key, offset, length))) walk.settle();
  }

  change(event: KeyEvent, key: ChangedKey): Effects | undefined {
    const { db, slot, bytes, offset, length } = key;
    const { slots, databases } = this.#handle;
    if (slots[slot] === 0 || databases[db] === 0) return undefined;
    const walk = this.#walks[slot % this.#walks.length]!;
    const { writer } = walk;
    const hash = this.#keyspace.hashOf(bytes, offset, length);
    if (walk.keys.isWithin(db, slot, hash)) {
      if (isToldBefore(event, key)) walk.settle();
      // The parts that are left would not fit those that were written.
      else writer.log.lose();
    }
    return hasPassed(writer.log, db, slot, hash) ? writer : undefined;
  }

  changeDatabases(): void {
    for (const { writer } of this.#walks) writer.log.lose();
  }

  publish(shard: number): void {
    this.#walks[shard]!.writer.publish();
  }
}
