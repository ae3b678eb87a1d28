/**
 * Shared words that tell a thread what it may expect in other memory have to be read and written in program order. For integers `Atomics`
 * does that. It has nothing for floats, and its 64-bit integers allocate. A plain access will not do: arm64 may move it past other reads and
 * writes, and x64 may move a write past a later read. So such floats lie in `OrderedFloats`,
 * which orders each access as `Atomics` would.
 *
 * V8 does not inline `Atomics`: each call takes over a hundred instructions. So a flag that says nothing about other memory is read plainly
 * under a shard's lock, which has ordered the read already.
 *
 * Plain floats are for figures, and for what a lock or an atomic word hands over. test/unit/channel/memory-order.test.ts lists them.
 */

/** Each thread has its own, so that fences share no cache line. */
const ownLine = new Int32Array(new SharedArrayBuffer(128));
const ownWord = 16;

/** Keeps all reads and writes before it ahead of all behind it: none of the former passes the store, and none of the latter the load. */
export function fence(): void {
  Atomics.store(ownLine, ownWord, 0);
  Atomics.load(ownLine, ownWord);
}

const keepsReadsInOrder = process.arch === 'x64';

/** Keeps the reads and atomic operations before it ahead of all that follows. x64 does that by itself. */
export function readFence(): void {
  if (!keepsReadsInOrder) fence();
}

/** Comes before a read that stands for an atomic load. On x64 such a load is a plain one that V8 does not move. */
function beginRead(): void {
  if (keepsReadsInOrder) Atomics.load(ownLine, ownWord);
  else fence();
}

/**
 * Reads a word behind an atomic operation of this thread, and is ordered after it. On x64 every atomic write is a
 * full barrier, and reads stay in order. V8 moves no read across a call of `Atomics`.
 */
export function readAfterAtomic(words: Int32Array, word: number): number {
  return keepsReadsInOrder ? words[word]! : Atomics.load(words, word);
}

/**
 * Spins while a word has a value, and returns the spins that are left of `spins` > 0. The reads are plain: a stale one
 * only prolongs the spin, and the caller decides by an atomic read afterwards.
 */
export function spinWhile(words: Int32Array, word: number, value: number, spins: number): number {
  let spinsLeft = spins;
  do Atomics.pause();
  while (--spinsLeft > 0 && words[word] === value);
  return spinsLeft;
}

/** Floats that are `stride` places apart. They are aligned, so each is read and written whole. */
export class OrderedFloats {
  readonly #f64: Float64Array;
  readonly #stride: number = 0;

  constructor(floats: Float64Array, stride = 1) {
    this.#stride = stride;
    this.#f64 = floats;
  }

  get(index: number): number {
    beginRead();
    const value = this.#f64[index * this.#stride]!;
    readFence();
    return value;
  }

  /** Returns a float that only this thread writes, or only the holder of a lock that it has. That needs no fence. */
  getOwn(index: number): number {
    return this.#f64[index * this.#stride]!;
  }

  set(index: number, value: number): void {
    // On x64 a write passes no earlier read or write.
    readFence();
    this.#f64[index * this.#stride] = value;
    fence();
  }
}

/** A float for each thread or shard, which is Infinity most of the time. Those that were never set cost no reader. */
export class LowWaterMarks extends OrderedFloats {
  readonly #f64: Float64Array;
  /** Holds the number of floats up to the last one that has ever been below Infinity. */
  readonly #used: Int32Array;

  constructor(floats: Float64Array, used: Int32Array) {
    super(floats);
    this.#f64 = floats;
    this.#used = used;
  }

  /** Prepares new memory. */
  format(): void {
    this.#f64.fill(Infinity);
  }

  override set(index: number, value: number): void {
    const used = this.#used;
    const neededCount = value === Infinity ? 0 : index + 1;
    for (let count = readAfterAtomic(used, 0); count < neededCount; count = Atomics.load(used, 0)) {
      Atomics.compareExchange(used, 0, count, neededCount);
    }
    super.set(index, value);
  }

  /** Returns the lowest. They are read in no order among themselves. */
  lowest(): number {
    beginRead();
    const lowest = this.#lowest();
    readFence();
    return lowest;
  }

  /** The same for a caller that only needs to come after its own last atomic operation, as in `readAfterAtomic`. */
  lowestAfterAtomic(): number {
    readFence();
    return this.#lowest();
  }

  #lowest(): number {
    const f64 = this.#f64;
    let lowest = Infinity;
    for (let at = readAfterAtomic(this.#used, 0) - 1; at >= 0; at--) if (f64[at]! < lowest) lowest = f64[at]!;
    return lowest;
  }
}
