/**
 * Puts keys that are read from files straight into a shard: what SET and RESTORE would make of them, without the words of a
 * command. Nothing expires meanwhile, and nobody is told.
 */
import { Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { clockAfterUse } from '../commands/call/clock-after-use.ts';
import { payer } from '../keyspace/accounts.ts';
import { setAccessClock } from '../keyspace/entry.ts';
import { clockOfFrequency, clockOfSecond } from '../keyspace/access-clock.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { NewString } from '../keyspace/new-string.ts';
import type { KeyTarget } from '../persistence/key-loader.ts';
import type { KeyUse, RdbKey } from '../persistence/rdb/rdb-file.ts';
import { restorePayload } from '../persistence/rdb/value-codec.ts';

export class KeyIntake implements KeyTarget {
  readonly #keyspace: Keyspace;
  readonly #placeOf: (db: number) => number;
  readonly #call: Call;
  readonly #afterEach: () => void;

  /**
   * `placeOf` says where a database of the file belongs, and throws PersistenceError if it belongs nowhere. `afterEach` is called after
   * each key.
   */
  constructor(keyspace: Keyspace, call: Call, placeOf: (db: number) => number, afterEach: () => void) {
    this.#keyspace = keyspace;
    this.#afterEach = afterEach;
    this.#placeOf = placeOf;
    this.#call = call;
  }

  putString(string: NewString, use: KeyUse): void {
    const keyspace = this.#keyspace;
    string.db = payer.db = this.#placeOf(string.db);
    string.entry = keyspace.find(string.db, string.slot, string.key, string.keyAt, string.keyBytes);
    setAccessClock(keyspace.arena, keyspace.strings.put(string), this.#clockOf(string.db, use));
    this.#afterEach();
  }

  putValue(found: RdbKey, slot: number): boolean {
    const { db: fileDb, key, payload, expiresAt } = found;
    const keyspace = this.#keyspace;
    const db = payer.db = this.#placeOf(fileDb);
    const expiry = expiresAt === 0n ? 'none' : expiresAt <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(expiresAt) : expiresAt;
    const entry = restorePayload(payload, 0, payload.length, {
      keyspace, db, slot, key, keyAt: 0, keyBytes: key.length, expiry, old: keyspace.find(db, slot, key, 0, key.length), isStored: true,
      onMended: () => this.#call.stats.add(Counter.mendedValues, 1),
    });
    if (entry === 0) this.#call.stats.add(Counter.emptyValues, 1);
    else setAccessClock(keyspace.arena, entry, this.#clockOf(db, found));
    if (entry !== 0 && found.isBlessed) keyspace.blessings.set(db, entry, true);
    this.#afterEach();
    return entry !== 0;
  }

  #clockOf(place: number, { idleSeconds, frequency }: KeyUse): number {
    const { control, countedFromMs } = this.#call;
    const db = place % this.#keyspace.databaseCount;
    if (frequency !== undefined && control.countsUses(db)) return clockOfFrequency(frequency, countedFromMs);
    if (idleSeconds !== undefined && !control.countsUses(db)) return clockOfSecond(countedFromMs - idleSeconds * 1000);
    return clockAfterUse(this.#call, db, 0, true);
  }
}
