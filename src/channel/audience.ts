/**
 * Tells every thread who listens to what, and in which doors. So a shard answers PUBLISH at once, and sends a push message only to the doors
 * that have a client for it. Each door writes its own entries, under a sequence lock.
 *
 *   head    int32 words: the lock, sizes, the number of names of each topic, the doors of each interest; then a byte for each interest and door
 *   table   four words an entry: a value, an owner (0: empty), and 64 bits of the name's hash with its topic. It grows and shrinks. A name has an entry for
 *           each door, whose value is the number of its clients, and a name in the list has one more, whose value is its place there
 *   list    patterns and prefixes: topic (0: unused), length, hash, and the text, up to a multiple of four bytes
 *
 * A set of doors is a word with the bit `1 << door`. With more than 32 doors several share a bit, and get messages that they have no use for.
 */
import { audienceListBytesMax, audiencePlacesMax } from '../base/capacities.ts';
import { MurmurHash64A } from '../base/murmur-hash64a.ts';
import { shrinkRing } from '../base/system-memory.ts';
import type { Layout } from './layout.ts';
import { SequenceLock } from './sequence-lock.ts';

/** The kinds of names. The first three are those of subscriptions, and prefixes are those of keys that caching clients are told of. */
export const Topic = { channel: 0, pattern: 1, shardChannel: 2, prefix: 3 } as const;
export type Topic = (typeof Topic)[keyof typeof Topic];

/** What a door may want without naming it. */
export const Interest = {
  keyEvents: 0,
  /** The lines of MONITOR. */
  commands: 1,
  /** It has caching clients. */
  changes: 2,
  /** All that is published, for the cluster bus or a client that is about to subscribe. */
  messages: 3,
} as const;
export type Interest = (typeof Interest)[keyof typeof Interest];

/** Whether a pattern matches a channel. */
export type Matches = (pattern: Uint8Array, offset: number, length: number, channel: Uint8Array) => boolean;

const [entriesWord, growthWord, listBytesWord, unusedBytesWord, namesWord, interestsWord] = [2, 3, 4, 5, 8, 16];
const doorsMax = 256;
const interestsAt = 128;
const tableWord = (interestsAt + 4 * doorsMax) / 4;
const entryWords = 4;
const placesMin = 1 << 6;
/** The owner of the entry that has a name's place in the list. That of a door's entry is its number and 1. */
const listOwner = doorsMax + 1;
const listAt = (tableWord + audiencePlacesMax * entryWords) * 4;
const listHeadBytes = 16;
const releasedBytesMin = 64 * 1024;

export class Audience {
  /** The doors of the clients that were counted last. */
  doors = 0;

  readonly #lock: SequenceLock;
  readonly #words: Int32Array;
  readonly #bytes: Buffer;
  readonly #hash = new MurmurHash64A(0);

  /** Memory is taken as names come. */
  constructor(layout: Layout) {
    this.#words = layout.words((listAt + audienceListBytesMax) / 4);
    this.#bytes = Buffer.from(this.#words.buffer, this.#words.byteOffset, this.#words.byteLength);
    this.#lock = new SequenceLock(this.#words);
  }

  /**
   * Returns how many clients have named a channel, or a prefix of a key, and sets `doors`. With `matches` those count too whose patterns
   * match the channel.
   */
  count(topic: Topic, bytes: Uint8Array, offset: number, length: number, matches?: Matches): number {
    const version = this.#lock.beginRead();
    const count = this.#count(topic, bytes, offset, length, matches);
    return this.#lock.isValid(version) ? count : this.#countLocked(topic, bytes, offset, length, matches);
  }

  /** Returns the number of different names that have clients. */
  nameCount(topic: Topic): number {
    return this.#words[namesWord + topic]!;
  }

  doorsWith(interest: Interest): number {
    return this.#words[interestsWord + interest]!;
  }

  setInterest(interest: Interest, door: number, isWanted: boolean): void {
    const first = interestsAt + interest * doorsMax;
    if (this.#bytes[first + door] === Number(isWanted)) return;
    this.#lock.write(() => {
      this.#bytes[first + door] = Number(isWanted);
      const bit = door & 31;
      let doors = this.doorsWith(interest) & ~(1 << bit);
      for (let each = bit; each < doorsMax; each += 32) doors |= this.#bytes[first + each]! << bit;
      this.#words[interestsWord + interest] = doors;
    });
  }

  /** Whether there is room for these names, which are Latin-1 texts. */
  hasRoom(topic: Topic, names: readonly string[]): boolean {
    const words = this.#words;
    const bytes = isListed(topic) ? names.reduce((sum, name) => sum + sizeOf(name.length), 0) : 0;
    return words[entriesWord]! + names.length * 2 <= audiencePlacesMax * 0.75 && words[listBytesWord]! - words[unusedBytesWord]! + bytes <= audienceListBytesMax;
  }

  /** Sets how many clients of a door have a name. Throws if another door has taken the last room since `hasRoom`. */
  set(topic: Topic, name: string, door: number, clientCount: number): void {
    const text = Buffer.from(name, 'latin1');
    this.#hash.hash(text, 0, text.length);
    const [hi, lo] = [this.#hash.hi ^ topic, this.#hash.lo];
    this.#lock.write(() => {
      const wasKnown = this.#sum(hi, lo) > 0;
      if (!wasKnown && clientCount > 0 && isListed(topic)) this.#list(topic, text, hi, lo);
      if (clientCount > 0) this.#put(hi, lo, door + 1, clientCount);
      else this.#remove(this.#find(hi, lo, door + 1));
      const isKnown = this.#sum(hi, lo) > 0;
      if (wasKnown && !isKnown && isListed(topic)) this.#unlist(hi, lo);
      this.#words[namesWord + topic]! += Number(isKnown) - Number(wasKnown);
      if (this.#words[growthWord]! > 0 && this.#words[entriesWord]! < this.#mask() / 8) this.#resize(-1);
    });
  }

  #countLocked(topic: Topic, bytes: Uint8Array, offset: number, length: number, matches: Matches | undefined): number {
    return this.#lock.locked(() => this.#count(topic, bytes, offset, length, matches));
  }

  #count(topic: Topic, bytes: Uint8Array, offset: number, length: number, matches: Matches | undefined): number {
    this.doors = 0;
    let count = 0;
    if (topic !== Topic.prefix && this.nameCount(topic) > 0) {
      this.#hash.hash(bytes, offset, length);
      count = this.#sum(this.#hash.hi ^ topic, this.#hash.lo);
    }
    const listed = topic === Topic.prefix ? Topic.prefix : Topic.pattern;
    if (this.nameCount(listed) === 0 || (listed === Topic.pattern && matches === undefined)) return count;
    const words = this.#words;
    const channel = matches === undefined ? bytes : bytes.subarray(offset, offset + length);
    for (let at = listAt, end = listAt + Math.min(words[listBytesWord]!, audienceListBytesMax); at < end;) {
      const textLength = words[at / 4 + 1]! & (audienceListBytesMax - 1);
      const text = at + listHeadBytes;
      const fits = words[at / 4] === listed &&
        (matches?.(this.#bytes, text, textLength, channel) ?? (textLength <= length && this.#isAt(text, bytes, offset, textLength)));
      if (fits) count += this.#sum(words[at / 4 + 2]!, words[at / 4 + 3]!);
      at += sizeOf(textLength);
    }
    return count;
  }

  #isAt(at: number, bytes: Uint8Array, offset: number, length: number): boolean {
    for (let i = 0; i < length; i++) if (this.#bytes[at + i] !== bytes[offset + i]) return false;
    return true;
  }

  // The table.

  #mask(): number {
    return (placesMin << this.#words[growthWord]!) - 1;
  }

  /** Returns the number of a name's clients in all doors, and adds those to `doors`. */
  #sum(hi: number, lo: number): number {
    const words = this.#words;
    const mask = this.#mask();
    let sum = 0;
    for (let i = 0; i <= mask; i++) {
      const at = tableWord + ((lo + i) & mask) * entryWords;
      const owner = words[at + 1]!;
      if (owner === 0) break;
      if (owner === listOwner || words[at + 2] !== hi || words[at + 3] !== lo) continue;
      sum += words[at]!;
      this.doors |= 1 << (owner - 1);
    }
    return sum;
  }

  /** Returns the word of an entry, or of the empty place where it would be. */
  #find(hi: number, lo: number, owner: number): number {
    const words = this.#words;
    const mask = this.#mask();
    for (let place = lo & mask; ; place = (place + 1) & mask) {
      const at = tableWord + place * entryWords;
      if (words[at + 1] === 0 || (words[at + 1] === owner && words[at + 2] === hi && words[at + 3] === lo)) return at;
    }
  }

  #put(hi: number, lo: number, owner: number, value: number): void {
    const words = this.#words;
    if (words[entriesWord]! > this.#mask() / 2 && this.#mask() < audiencePlacesMax - 1) this.#resize(1);
    const at = this.#find(hi, lo, owner);
    if (words[at + 1] === 0) {
      if (words[entriesWord] === this.#mask()) throw new Error('there is no room for another channel');
      words[entriesWord]! += 1;
    }
    words.set([value, owner, hi, lo], at);
  }

  /** Doubles or halves the table. */
  #resize(change: 1 | -1): void {
    const words = this.#words;
    const entries = words.slice(tableWord, tableWord + (this.#mask() + 1) * entryWords);
    words.fill(0, tableWord, tableWord + entries.length);
    if (entries.byteLength > releasedBytesMin) shrinkRing(words.subarray(tableWord, tableWord + entries.length), 0);
    words[growthWord]! += change;
    for (let at = 0; at < entries.length; at += entryWords) {
      if (entries[at + 1] !== 0) words.set(entries.subarray(at, at + entryWords), this.#find(entries[at + 2]!, entries[at + 3]!, entries[at + 1]!));
    }
  }

  /** Empties a place, and moves up those behind it that would not be found any more. */
  #remove(from: number): void {
    const words = this.#words;
    const mask = this.#mask();
    if (words[from + 1] === 0) return;
    words[entriesWord]! -= 1;
    let gap = (from - tableWord) / entryWords;
    for (let place = (gap + 1) & mask; ; place = (place + 1) & mask) {
      const at = tableWord + place * entryWords;
      if (words[at + 1] === 0) break;
      if (((place - words[at + 3]!) & mask) < ((place - gap) & mask)) continue;
      words.copyWithin(tableWord + gap * entryWords, at, at + entryWords);
      gap = place;
    }
    words.fill(0, tableWord + gap * entryWords, tableWord + (gap + 1) * entryWords);
  }

  // The list.

  #list(topic: Topic, text: Uint8Array, hi: number, lo: number): void {
    const words = this.#words;
    const bytes = sizeOf(text.length);
    if (words[listBytesWord]! + bytes > audienceListBytesMax) this.#compact();
    if (words[listBytesWord]! + bytes > audienceListBytesMax) throw new Error('there is no room for another pattern');
    const at = listAt + words[listBytesWord]!;
    this.#put(hi, lo, listOwner, at);
    words.set([topic, text.length, hi, lo], at / 4);
    this.#bytes.set(text, at + listHeadBytes);
    words[listBytesWord]! += bytes;
  }

  #unlist(hi: number, lo: number): void {
    const words = this.#words;
    const entry = this.#find(hi, lo, listOwner);
    const at = words[entry]! / 4;
    this.#remove(entry);
    words[at] = 0;
    words[unusedBytesWord]! += sizeOf(words[at + 1]!);
    if (words[unusedBytesWord]! > words[listBytesWord]! / 2) this.#compact();
  }

  #compact(): void {
    const words = this.#words;
    let to = listAt;
    for (let at = listAt, end = listAt + words[listBytesWord]!, bytes = 0; at < end; at += bytes) {
      bytes = sizeOf(words[at / 4 + 1]!);
      if (words[at / 4] === 0) continue;
      words[this.#find(words[at / 4 + 2]!, words[at / 4 + 3]!, listOwner)] = to;
      this.#bytes.copyWithin(to, at, at + bytes);
      to += bytes;
    }
    const freed = this.#bytes.subarray(to, listAt + words[listBytesWord]!);
    if (freed.length > releasedBytesMin) shrinkRing(freed, 0);
    words[listBytesWord] = to - listAt;
    words[unusedBytesWord] = 0;
  }
}

function isListed(topic: Topic): boolean {
  return topic === Topic.pattern || topic === Topic.prefix;
}

/** Returns the bytes that a text takes in the list. */
function sizeOf(length: number): number {
  return listHeadBytes + ((length + 3) & ~3);
}
