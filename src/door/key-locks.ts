/**
 * Keys whose commands wait in the door for a moment, because what was read of them has to stay so (MIGRATE between its
 * DUMP and its DEL), and slots whose writes wait (until it is known whether they hold keys).
 *
 * Every door heeds a lock once it is set, so what was sent to the shards before it is executed
 * before anything that its holder sends. Keys are locked in all databases. The node's own clients heed no locks.
 */
import { SLOT_COUNT, keySlot } from '../base/crc16.ts';
import { type Control, Setting } from '../channel/control.ts';
import { mayWrite } from '../commands/table/command.ts';
import { latin1 } from '../protocol/ascii.ts';
import type { Session } from './clients/session.ts';

/** All that is locked, as plain data. */
export interface LockedKeys {
  readonly held: number;
  readonly names: readonly string[];
  /** The slots whose writes wait. */
  readonly slots: readonly number[];
}

export class KeyLocks {
  /** The number of locks that are held. While it is 0, nothing needs to be asked. */
  held = 0;
  readonly #names = new Set<string>();
  readonly #keysOfSlot = new Int32Array(SLOT_COUNT);
  readonly #writesOfSlot = new Int32Array(SLOT_COUNT);
  readonly #settings: Float64Array;
  readonly #onRelease: () => void;
  readonly #onLock: () => void;
  readonly #waiters: (() => void)[] = [];

  /** `onRelease` lets the clients go on whose commands waited. */
  constructor({ settings }: Pick<Control, 'settings'>, onRelease: () => void, onLock: () => void = () => {}) {
    this.#onLock = onLock;
    this.#settings = settings;
    this.#onRelease = onRelease;
  }

  /** Locks the keys once nobody else holds one of them. Resolves with a function that releases them. */
  async lockKeys(keys: readonly Uint8Array[]): Promise<() => void> {
    const names = new Set(keys.map((key) => latin1(key, 0, key.length)));
    while (!names.isDisjointFrom(this.#names)) await new Promise<void>((resolve) => { this.#waiters.push(resolve); });
    const slots = [...names].map((name) => keySlot(Buffer.from(name, 'latin1'), 0, name.length));
    for (const name of names) this.#names.add(name);
    for (const slot of slots) this.#keysOfSlot[slot]! += 1;
    this.#count(1);
    this.#onLock();
    return () => {
      for (const name of names) this.#names.delete(name);
      for (const slot of slots) this.#keysOfSlot[slot]! -= 1;
      this.#released();
    };
  }

  /** Makes writes to the slots wait. Returns a function that lets them go on. */
  lockWrites(slots: readonly number[]): () => void {
    for (const slot of slots) this.#writesOfSlot[slot]! += 1;
    this.#count(1);
    this.#onLock();
    return () => {
      for (const slot of slots) this.#writesOfSlot[slot]! -= 1;
      this.#released();
    };
  }

  get locked(): LockedKeys {
    const slots: number[] = [];
    if (this.held > 0) for (let slot = 0; slot < SLOT_COUNT; slot++) if (this.#writesOfSlot[slot] !== 0) slots.push(slot);
    return { held: this.held, names: [...this.#names], slots };
  }

  /** Takes over another door's locks. */
  follow({ held, names, slots }: LockedKeys): void {
    if (held === 0 && this.held === 0) return;
    this.held = held;
    this.#names.clear();
    this.#keysOfSlot.fill(0);
    this.#writesOfSlot.fill(0);
    for (const name of names) {
      this.#names.add(name);
      this.#keysOfSlot[keySlot(Buffer.from(name, 'latin1'), 0, name.length)] = 1;
    }
    for (const slot of slots) this.#writesOfSlot[slot] = 1;
  }

  /** Whether a command with these CommandFlag bits, which may write any key, has to wait. */
  holdAny({ who: { isInternal } }: Session, flags: number): boolean {
    return this.held !== 0 && (flags & mayWrite) !== 0 && !isInternal;
  }

  /** Whether a command with this key has to wait. */
  holds(slot: number, isWrite: boolean, bytes: Uint8Array, offset: number, length: number): boolean {
    if (isWrite && this.#writesOfSlot[slot] !== 0) return true;
    return this.#keysOfSlot[slot] !== 0 && this.#names.has(latin1(bytes, offset, length));
  }

  /** Whether any key of a slot is locked. */
  holdsKeyOf(slot: number): boolean {
    return this.#keysOfSlot[slot] !== 0;
  }

  #released(): void {
    this.#count(-1);
    for (const resolve of this.#waiters.splice(0)) resolve();
    this.#onRelease();
  }

  /** Counts locks. While there are any, shards leave those clients to the door that wait to write to further keys. */
  #count(change: number): void {
    this.held += change;
    this.#settings[Setting.keyLocks] = this.held;
  }
}
