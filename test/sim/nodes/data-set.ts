/** The data of the routine phase, which may be uneven. Each key is written once, so it has its value or is evicted. */
import { fail } from '../violation.ts';
import type { Words } from './connection.ts';
import { ownerOf, type Pair } from './operator.ts';
import { padded, type Request, unchecked } from './requests.ts';
import type { Task, World } from './world.ts';

const largeValueBytes = 100_000;
/** Such values are too small to be compressed or to go to disk. */
export const smallValueBytes = 110;
/** More keys than a node handles in one step, and so many that its samples miss a few large values among them. */
const crowdKeyCount = 30_000;
const burstLength = 24;
const ttlSeconds = 1e6;

interface Batch {
  readonly keys: readonly string[];
  readonly valueBytes: number;
  readonly isEvictable: boolean;
}

export class DataSet {
  /** The bytes of the values of all writes so far, and of the largest write. */
  sentBytes = 0;
  writeBytesMax = 0;
  readonly #world: World;
  readonly #acknowledged: Batch[] = [];
  #keyCount = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Returns the writes of the keys that are there before a limit is set. */
  base(prefix: string): Request[] {
    const world = this.#world;
    const isProtected = world.has('few-evictable-keys');
    const count = isProtected || world.has('few-large-values') ? 600 : 50;
    const keys = this.#newKeys(prefix, count);
    const isBlessed = isProtected && world.plan.limitPolicy?.startsWith('allkeys') === true;
    const hashes = this.#newKeys(prefix, world.has('field-expiry') ? count / 5 : 0);
    return [
      ...this.#crowd(prefix),
      this.#write({ keys, valueBytes: 20, isEvictable: !isProtected }),
      ...(isBlessed ? [unchecked(keys.map((key) => ['BLESS', 'SET', key, 'NO-EVICT']))] : []),
      ...hashes.map((key, i) => unchecked([['HSETEX', key, 'PX', i % 5 === 0 ? 5 : 1e9, 'FIELDS', 1, 'field', key]])),
    ];
  }

  /** Returns a write of values that can be compressed and can go to disk. */
  movable(prefix: string): Request {
    const { scheduler } = this.#world;
    const isLarge = this.#world.has('few-large-values');
    const [count, valueBytes] = isLarge ? [1, largeValueBytes] : [scheduler.pick([1, 4, 12]), 4000];
    return this.#write({ keys: this.#newKeys(prefix, count), valueBytes, isEvictable: true });
  }

  small(prefix: string, count: number): Request {
    return this.#write({ keys: this.#newKeys(prefix, count), valueBytes: smallValueBytes, isEvictable: true });
  }

  /** Returns transactions that take far more memory than bytes on the wire, so the network does not slow them down. */
  burst(prefix: string): Words[] {
    const { scheduler } = this.#world;
    const keyCount = Math.floor(scheduler.spread(1, 9));
    const valueBytes = Math.floor(scheduler.spread(2000, 40_000));
    this.writeBytesMax = Math.max(this.writeBytesMax, keyCount * valueBytes);
    const write = (key: string): Words[] => [
      ['SETRANGE', key, valueBytes - 1, 'x'],
      ['EXPIRE', key, ttlSeconds],
    ];
    const transaction = (): Words[] => [['MULTI'], ...this.#newKeys(prefix, keyCount).flatMap(write), ['EXEC']];
    return Array.from({ length: burstLength }, transaction).flat();
  }

  /** Returns short reads of the values under a prefix that may be cold. */
  coldReads(prefix: string): Words[] {
    const keys = this.#acknowledged.flatMap((batch) => (batch.valueBytes > smallValueBytes ? batch.keys : []));
    return keys.filter((key) => key.startsWith(prefix)).map((key) => ['GETRANGE', key, 0, 0]);
  }

  /** Each acknowledged key has its value, unless the policy may have evicted it. */
  *check(pairs: readonly Pair[]): Task {
    const world = this.#world;
    const evicts = (world.plan.limitPolicy ?? 'noeviction') !== 'noeviction';
    for (const { keys, valueBytes, isEvictable } of this.#acknowledged) {
      const values = yield* ownerOf(pairs, keys[0]!).primary.ask(['MGET', ...keys]);
      if (world.isDisturbed) return;
      if (!Array.isArray(values)) fail('replies', `MGET is answered with ${JSON.stringify(values)}`);
      for (const [i, key] of keys.entries()) {
        const isRight = values[i] === null ? evicts && isEvictable : values[i] === padded(key, valueBytes);
        if (!isRight) fail('acknowledged', `${key} is ${String(values[i] ?? 'lost').slice(0, 40)}`);
      }
    }
  }

  /** Several nodes would take too long for so many keys, and the hash table of one slot would grow in large steps. */
  #crowd(prefix: string): Request[] {
    if (!this.#world.has('few-large-values') || this.#world.plan.topology !== 'single' || prefix !== '') return [];
    return Array.from({ length: crowdKeyCount / 1000 }, () =>
      unchecked([['MSET', ...this.#newKeys(prefix, 1000).flatMap((key) => [key, padded(key, 60)])]]),
    );
  }

  #newKeys(prefix: string, length: number): string[] {
    return Array.from({ length }, () => `${prefix}item${this.#keyCount++}`);
  }

  #write(batch: Batch): Request {
    const { keys, valueBytes, isEvictable } = batch;
    const entries = keys.flatMap((key) => [key, padded(key, valueBytes)]);
    const command: Words = isEvictable ? ['MSETEX', keys.length, ...entries, 'EX', ttlSeconds] : ['MSET', ...entries];
    this.sentBytes += keys.length * valueBytes;
    this.writeBytesMax = Math.max(this.writeBytesMax, keys.length * valueBytes);
    return { commands: [command], steps: [], read: () => this.#acknowledged.push(batch) };
  }
}
