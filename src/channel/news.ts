/**
 * What shards tell clients that did not ask for it: what has happened to keys, and what scripts and transactions publish.
 * It travels in the reply ring, behind the replies of the commands that it comes from, and leaves when they may (records.ts).
 *
 * News are entries, one behind the other, each from a multiple of four bytes on:
 *
 *   int32   kind | by no client << 5 | for caches only << 6 | made by a script << 7 | event << 8 | database << 16
 *   int32   bytes of the first text          int32   bytes of the second          int32   the doors that it is for (audience.ts)
 *   the texts
 *
 * News wait in memory until their command has ended, and a script can make any amount. Once the process has no room for
 * more, the writer only notes who misses something, and their doors close those clients.
 */
import { newsKeptBytes } from '../base/capacities.ts';
import { copyBytes } from '../base/copy-bytes.ts';
import { integerLength, writeInteger } from '../base/decimal.ts';
import { freeBuffer, freedRequestBytesMin } from '../base/spare-memory.ts';
import { withRoom } from '../base/with-room.ts';

export const NewsKind = {
  /**
   * Something has happened to the key that is the first text (effects/key-events.ts). The second text lists the fields of a hash
   * that it has happened to, as subscribers read them: `<length>:<field>`, separated by commas. It is empty if nobody wants to know.
   */
  keyEvent: 1,
  /** Whole databases have been emptied. */
  databases: 2,
  /** The second text is published to the channel that is the first one. */
  message: 3,
  shardMessage: 4,
  /** The first text is what MONITOR shows of some commands. */
  commands: 5,
  /** The client has read the key that is the first text, and wants to be told when it changes. In the database's place is the door that notes it. */
  read: 6,
  /** A script has called a command, which is the first text as MONITOR shows it. */
  scriptCall: 7,
  /** Messages to the channel that is the first text have been dropped for lack of memory. */
  missed: 8,
  shardMissed: 9,
  /** News of any kind have been dropped for lack of memory. */
  lost: 10,
} as const;

const byNoClient = 1 << 5;
const forCaches = 1 << 6;
const byScript = 1 << 7;
const headBytes = 16;
const colon = 0x3a;
const comma = 0x2c;
const firstBytes = 4096;
/** News up to this size are kept without asking for room. */
const uncheckedBytes = 4 * 2 ** 20;
/** News are held three times on their way: here, in the door, and in clients' output buffers. */
const copyCount = 3;
/** Dropped messages are noted by their channel for so many channels, with names up to this length. */
const [missedChannelsMax, missedNameBytesMax] = [1024, 1024];

interface Arguments {
  readonly argc: number;
  readonly bytes: Uint8Array;
  offset(i: number): number;
  length(i: number): number;
}

export type SuspendedNews = Pick<NewsWriter, 'bytes' | 'someDoors' | 'commonDoors'>;

/** News in the making. */
export class NewsWriter {
  #bytes = new Uint8Array(firstBytes);
  #words = new Int32Array(this.#bytes.buffer);
  length = 0;
  /** Whether `field` may follow: the last entry is an event, and subscribers want to know its fields. */
  takesFields = false;
  /** Whether what happens to keys is the work of a script. */
  isByScript = false;
  /** Whether it is background work behind a command, with which the command's client has nothing to do. */
  isByNoClient = false;
  /** The doors that some entry is for, and those that all are for. */
  someDoors = 0;
  commonDoors = -1;
  /** The offset of the last entry. */
  #last = 0;
  #doors = 0;
  readonly #hasRoom: (bytes: number) => boolean;
  /** Defined while news are dropped: the kinds, doors and channels of the entries that say so. */
  #dropped: Set<string> | undefined;

  /** `hasRoom` tells whether the process can take so many more bytes. */
  constructor(hasRoom: (bytes: number) => boolean = () => true) {
    this.#hasRoom = hasRoom;
  }

  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** Names the doors that the next entries are for. */
  to(doors: number): this {
    this.#doors = doors;
    return this;
  }

  keyEvent(event: number, db: number, key: Uint8Array, offset: number, length: number): void {
    const cause = (this.isByScript ? byScript : 0) | (this.isByNoClient ? byNoClient : 0);
    const at = this.#open(NewsKind.keyEvent | cause | (event << 8) | (db << 16), length, 0);
    if (at >= 0) copyBytes(this.#bytes, at, key, offset, length);
  }

  /** Keeps the event that is the last entry from subscribers. */
  keepForCaches(): void {
    if (this.#dropped === undefined) this.#words[this.#last >> 2]! |= forCaches;
  }

  /** Adds a field to the event that is the last entry. */
  field(name: Uint8Array, offset: number, length: number): void {
    if (this.#dropped !== undefined) return;
    const lengths = (this.#last >> 2) + 1;
    const listed = this.#words[lengths + 1]!;
    let at = this.#last + headBytes + this.#words[lengths]! + listed;
    const added = (listed === 0 ? 0 : 1) + integerLength(length) + 1 + length;
    const end = (at + added + 3) & ~3;
    if (end > this.#bytes.length) this.#grow(end);
    if (listed > 0) this.#bytes[at++] = comma;
    at = writeInteger(this.#bytes, at, length);
    this.#bytes[at] = colon;
    copyBytes(this.#bytes, at + 1, name, offset, length);
    this.#words[lengths + 1] = listed + added;
    this.length = end;
  }

  read(door: number, key: Uint8Array, offset: number, length: number): void {
    const at = this.to(1 << door).#open(NewsKind.read | (door << 16), length, 0);
    if (at >= 0) copyBytes(this.#bytes, at, key, offset, length);
  }

  /** Adds an entry for monitors. */
  text(kind: number, text: string, db = 0): void {
    const bytes = Buffer.from(text, 'latin1');
    const at = this.#open(kind | (db << 16), bytes.length, 0);
    if (at >= 0) copyBytes(this.#bytes, at, bytes, 0, bytes.length);
  }

  databases(): void {
    this.#open(NewsKind.databases, 0, 0);
  }

  /** Adds an entry of this kind whose texts are the arguments of a command from the first on. */
  arguments(kind: number, command: Arguments): void {
    const first = command.length(1);
    const second = command.argc > 2 ? command.length(2) : 0;
    if (!this.#admits(first + second)) return this.#noteMissed(kind, command);
    const at = this.#append(kind, first, second);
    copyBytes(this.#bytes, at, command.bytes, command.offset(1), first);
    if (second > 0) copyBytes(this.#bytes, at + first, command.bytes, command.offset(2), second);
    return undefined;
  }

  /** Adds those entries in `news.bytes[start, end)` that are for a door. */
  select(news: NewsWriter, start: number, end: number, door: number): void {
    const words = news.#words;
    for (let at = start, bytes = 0; at < end; at += bytes) {
      bytes = sizeOf(words[(at >> 2) + 1]! + words[(at >> 2) + 2]!);
      if ((words[(at >> 2) + 3]! & (1 << door)) === 0) continue;
      if (this.length + bytes > this.#bytes.length) this.#grow(this.length + bytes);
      copyBytes(this.#bytes, this.length, news.#bytes, at, bytes);
      this.length += bytes;
    }
  }

  /** Takes all entries out, for the thread that continues their command. */
  suspend(): SuspendedNews {
    const news = { bytes: this.#bytes.slice(0, this.length), someDoors: this.someDoors, commonDoors: this.commonDoors };
    this.clear();
    return news;
  }

  resume({ bytes, someDoors, commonDoors }: SuspendedNews): void {
    if (this.length + bytes.length > this.#bytes.length) this.#grow(this.length + bytes.length);
    this.#bytes.set(bytes, this.length);
    this.length += bytes.length;
    this.someDoors |= someDoors;
    this.commonDoors &= commonDoors;
  }

  clear(): void {
    this.length = this.someDoors = 0;
    this.commonDoors = -1;
    this.takesFields = false;
    this.#dropped = undefined;
    if (this.#bytes.length <= newsKeptBytes) return;
    if (this.#bytes.length >= freedRequestBytesMin) freeBuffer(this.#bytes);
    this.#bytes = new Uint8Array(firstBytes);
    this.#words = new Int32Array(this.#bytes.buffer);
  }

  /** Begins an entry, and returns where the first text goes; -1 if the entry is dropped. */
  #open(head: number, first: number, second: number): number {
    if (this.#admits(first + second)) return this.#append(head, first, second);
    this.#noteDropped(NewsKind.lost, '');
    return -1;
  }

  /** Whether an entry with so many bytes of text is kept. After the first that is not, none is. */
  #admits(textBytes: number): boolean {
    if (this.#dropped !== undefined) return false;
    const end = this.length + sizeOf(textBytes);
    if (end <= this.#bytes.length || end <= uncheckedBytes) return true;
    if (this.#hasRoom(copyCount * Math.max(end, 2 * this.#bytes.length))) return true;
    this.#dropped = new Set();
    return false;
  }

  #noteMissed(kind: number, command: Arguments): void {
    const length = command.length(1);
    if (kind === NewsKind.commands || length > missedNameBytesMax || this.#dropped!.size >= missedChannelsMax) {
      this.#noteDropped(NewsKind.lost, '');
    } else {
      const channel = Buffer.from(command.bytes.subarray(command.offset(1), command.offset(1) + length));
      this.#noteDropped(kind === NewsKind.message ? NewsKind.missed : NewsKind.shardMissed, channel.toString('latin1'));
    }
  }

  /** Adds an entry that tells of dropped news, unless there is one like it. */
  #noteDropped(kind: number, channel: string): void {
    const name = `${kind} ${this.#doors} ${channel}`;
    this.takesFields = false;
    if (this.#dropped!.has(name)) return;
    this.#dropped!.add(name);
    const at = this.#append(kind, channel.length, 0);
    this.#bytes.set(Buffer.from(channel, 'latin1'), at);
  }

  /** Makes room for an entry and writes its head. Returns where the first text goes. */
  #append(head: number, first: number, second: number): number {
    const at = this.length;
    const end = at + sizeOf(first + second);
    if (end > this.#bytes.length) this.#grow(end);
    const words = this.#words;
    words[at >> 2] = head;
    words[(at >> 2) + 1] = first;
    words[(at >> 2) + 2] = second;
    words[(at >> 2) + 3] = this.#doors;
    this.someDoors |= this.#doors;
    this.commonDoors &= this.#doors;
    this.takesFields = false;
    this.#last = at;
    this.length = end;
    return at + headBytes;
  }

  #grow(least: number): void {
    const old = this.#bytes;
    this.#bytes = withRoom(old, least);
    if (old.length >= uncheckedBytes) freeBuffer(old);
    this.#words = new Int32Array(this.#bytes.buffer);
  }
}

/** Reads one entry after the other, in place. */
export class NewsReader {
  /** The position of the client whose commands the news come from; -1 if there is none. */
  connection = -1;
  /** Whether the commands may be lost with a change of primary. They may also stay, so caches and monitors hear of them, and subscribers are closed. */
  isVoid = false;
  kind = 0;
  /** Whether an event is only for clients that cache its key, and not for subscribers. */
  isForCaches = false;
  isByScript = false;
  isByNoClient = false;
  event = 0;
  db = 0;
  /** The first text begins at `offset`, and the second behind it. */
  offset = 0;
  firstLength = 0;
  secondLength = 0;
  #bytes: Uint8Array = new Uint8Array(0);
  #words: Int32Array = new Int32Array(0);
  #next = 0;
  #end = 0;

  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** Begins to read the news in `bytes[offset, offset + length)`. `words` are the same memory. */
  start(words: Int32Array, bytes: Uint8Array, offset: number, length: number): void {
    this.#bytes = bytes;
    this.#words = words;
    this.#next = offset;
    this.#end = offset + length;
  }

  /** Steps to the next entry. Returns false behind the last. */
  next(): boolean {
    const at = this.#next;
    if (at >= this.#end) return false;
    const head = this.#words[at >> 2]!;
    this.kind = head & (byNoClient - 1);
    this.isByNoClient = (head & byNoClient) !== 0;
    this.isForCaches = (head & forCaches) !== 0;
    this.isByScript = (head & byScript) !== 0;
    this.event = (head >> 8) & 0xff;
    this.db = head >>> 16;
    this.firstLength = this.#words[(at >> 2) + 1]!;
    this.secondLength = this.#words[(at >> 2) + 2]!;
    this.offset = at + headBytes;
    this.#next = at + sizeOf(this.firstLength + this.secondLength);
    return true;
  }

  /** Returns the first text, which is valid as long as the bytes that are read. */
  first(): Uint8Array {
    return this.#bytes.subarray(this.offset, this.offset + this.firstLength);
  }
}

/** Returns the bytes of an entry whose texts have so many. */
function sizeOf(textBytes: number): number {
  return headBytes + ((textBytes + 3) & ~3);
}
