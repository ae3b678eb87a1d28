/**
 * The numbers of `math.random`: those of the C library's lrand48, so that a seed gives the numbers it gives in Redis. As there, all scripts
 * draw from one sequence, whose state is in memory that the threads share. A script that has set a seed draws alone until it ends, since it
 * relies on getting the numbers of that seed; the sequence goes on from there.
 */
import { look } from '../countdown.ts';

const multiplier = 0x5deece66dn;
const increment = 0xbn;
const stateBits = 48;
const seedEnd = 0x330en;
/** The state of a program that sets no seed. Shared memory holds the exclusive or with it, so that it can begin as zero. */
const firstState = 0x1234abcd330en;
const greatest = 2 ** 31 - 1;

export class RandomNumbers {
  readonly #shared: BigInt64Array;
  /** The state while the running script draws alone. */
  #own: bigint | undefined;
  readonly #record: (draw: () => number) => number;

  /** Each draw goes through `record`, which may return an earlier result instead. */
  constructor(shared: BigInt64Array = new BigInt64Array(1), record = (draw: () => number): number => draw()) {
    this.#shared = shared;
    this.#record = record;
  }

  /** Returns a number from 0 up to, but not including, 1. */
  next(): number {
    return this.#record(this.#draw);
  }

  readonly #draw = (): number => {
    const state = this.#own === undefined ? this.#advanceShared() : (this.#own = stateAfter(this.#own));
    return (Number(state >> 17n) % greatest) / greatest;
  };

  seed(seed: number): void {
    if (this.#own === undefined) look();
    this.#own = (BigInt.asUintN(32, BigInt(seed)) << 16n) | seedEnd;
  }

  endScript(): void {
    if (this.#own === undefined) return;
    Atomics.store(this.#shared, 0, this.#own ^ firstState);
    this.#own = undefined;
  }

  #advanceShared(): bigint {
    for (;;) {
      const stored = Atomics.load(this.#shared, 0);
      const state = stateAfter(stored ^ firstState);
      if (Atomics.compareExchange(this.#shared, 0, stored, state ^ firstState) === stored) return state;
    }
  }
}

function stateAfter(state: bigint): bigint {
  return BigInt.asUintN(stateBits, state * multiplier + increment);
}
