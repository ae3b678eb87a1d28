/** What the commands that move data in learn from a reply to DUMP, without a server. */
import { createHash } from 'node:crypto';
import { Dictionaries } from '../../cold/dictionaries.ts';
import { DictionaryTrainer } from '../../cold/dictionary-trainer.ts';
import { Keyspace, slotCount } from '../../keyspace/keyspace.ts';
import { Arena } from '../../memory/arena.ts';
import { chargeTo } from '../../memory/payer.ts';
import { KeyHash } from '../../structures/key-hash.ts';
import { shrinkKey } from '../compress-value.ts';
import { BadFormatError } from './bad-format.ts';
import { doubleMark, stringMark } from './module-data.ts';
import { RdbReader } from './rdb-reader.ts';
import { RdbType } from './rdb-types.ts';
import { hasValidFooter, restorePayload } from './value-codec.ts';

const footerBytes = 10;
const floatMark = 3;
/** What a slot's table takes at least, and what it takes for each key once it has grown. */
const [slotBytes, bytesPerKey] = [64, 11];

/** Weighs values by storing them in a keyspace of its own. */
export class PayloadScale {
  /** What value-compression would save of all that was weighed. */
  savedBytes = 0;
  readonly #keyspace = new Keyspace(Arena.create({ initialBytes: 2 ** 20, maxBytes: 2 ** 30 }), new KeyHash(1, 2), { shard: 0, shardCount: 1, databaseCount: 1 });

  constructor() {
    this.#keyspace.format();
    this.#keyspace.compressed.trainer = new DictionaryTrainer(new Dictionaries());
  }

  /** Returns about what the tables of a database with so many keys take. */
  static tableBytes(keyCount: number): number {
    return Math.max(keyCount * bytesPerKey, slotBytes * slotCount * (1 - Math.exp(-keyCount / slotCount)));
  }

  /** Returns the memory of a key with its value; undefined if the value cannot be read. */
  bytesOf(key: Uint8Array, payload: Uint8Array, expires: boolean): number | undefined {
    const keyspace = this.#keyspace;
    if (!hasValidFooter(payload, 0, payload.length)) return undefined;
    const former = chargeTo(0);
    try {
      const entry = restorePayload(payload, 0, payload.length, { keyspace, db: 0, slot: 0, key, keyAt: 0, keyBytes: key.length, expiry: expires ? 1 : 'none', old: 0 });
      if (entry === 0) return 0;
      const bytes = keyspace.entryBytes(entry);
      this.#compress(entry);
      this.savedBytes += bytes - keyspace.entryBytes(keyspace.find(0, 0, key, 0, key.length));
      keyspace.remove(0, 0, keyspace.find(0, 0, key, 0, key.length));
      keyspace.unlinked.freeAll();
      return bytes;
    } catch (error) {
      if (error instanceof BadFormatError) return undefined;
      throw error;
    } finally {
      chargeTo(former);
    }
  }

  #compress(entry: number): void {
    while (shrinkKey(this.#keyspace, 0, 0, entry, { usesDictionary: true }));
  }
}

/** Returns a digest of a payload's value. That of a module's value does not depend on how its strings are compressed. */
export function moduleItemsOf(payload: Buffer): string {
  const hash = createHash('sha256');
  const reader = new RdbReader(payload, 0, payload.length - footerBytes);
  if (reader.byte() !== RdbType.module) return hash.update(payload.subarray(0, -footerBytes)).digest('hex');
  reader.count64();
  for (let mark = reader.count(); mark !== 0; mark = reader.count()) {
    const item = mark === stringMark ? reader.string() : mark === doubleMark || mark === floatMark ? reader.raw(mark === doubleMark ? 8 : 4) : String(reader.count64());
    hash.update(`${mark} ${item.length} `).update(item);
  }
  return hash.digest('hex');
}
