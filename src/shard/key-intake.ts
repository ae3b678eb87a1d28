/**
 * Puts keys that are read from files straight into a shard: what RESTORE would make of them, without the words of a
 * command. Nothing expires meanwhile, and nobody is told.
 */
import { copyOf } from '../base/copy-bytes.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { clockAfterUse } from '../commands/call/clock-after-use.ts';
import { payer } from '../keyspace/accounts.ts';
import { setAccessClock } from '../keyspace/entry.ts';
import { clockOfFrequency, clockOfSecond } from '../keyspace/access-clock.ts';
import { KeysAhead } from '../keyspace/keys-ahead.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { diskFiles } from '../persistence/files.ts';
import type { KeyTarget } from '../persistence/key-loader.ts';
import type { KeyPrefetch } from '../persistence/load-chunk.ts';
import { expectDatabase, type StorePlan } from '../persistence/load-dump.ts';
import { BadFormatError } from '../persistence/rdb/bad-format.ts';
import type { FoundKey } from '../persistence/rdb/found-key.ts';
import { damagedValue, type KeyUse } from '../persistence/rdb/rdb-file.ts';
import { RdbReader } from '../persistence/rdb/rdb-reader.ts';
import { restoreFromFile } from '../persistence/rdb/restore-from-file.ts';
import { readValue, type RestoreTarget } from '../persistence/rdb/value-codec.ts';
import type { LoadRelief } from './load-relief.ts';

export interface KeyCounts {
  keyCount: number;
  /** Those among them that have taken the place of a key. */
  replacedCount: number;
  /** The keys that were left out since their values are damaged. */
  damagedCount: number;
}

const reader = new RdbReader(new Uint8Array(0), 0, 0, true);

export class KeyIntake implements KeyTarget, KeyPrefetch {
  readonly counts: KeyCounts = { keyCount: 0, replacedCount: 0, damagedCount: 0 };
  readonly #keyspace: Keyspace;
  readonly #ahead: KeysAhead;
  readonly #plan: StorePlan;
  readonly #call: Call;
  readonly #relief: LoadRelief;
  readonly #dbOffset: number = 0;
  readonly #target: { -readonly [Name in keyof RestoreTarget]: RestoreTarget[Name] };

  constructor(keyspace: Keyspace, call: Call, plan: StorePlan, relief: LoadRelief) {
    const onMended = (): void => call.stats.add(Counter.mendedValues, 1);
    this.#keyspace = keyspace;
    this.#ahead = new KeysAhead(call.keyspaces, call.control.locks);
    this.#relief = relief;
    this.#plan = plan;
    this.#call = call;
    this.#dbOffset = plan.isStaged === true ? keyspace.databaseCount : 0;
    this.#target = { keyspace, db: 0, slot: 0, key: reader.bytes, keyAt: 0, keyBytes: 0, expiry: 'none', old: 0, onMended };
    keyspace.changedKeys.addAll(this.#dbOffset);
  }

  add(db: number, slot: number, key: Uint8Array, offset: number, length: number): void {
    const ahead = this.#ahead;
    ahead.db = db + this.#dbOffset;
    if (db < this.#plan.databaseCount) ahead.add(slot, key, offset, length);
  }

  run(): void {
    this.#ahead.fetch();
    this.#ahead.clear();
  }

  /** Throws PersistenceError or ArenaFullError. */
  put(found: FoundKey): void {
    expectDatabase(this.#plan, found.db);
    try {
      this.#store(found);
    } catch (error) {
      if (!(error instanceof BadFormatError)) throw error;
      const { db, key, keyAt, keyBytes, offset } = found;
      const name = { db, key: copyOf(key, keyAt, keyAt + keyBytes) };
      if (!this.#plan.skipsUnreadable) throw damagedValue(error, name, { ...this.#plan, ...found.inFile, offset });
      this.counts.damagedCount++;
    }
    this.#relief.afterEach();
  }

  #store(found: FoundKey): void {
    const keyspace = this.#keyspace;
    const target = this.#target;
    const db = target.db = payer.db = found.db + this.#dbOffset;
    target.slot = found.slot;
    target.key = found.key;
    target.keyAt = found.keyAt;
    target.keyBytes = found.keyBytes;
    target.expiry = found.expiresAt === 0 ? 'none' : found.expiresAt;
    target.old = keyspace.find(db, found.slot, found.key, found.keyAt, found.keyBytes);
    // The entry that is replaced has to stay where it is.
    target.makeRoom = target.old === 0 ? this.#relief.makeRoom : undefined;
    const { inFile, rdbType } = found;
    if (inFile?.keepsExpiry === true) target.expiry = 'keep';
    const entry = inFile === undefined
      ? readValue(reader.pointAt(found.value, found.valueAt, found.end), rdbType, target)
      : restoreFromFile(diskFiles, inFile, rdbType, target);
    if (entry === 0) return this.#call.stats.add(Counter.emptyValues, 1);
    setAccessClock(keyspace.arena, entry, this.#clockOf(found.db, found));
    if (found.isBlessed) keyspace.blessings.set(db, entry, true);
    this.counts.keyCount++;
    if (target.old !== 0) this.counts.replacedCount++;
  }

  #clockOf(db: number, { idleSeconds, frequency }: KeyUse): number {
    const { control, countedFromMs } = this.#call;
    if (frequency !== undefined && control.countsUses(db)) return clockOfFrequency(frequency, countedFromMs);
    if (idleSeconds !== undefined && !control.countsUses(db)) return clockOfSecond(countedFromMs - idleSeconds * 1000);
    return clockAfterUse(this.#call, db, 0);
  }
}
