/**
 * Tells a write in one look which doors may have a client that caches its key. It is a counting Bloom filter with one hash, in which the counts of
 * all doors for a hash lie side by side.
 *
 * A shard adds 1 when it executes a tracked read, under its lock, so the next write to that key sees it. The door subtracts 1 when it forgets the
 * key, or finds that it has it already. So a count is never less than the keys in the door's table and the reads on their way there.
 */
import { assert, assertsAll } from '../base/assert.ts';
import { trackedHashBits } from '../base/capacities.ts';
import type { Layout } from './layout.ts';

export class TrackedKeys {
  /** Holds at a caching client's position the door that keeps its keys: that of the client who is told of changes. */
  readonly doorOfReader: Uint8Array;
  readonly #counts: Int32Array;
  readonly #doorCount: number = 0;

  constructor(layout: Layout, doorCount: number, clientCount: number) {
    this.#counts = layout.words(doorCount << trackedHashBits);
    this.doorOfReader = layout.bytes(clientCount);
    this.#doorCount = doorCount;
  }

  add(door: number, key: Uint8Array, offset: number, length: number): void {
    Atomics.add(this.#counts, this.#rowOf(key, offset, length) + door, 1);
  }

  /** `name` is the key as Latin-1. */
  remove(door: number, name: string): void {
    let hash = firstHash;
    for (let i = 0; i < name.length; i++) hash = mix(hash, name.charCodeAt(i));
    const count = Atomics.sub(this.#counts, this.#rowAt(hash) + door, 1);
    if (assertsAll) assert(count > 0, 'each key that a door tracks is counted, so that writes to it are told');
  }

  /** Returns a set of doors (audience.ts). The caller holds the lock of the key's shard. */
  doorsOf(key: Uint8Array, offset: number, length: number): number {
    const row = this.#rowOf(key, offset, length);
    let doors = 0;
    for (let door = 0; door < this.#doorCount; door++) if (this.#counts[row + door] !== 0) doors |= 1 << door;
    return doors;
  }

  #rowOf(key: Uint8Array, offset: number, length: number): number {
    let hash = firstHash;
    for (let i = 0; i < length; i++) hash = mix(hash, key[offset + i]!);
    return this.#rowAt(hash);
  }

  #rowAt(hash: number): number {
    return (Math.imul(hash, 0x9e3779b1) >>> (32 - trackedHashBits)) * this.#doorCount;
  }
}

/** The hash is FNV-1a. */
const firstHash = 0x811c9dc5 | 0;

function mix(hash: number, byte: number): number {
  return Math.imul(hash ^ byte, 0x01000193);
}
