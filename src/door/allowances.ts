/**
 * The allowances of addresses and users for commands, which all doors share. A door takes several uses at a time, so that it seldom needs the lock.
 *
 *   int32 [0] the lock   float64 [1] the time from which the others count   then places of 16 bytes: 64 bits of a name's hash, and its allowance
 */
import { MurmurHash64A } from '../base/murmur-hash64a.ts';
import { locked } from '../channel/shared-lock.ts';
import { Allowance, periodMs } from './allowance.ts';

const placeWords = 4;
/** A name is looked for in so many places. If others use all of them, it shares the allowance of the last. */
const probeCount = 16;
/** The most uses that a door takes at a time: those of a millisecond, up to this number. */
export const takenMax = 64;

export class Allowances {
  readonly #words: Int32Array;
  readonly #floats: Float64Array;
  readonly #hash = new MurmurHash64A(0);
  readonly #allowance = new Allowance();

  constructor(words: Int32Array) {
    this.#words = words;
    this.#floats = new Float64Array(words.buffer, words.byteOffset, words.length / 2);
  }

  /** Takes uses from the allowance of a name, and returns their number; 0 if the next one comes too early. */
  take(name: Uint8Array, perSecond: number, nowMs: number): number {
    const allowance = this.#allowance;
    this.#hash.hash(name, 0, name.length);
    return locked(this.#words, 0, () => {
      // Times are kept small, since uses take fractions of a microsecond.
      const sinceMs = nowMs - (this.#floats[1] ||= nowMs - 2 * periodMs);
      const at = this.#placeOf(sinceMs) / 2 + 1;
      let count = 0;
      allowance.untilMs = this.#floats[at]!;
      for (; count < Math.min(takenMax, perSecond / periodMs) && allowance.waitMs(perSecond, sinceMs) === 0; count++) allowance.use(perSecond, sinceMs);
      this.#floats[at] = allowance.untilMs;
      return count;
    });
  }

  /** Returns the word of the place that has the hash. It takes one whose allowance is full if there is none. */
  #placeOf(nowMs: number): number {
    const words = this.#words;
    const { hi, lo } = this.#hash;
    const first = (1 + (lo >>> 0) % (words.length / placeWords - probeCount)) * placeWords;
    const last = first + (probeCount - 1) * placeWords;
    for (let at = first; at <= last; at += placeWords) if (words[at] === hi && words[at + 1] === lo) return at;
    for (let at = first; at <= last; at += placeWords) {
      if (this.#floats[at / 2 + 1]! > nowMs - periodMs) continue;
      words.set([hi, lo], at);
      return at;
    }
    return last;
  }
}
