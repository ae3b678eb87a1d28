/**
 * The rounds in which replies leave under synchronous replication. A door stamps what shards have answered with the open round. The main thread
 * closes that round, and releases it once replicas have all that was executed until then (server/replication/round-keeper.ts).
 *
 *   int32 [0] 1 = in use   [1] the open round   [2] 1 = something has its stamp   [3] the last one released   float64 [2] see `isVoid`
 *
 * Rounds are odd numbers that wrap around, so 0 stands for no stamp.
 */
import { OrderedFloats } from './memory-order.ts';

const [onWord, openWord, wantedWord, releasedWord] = [0, 1, 2, 3];
const voidPlace = 2;

export class Rounds {
  static readonly byteLength = 64;
  readonly #i32: Int32Array;
  readonly #voidPlace: OrderedFloats;

  constructor(buffer: SharedArrayBuffer, byteOffset: number) {
    this.#i32 = new Int32Array(buffer, byteOffset, Rounds.byteLength / 4);
    this.#voidPlace = new OrderedFloats(buffer, byteOffset + voidPlace * 8);
  }

  get isOn(): boolean {
    return this.#i32[onWord] === 1;
  }

  // Doors.

  /** Returns the open round. The caller has to wake the main thread. */
  stamp(): number {
    const round = Atomics.load(this.#i32, openWord);
    Atomics.store(this.#i32, wantedWord, 1);
    return round;
  }

  isReleased(round: number): boolean {
    return round !== 0 && ((Atomics.load(this.#i32, releasedWord) - round) | 0) >= 0;
  }

  /** Whether what was executed at a place in the sequence may be lost, so that nobody must learn of it. To be asked after `isReleased`. */
  isVoid(place: number): boolean {
    return place < this.#voidPlace.get(0);
  }

  // The main thread.

  turnOn(): void {
    this.#i32[openWord] = 1;
    this.#i32[releasedWord] = -1;
    Atomics.store(this.#i32, onWord, 1);
  }

  /** Closes the open round and returns it; 0 if nothing has been stamped since the last call. */
  close(): number {
    return Atomics.exchange(this.#i32, wantedWord, 0) === 0 ? 0 : Atomics.add(this.#i32, openWord, 2);
  }

  release(round: number): void {
    Atomics.store(this.#i32, releasedWord, round);
  }

  voidBefore(place: number): void {
    this.#voidPlace.set(0, place);
  }
}
