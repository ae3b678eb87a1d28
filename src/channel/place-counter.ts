/**
 * Gives out places: the sequence numbers by which a node orders its work (sequence.ts).
 *
 * A direct write takes its place with one compare-and-swap. A door that queues a batch freezes the counter meanwhile,
 * so a thread that finds it unfrozen knows that all batches with a place are in all their queues.
 *
 * The word has the low 31 bits of the last place, above the bit `frozen`. `Atomics` allocates for wider integers, so
 * the high bits come from a checkpoint: any place that is less than 2^30 away.
 */
import { noteHeld, noteReleased, Sleep } from '../base/sleep.ts';
import type { Layout } from './layout.ts';
import { readAfterAtomic, spinWhile } from './memory-order.ts';
import { lock, unlock } from './shared-lock.ts';

const frozen = 1;
const onePlace = 2;
/** The checkpoint is renewed whenever these bits of the word are 0: so often that V8 compiles the branch at once. */
const checkpointMask = (1 << 10) - onePlace;
/** Long enough for a running door to queue a batch. */
const spinsMax = 200;

export class PlaceCounter {
  readonly #word: Int32Array;
  readonly #checkpoint: Float64Array;
  /** Doors that want to freeze the counter sleep on this lock. */
  readonly #lock: Int32Array;
  /** The word as this thread last saw it. */
  #seen = 0;

  constructor(layout: Layout) {
    this.#word = layout.words(1);
    this.#checkpoint = layout.floats(1);
    this.#lock = layout.words(1);
  }

  /** Prepares new memory. */
  format(lastPlace: number): void {
    this.#checkpoint[0] = lastPlace;
    this.#word[0] = lastPlace << 1;
  }

  /** The last place at the time of this thread's last call. */
  get seenPlace(): number {
    const checkpoint = this.#checkpoint[0]!;
    return checkpoint + ((this.#seen - (checkpoint << 1)) >> 1);
  }

  /** Reads the counter. Returns whether it is unfrozen. */
  read(): boolean {
    this.#seen = Atomics.load(this.#word, 0);
    return (this.#seen & frozen) === 0;
  }

  /**
   * Reads the counter once it is unfrozen, behind an atomic operation of this thread. Returns false if that takes more
   * than a short spin. The queues are read behind it: neither x64 nor V8 swaps two reads of typed arrays.
   */
  readUnfrozen(): boolean {
    this.#seen = readAfterAtomic(this.#word, 0);
    return (this.#seen & frozen) === 0 || this.#awaitUnfrozen();
  }

  #awaitUnfrozen(): boolean {
    for (let spinsLeft = spinsMax; !this.read(); spinsLeft = spinWhile(this.#word, 0, this.#seen, spinsLeft)) {
      if (spinsLeft === 0) return false;
    }
    return true;
  }

  /** Takes the place after `seenPlace`, unless the counter has changed. It never has while this thread freezes it. */
  tryAdvance(): boolean {
    const next = (this.#seen + onePlace) | 0;
    if (Atomics.compareExchange(this.#word, 0, this.#seen, next) !== this.#seen) return false;
    this.#seen = next;
    if ((next & checkpointMask) === 0) this.#checkpoint[0] = this.seenPlace;
    return true;
  }

  freeze(): void {
    noteHeld(Sleep.counter);
    lock(this.#lock, 0);
    this.#seen = Atomics.or(this.#word, 0, frozen) | frozen;
  }

  unfreeze(): void {
    Atomics.and(this.#word, 0, ~frozen);
    noteReleased(0);
    unlock(this.#lock, 0);
  }
}
