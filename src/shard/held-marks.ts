/**
 * The keys that a transaction has blessed, or no longer. Their marks are told behind it, as they are then: whatever the transaction has
 * done to the keys after that, replicas that know marks end up with the same.
 */
import { emitBlessing } from '../commands/emit-blessing.ts';
import type { ChangedKey } from '../effects/changed-key.ts';
import type { Effects } from '../effects/effects.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

interface HeldKey {
  readonly db: number;
  readonly slot: number;
  readonly key: Uint8Array;
}

export interface SuspendedMarks {
  readonly keys: Map<string, HeldKey>;
  readonly areElsewhere: boolean;
}

export class HeldMarks {
  /** The keyspaces of all shards. */
  readonly #keyspaces: readonly Keyspace[];
  /** By database and name, so that each is told once. */
  #keys = new Map<string, HeldKey>();
  /** Whether a key may be in another database by now. */
  #areElsewhere = false;

  constructor(keyspaces: readonly Keyspace[]) {
    this.#keyspaces = keyspaces;
  }

  get areAnyHeld(): boolean {
    return this.#keys.size > 0;
  }

  hold({ db, slot, bytes, offset, length }: ChangedKey): void {
    const key = Buffer.from(bytes.subarray(offset, offset + length));
    this.#keys.set(`${db} ${key.toString('latin1')}`, { db, slot, key });
  }

  exchangeDatabases(): void {
    this.#areElsewhere = this.#keys.size > 0;
  }

  /** Takes the keys out, for the thread that continues the transaction. */
  suspend(): SuspendedMarks {
    const marks = { keys: this.#keys, areElsewhere: this.#areElsewhere };
    this.resume({ keys: new Map(), areElsewhere: false });
    return marks;
  }

  resume({ keys, areElsewhere }: SuspendedMarks): void {
    this.#keys = keys;
    this.#areElsewhere = areElsewhere;
  }

  /** Leaves effects that bless the keys which are blessed now, and take that from the others. */
  tell(effects: Effects): void {
    if (this.#keys.size === 0) return;
    for (const { db, slot, key } of this.#keys.values()) {
      const keyspace = this.#keyspaces[slot % this.#keyspaces.length]!;
      const [first, last] = this.#areElsewhere ? [0, keyspace.databaseCount - 1] : [db, db];
      for (let at = first; at <= last; at++) {
        const entry = keyspace.find(at, slot, key, 0, key.length);
        if (entry !== 0) emitBlessing(effects, at, keyspace, entry);
      }
    }
    this.#keys.clear();
    this.#areElsewhere = false;
  }
}
