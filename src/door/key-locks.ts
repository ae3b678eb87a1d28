/**
 * Keys whose commands wait in the door for a moment, because what was read of them has to stay so (MIGRATE between its
 * DUMP and its DEL), and slots whose writes wait (until it is known whether they hold keys).
 *
 * Every door heeds a lock once it is set, so what was sent to the shards before it is executed
 * before anything that its holder sends. Keys are locked in all databases. The node's own clients heed no locks.
 */
import { keySlot } from '../base/crc16.ts';
import { mayWrite } from '../commands/table/command.ts';
import { latin1 } from '../protocol/ascii.ts';
import type { Session } from './clients/session.ts';

/** One lock, as plain data: keys with one character a byte, and slots whose writes wait. */
export interface KeyLock {
  readonly names: readonly string[];
  readonly slots: readonly number[];
}

export class KeyLocks {
  /** The number of locks that are held. While it is 0, nothing needs to be asked. */
  held = 0;
  locks: readonly KeyLock[] = [];
  /** The slots in which a key or all writes are locked. */
  slots: readonly number[] = [];
  #names = new Set<string>();
  #slotsOfKeys = new Set<number>();
  #slotsOfWrites = new Set<number>();
  readonly #lockedSlots: Uint8Array | undefined;
  readonly #onRelease: () => void;
  readonly #onLock: () => void;
  readonly #waiters: (() => void)[] = [];

  /**
   * Shards read `lockedSlots`, which only one door writes. `onRelease` lets the clients go on whose commands waited.
   */
  constructor(lockedSlots: Uint8Array | undefined, onRelease: () => void, onLock: () => void = () => {}) {
    this.#onLock = onLock;
    this.#lockedSlots = lockedSlots;
    this.#onRelease = onRelease;
  }

  /** Locks the keys once nobody else holds one of them. Resolves with a function that releases them. */
  async lockKeys(keys: readonly Uint8Array[]): Promise<() => void> {
    const names = keys.map((key) => latin1(key, 0, key.length));
    while (names.some((name) => this.#names.has(name))) await new Promise<void>((resolve) => { this.#waiters.push(resolve); });
    return this.#add({ names, slots: [] });
  }

  /** Makes writes to the slots wait. Returns a function that lets them go on. */
  lockWrites(slots: readonly number[]): () => void {
    return this.#add({ names: [], slots });
  }

  /**
   * Has shards serve no waiting client that writes to these locked slots. The holder calls it before it reads, and once
   * a command of its own has passed their shards: a push from before the lock still has to serve its waiting clients.
   */
  closeToWaiters(slots: readonly number[]): void {
    for (const slot of slots) Atomics.store(this.#lockedSlots!, slot, 1);
  }

  /** Puts these locks in the place of all. */
  set(locks: readonly KeyLock[]): void {
    const names = locks.flatMap((lock) => lock.names);
    this.locks = locks;
    this.held = locks.length;
    this.#names = new Set(names);
    this.#slotsOfKeys = new Set(names.map((name) => keySlot(Buffer.from(name, 'latin1'), 0, name.length)));
    this.#slotsOfWrites = new Set(locks.flatMap(({ slots }) => slots));
    const slots = this.#slotsOfKeys.union(this.#slotsOfWrites);
    if (this.#lockedSlots !== undefined) {
      for (const slot of this.slots) if (!slots.has(slot)) Atomics.store(this.#lockedSlots, slot, 0);
    }
    this.slots = [...slots];
  }

  /** Whether a command with these CommandFlag bits, which may write any key, has to wait. */
  holdAny({ who: { isInternal } }: Session, flags: number): boolean {
    return this.held !== 0 && (flags & mayWrite) !== 0 && !isInternal;
  }

  /** Whether a command with this key has to wait. */
  holds(slot: number, isWrite: boolean, bytes: Uint8Array, offset: number, length: number): boolean {
    return (isWrite && this.#slotsOfWrites.has(slot)) || (this.holdsKeyOf(slot) && this.#names.has(latin1(bytes, offset, length)));
  }

  /** Whether any key of a slot is locked. */
  holdsKeyOf(slot: number): boolean {
    return this.#slotsOfKeys.has(slot);
  }

  #add(lock: KeyLock): () => void {
    this.set([...this.locks, lock]);
    this.#onLock();
    return () => {
      this.set(this.locks.filter((other) => other !== lock));
      for (const resolve of this.#waiters.splice(0)) resolve();
      this.#onRelease();
    };
  }
}
