/**
 * Finds the pieces of text that many values share, which are what a dictionary is made of. A piece is taken only if so
 * many different values have all of it, so nothing that is in one value, or in a few, gets into a dictionary.
 *
 * Places that begin with the same bytes are chained. From the longest chains on, a piece grows in both directions for
 * as long as most of its places agree. It is a generator, since its caller has a lock and does little at a time.
 */

/** The number of values that have to have a piece. */
export const sharersMin = 6;
/** A chain is of places whose first so many bytes have one hash. A shorter piece saves nothing. */
const seedBytes = 5;
const hashBits = 16;
/** The places that are looked at between two pauses, which takes about 0.1 ms. */
const placesPerPause = 8192;

/** Values, one behind the other. */
export interface Samples {
  readonly bytes: Uint8Array;
  /** Where each begins, and where the last one ends. */
  readonly starts: readonly number[];
}

export interface SharedPieces {
  /** The most useful ones come last, where zstd reaches them with the fewest bits. */
  readonly content: Uint8Array;
  /** How often each byte stands outside of all pieces. */
  readonly literalCounts: Int32Array;
}

interface Piece {
  readonly from: number;
  readonly to: number;
  /** The bytes of the samples that no earlier piece has, for each of its own. */
  readonly worth: number;
}

export function* findSharedPieces(samples: Samples, contentBytesMax: number): Generator<void, SharedPieces> {
  const finder = new PieceFinder(samples);
  const seeds = yield* finder.chain();
  const pieces: Piece[] = [];
  for (const seed of seeds) {
    const piece = finder.grow(seed);
    if (piece !== undefined) pieces.push(piece);
    if (finder.wantsPause()) yield;
  }
  const content = new Uint8Array(contentBytesMax);
  let at = contentBytesMax;
  for (const { from, to } of pieces.toSorted((a, b) => b.worth - a.worth)) {
    if (to - from <= at) content.set(samples.bytes.subarray(from, to), (at -= to - from));
  }
  yield;
  return { content: content.subarray(at), literalCounts: finder.countLiterals() };
}

class PieceFinder {
  readonly #bytes: Uint8Array;
  readonly #starts: readonly number[];
  /** For each place its value, the place before it in its chain or -1, and whether a piece has it. */
  readonly #owners: Uint16Array;
  readonly #earlier: Int32Array;
  readonly #isCovered: Uint8Array;
  readonly #lastPlaces = new Int32Array(2 ** hashBits).fill(-1);
  /** The places of the piece in hand, each in another value. */
  readonly #places: Int32Array;
  #placeCount = 0;
  #work = 0;

  constructor({ bytes, starts }: Samples) {
    const length = starts.at(-1)!;
    this.#bytes = bytes;
    this.#starts = starts;
    this.#owners = new Uint16Array(length);
    this.#earlier = new Int32Array(length);
    this.#isCovered = new Uint8Array(length);
    this.#places = new Int32Array(starts.length);
  }

  wantsPause(): boolean {
    if (this.#work < placesPerPause) return false;
    this.#work = 0;
    return true;
  }

  /** Makes the chains, and returns the hashes of those that are long enough, the longest first. */
  *chain(): Generator<void, Uint32Array> {
    const sharers = new Uint16Array(2 ** hashBits);
    for (let value = 0; value < this.#starts.length - 1; value++) {
      this.#chainValue(value, sharers);
      if (this.wantsPause()) yield;
    }
    const ranked: number[] = [];
    for (let hash = 0; hash < sharers.length; hash++) {
      if (sharers[hash]! >= sharersMin) ranked.push((~sharers[hash]! << hashBits) | hash);
    }
    yield;
    return new Uint32Array(ranked).toSorted().map((rank) => rank % 2 ** hashBits);
  }

  /** Returns the piece around the places of a chain that no piece has yet, if enough values share one. */
  grow(hash: number): Piece | undefined {
    this.#collect(hash);
    let [from, to] = [0, 0];
    while (this.#agreeAt(to)) to++;
    if (to === 0) return undefined;
    while (this.#agreeAt(from - 1)) from--;
    if (to - from < seedBytes) return undefined;
    let newBytes = 0;
    for (let i = 0; i < this.#placeCount; i++) {
      for (let at = this.#places[i]! + from; at < this.#places[i]! + to; at++) {
        newBytes += 1 - this.#isCovered[at]!;
        this.#isCovered[at] = 1;
      }
    }
    return { from: this.#places[0]! + from, to: this.#places[0]! + to, worth: newBytes / (to - from) };
  }

  countLiterals(): Int32Array {
    const counts = new Int32Array(256);
    for (let at = 0; at < this.#isCovered.length; at++) counts[this.#bytes[at]!]! += 1 - this.#isCovered[at]!;
    return counts;
  }

  #chainValue(value: number, sharers: Uint16Array): void {
    const bytes = this.#bytes;
    const [start, end] = [this.#starts[value]!, this.#starts[value + 1]!];
    this.#owners.fill(value, start, end);
    this.#work += end - start;
    for (let at = start; at + seedBytes <= end; at++) {
      const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
      const hash = Math.imul(Math.imul(word, 0x9e3779b1) ^ bytes[at + 4]!, 0x85ebca6b) >>> (32 - hashBits);
      if (this.#lastPlaces[hash]! >= start) continue;
      this.#earlier[at] = this.#lastPlaces[hash]!;
      this.#lastPlaces[hash] = at;
      sharers[hash]!++;
    }
  }

  #collect(hash: number): void {
    this.#placeCount = 0;
    for (let at = this.#lastPlaces[hash]!; at >= 0; at = this.#earlier[at]!) {
      const isNew = this.#isCovered[at] === 0 || this.#isCovered[at + seedBytes - 1] === 0;
      if (isNew) this.#places[this.#placeCount++] = at;
      this.#work++;
    }
  }

  /** Whether most places, and enough of them, have the same byte at a distance. If so, the others are dropped. */
  #agreeAt(distance: number): boolean {
    const count = this.#placeCount;
    if (count < sharersMin) return false;
    this.#work += count;
    let [leader, lead, agreeing] = [-1, 0, 0];
    for (let i = 0; i < count; i++) {
      const byte = this.#byteAt(i, distance);
      if (lead === 0) leader = byte;
      lead += byte === leader ? 1 : -1;
    }
    if (leader < 0 || lead === count) return leader >= 0;
    for (let i = 0; i < count; i++) agreeing += Number(this.#byteAt(i, distance) === leader);
    if (agreeing < sharersMin || 2 * agreeing <= count) return false;
    this.#placeCount = 0;
    for (let i = 0; i < count; i++) {
      if (this.#byteAt(i, distance) === leader) this.#places[this.#placeCount++] = this.#places[i]!;
    }
    return true;
  }

  /** Returns -1 outside of the place's value. */
  #byteAt(index: number, distance: number): number {
    const place = this.#places[index]!;
    return this.#owners[place + distance] === this.#owners[place] ? this.#bytes[place + distance]! : -1;
  }
}
