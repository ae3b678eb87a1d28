/**
 * Tells shards how many clients are subscribed to what: a script or a transaction that publishes is told at once how many get
 * the message, which the door hands on later. The door writes, any thread reads.
 *
 *   int32 words: [0] and [1] a sequence lock   [2] channels   [3] bytes of patterns
 *   then the table, three words a place: subscribers (0: empty), and 64 bits of the channel's hash
 *   then patterns: subscribers (0: none any more), length, and the text, up to a multiple of four bytes
 */
import { MurmurHash64A } from '../base/murmur-hash64a.ts';
import { SequenceLock } from './sequence-lock.ts';

const channelsWord = 2;
const patternBytesWord = 3;
const firstPlaceWord = 4;
const placeWords = 3;
const places = 1 << 22;
const patternsAt = (firstPlaceWord + places * placeWords) * 4;
const patternBytesMax = 16 * 1024 * 1024;
/** The most channels in the table. With more of them a search would take long. */
const channelsMax = (places / 4) * 3;

/** Whether a pattern matches a channel. */
export type Matches = (pattern: Uint8Array, offset: number, length: number, channel: Uint8Array) => boolean;

export class Audience {
  /** The address space that is reserved. Memory is taken as channels come. */
  static readonly byteLength: number = patternsAt + patternBytesMax;

  readonly #lock: SequenceLock;
  readonly #words: Int32Array;
  readonly #bytes: Buffer;
  /** The place of each pattern that has subscribers, and how many bytes those take that have none any more. */
  readonly #patterns = new Map<string, number>();
  #unusedBytes = 0;
  /** The hashes of channels and of sharded channels, which are others even if they have the same name. */
  readonly #hashes = [new MurmurHash64A(0), new MurmurHash64A(1)] as const;

  constructor(buffer: SharedArrayBuffer, byteOffset: number) {
    this.#lock = new SequenceLock(buffer, byteOffset);
    this.#words = new Int32Array(buffer, byteOffset, Audience.byteLength / 4);
    this.#bytes = Buffer.from(buffer, byteOffset, Audience.byteLength);
  }

  /** Returns how many clients get a message now. */
  count(channel: Uint8Array, isSharded: boolean, matches: Matches): number {
    const version = this.#lock.beginRead();
    const count = this.#count(channel, isSharded, matches);
    if (this.#lock.isValid(version)) return count;
    this.#lock.lock();
    try {
      return this.#count(channel, isSharded, matches);
    } finally {
      this.#lock.unlock();
    }
  }

  // The door.

  /** Whether there is room for channels of a new name. */
  get hasRoom(): boolean {
    return this.#words[channelsWord]! < channelsMax;
  }

  /** Sets how many subscribers a channel has now. */
  setChannel(channel: Uint8Array, isSharded: boolean, subscriberCount: number): void {
    const words = this.#words;
    this.#lock.beginWrite();
    const at = this.#placeOf(channel, isSharded);
    if (subscriberCount === 0) this.#remove(at);
    else {
      if (words[at] === 0) words[channelsWord]! += 1;
      const { hi, lo } = this.#hashes[isSharded ? 1 : 0];
      words[at] = subscriberCount;
      words[at + 1] = hi;
      words[at + 2] = lo;
    }
    this.#lock.endWrite();
  }

  /** Sets how many subscribers a pattern, a Latin-1 text, has now. Returns false if there is no room for it. */
  setPattern(pattern: string, subscriberCount: number): boolean {
    const words = this.#words;
    if (!this.#patterns.has(pattern) && !this.#hasPatternRoom(pattern)) return false;
    this.#lock.beginWrite();
    const at = this.#patterns.get(pattern) ?? this.#addPattern(pattern);
    words[at / 4] = subscriberCount;
    if (subscriberCount === 0) {
      this.#patterns.delete(pattern);
      this.#unusedBytes += sizeOf(pattern.length);
    }
    this.#lock.endWrite();
    return true;
  }

  /** Whether there is room for a pattern. Patterns are moved together if that helps. */
  #hasPatternRoom(pattern: string): boolean {
    const words = this.#words;
    const bytes = sizeOf(pattern.length);
    if (words[patternBytesWord]! + bytes <= patternBytesMax && this.#unusedBytes <= Math.max(words[patternBytesWord]! / 2, 4096)) return true;
    this.#lock.beginWrite();
    const counts = [...this.#patterns].map(([text, at]) => [text, words[at / 4]!] as const);
    words[patternBytesWord] = this.#unusedBytes = 0;
    for (const [text, count] of counts) words[this.#addPattern(text) / 4] = count;
    this.#lock.endWrite();
    return words[patternBytesWord]! + bytes <= patternBytesMax;
  }

  #addPattern(pattern: string): number {
    const at = patternsAt + this.#words[patternBytesWord]!;
    this.#words[at / 4 + 1] = pattern.length;
    this.#bytes.write(pattern, at + 8, 'latin1');
    this.#words[patternBytesWord]! += sizeOf(pattern.length);
    this.#patterns.set(pattern, at);
    return at;
  }

  #count(channel: Uint8Array, isSharded: boolean, matches: Matches): number {
    return this.#countChannel(channel, isSharded) + (isSharded ? 0 : this.#countPatterns(channel, matches));
  }

  #countChannel(channel: Uint8Array, isSharded: boolean): number {
    return this.#words[channelsWord] === 0 ? 0 : this.#words[this.#placeOf(channel, isSharded)]!;
  }

  #countPatterns(channel: Uint8Array, matches: Matches): number {
    const words = this.#words;
    let count = 0;
    for (let at = patternsAt, end = patternsAt + Math.min(words[patternBytesWord]!, patternBytesMax); at < end;) {
      const length = words[at / 4 + 1]! & (patternBytesMax - 1);
      if (words[at / 4] !== 0 && matches(this.#bytes, at + 8, length, channel)) count += words[at / 4]!;
      at += sizeOf(length);
    }
    return count;
  }

  /** Returns the word of the channel's place, or of the empty one where it would be. Its hash stays in `#hashes`. */
  #placeOf(channel: Uint8Array, isSharded: boolean): number {
    const words = this.#words;
    const hash = this.#hashes[isSharded ? 1 : 0];
    hash.hash(channel, 0, channel.length);
    for (let place = hash.lo & (places - 1); ; place = (place + 1) & (places - 1)) {
      const at = firstPlaceWord + place * placeWords;
      if (words[at] === 0 || (words[at + 1] === hash.hi && words[at + 2] === hash.lo)) return at;
    }
  }

  /** Empties a place, and moves up those behind it that would not be found any more. */
  #remove(from: number): void {
    const words = this.#words;
    if (words[from] === 0) return;
    words[channelsWord]! -= 1;
    let gap = (from - firstPlaceWord) / placeWords;
    for (let place = (gap + 1) & (places - 1); ; place = (place + 1) & (places - 1)) {
      const at = firstPlaceWord + place * placeWords;
      if (words[at] === 0) break;
      const home = words[at + 2]! & (places - 1);
      if (((place - home) & (places - 1)) < ((place - gap) & (places - 1))) continue;
      words.copyWithin(firstPlaceWord + gap * placeWords, at, at + placeWords);
      gap = place;
    }
    words.fill(0, firstPlaceWord + gap * placeWords, firstPlaceWord + (gap + 1) * placeWords);
  }
}

/** Returns the bytes that a pattern takes with its head. */
function sizeOf(length: number): number {
  return 8 + ((length + 3) & ~3);
}
