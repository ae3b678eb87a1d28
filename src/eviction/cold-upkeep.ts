/** Moves values of a locked shard to disk, and compacts segments with large gaps so that the disk gets room back. */
import type { ColdPlace, ColdRecord } from '../cold/cold-record.ts';
import type { RecordOwners } from '../cold/segment-compaction.ts';
import { isOnDisk, readColdPlace, writeColdPlace } from '../keyspace/entry.ts';
import { type Keyspace, slotCount } from '../keyspace/keyspace.ts';
import { goCold, mayGoCold } from '../persistence/cold-values.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';

/** No value is stored for so long after the files have had no room, and after the disk has refused a write. */
const fullRestMs = 100;
const errorRestMs = 1000;
/** Files may be so many times as large as their values, and so many bytes more, before a store has to compact them. */
const [fileFactorMax, spareFileBytes] = [3, 8 * 2 ** 20];
/** It then compacts a part of a segment, and one more for so many bytes of its value. That frees twice as many. */
const storedBytesPerPart = 64 * 1024;

const scanned = new AddressList();
const place: ColdPlace = { segment: 0, offset: 0, length: 0 };

export class ColdUpkeep implements RecordOwners {
  readonly #keyspace: Keyspace;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /** Moves a value to disk. If that fails, either compaction has advanced or the shard takes no values for now. */
  store(db: number, slot: number, entry: number, clock: { now(): number }): boolean {
    const cold = this.#keyspace.cold!;
    const bytesBefore = cold.aliveBytes;
    if (goCold(this.#keyspace, db, slot, entry)) {
      this.#payFor(cold.aliveBytes - bytesBefore);
      return true;
    }
    if (cold.isFull || this.tidy(true)) return false;
    cold.restUntil(clock.now() + (cold.refusal === 'disk' ? errorRestMs : fullRestMs));
    return false;
  }

  /** Moves all values to disk, even small ones, so that tests find out who forgets that they may be there. */
  moveAll(): void {
    const keyspace = this.#keyspace;
    for (let db = 0; db < keyspace.databaseCount; db++) {
      for (let slot = keyspace.nextUsedSlot(db, 0); slot >= 0; slot = keyspace.nextUsedSlot(db, slot + 1)) {
        const found = new AddressList();
        for (let position = 0; position < scanEnd;) position = keyspace.scanSlot(db, slot, position, found);
        for (const entry of new Set(Array.from({ length: found.length }, (_, i) => found.at(i)))) {
          if (mayGoCold(keyspace, entry, 0)) goCold(keyspace, db, slot, entry);
        }
      }
    }
  }

  /** Compacts a part of a segment. Returns false if there is nothing to do now, or the disk refuses it. */
  tidy(mayWait = false): boolean {
    const { compaction } = this.#keyspace.cold!;
    return compaction.hasGaps && compaction.nextPart(this, mayWait);
  }

  move(entry: number, to: ColdPlace): void {
    writeColdPlace(this.#keyspace.arena, entry, to);
  }

  /** Returns the entry whose value a record is, or 0. Databases may have been exchanged since it was written. */
  find({ segment, offset, hash, slot }: ColdRecord): number {
    const keyspace = this.#keyspace;
    if (!(slot >= 0 && slot < slotCount) || slot % keyspace.shardCount !== keyspace.shard) return 0;
    const found = scanned;
    found.clear();
    for (let db = 0; db < 2 * keyspace.databaseCount; db++) keyspace.scanSlot(db, slot, hash >>> 0, found);
    keyspace.unlinked.scanRetained(slot, hash >>> 0, found);
    for (let i = 0; i < found.length; i++) {
      const entry = found.at(i);
      if (!isOnDisk(keyspace.arena, entry)) continue;
      readColdPlace(keyspace.arena, entry, place);
      if (place.segment === segment && place.offset === offset) return entry;
    }
    return 0;
  }

  #payFor(storedBytes: number): void {
    const cold = this.#keyspace.cold!;
    for (let left = storedBytes; left > 0; left -= storedBytesPerPart) {
      if (cold.fileBytes <= cold.aliveBytes * fileFactorMax + spareFileBytes || !this.tidy(true)) return;
    }
  }
}
