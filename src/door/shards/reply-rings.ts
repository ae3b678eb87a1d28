/**
 * Empties a door's reply rings: replies go to their batches, and other messages into one list in the order of the sequence. It calls nobody, so
 * it can be done at any time, also while this thread executes.
 */
import { copyBytes } from '../../base/copy-bytes.ts';
import type { Control } from '../../channel/control.ts';
import { ReplyFlag, ReplyKind, replyWord } from '../../channel/records.ts';
import type { Ring } from '../../channel/ring.ts';
import type { Batches } from './batches.ts';
import type { PartReplies } from './part-replies.ts';

/** Small messages are copied into pieces of memory of this size. */
const slabBytes = 64 * 1024;

/** What a shard has for a client beside the replies to a batch. */
export interface ShardMessage {
  /** A ReplyKind. */
  readonly kind: number;
  readonly connection: number;
  readonly run: number;
  readonly place: number;
  /** The shard, and the position in its effect log that the message has to wait for. */
  readonly shard: number;
  readonly effectPosition: number;
  /** The round with which it leaves (channel/rounds.ts); 0 if it has none yet. */
  round: number;
  /** The payload is `bytes[offset, offset + length)`. `words` is the same memory. */
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  readonly offset: number;
  readonly length: number;
}

export class ReplyRings {
  readonly messages: ShardMessage[] = [];

  readonly #door: number = 0;
  readonly #control: Control;
  readonly #rings: readonly Ring[];
  readonly #batches: Batches;
  /** The rings with records that have been read and not released, and the parts that point into those. */
  readonly #read: Ring[] = [];
  readonly #inRings: PartReplies[] = [];
  /** By shard, the pieces that have come of a long message. */
  readonly #pieces: readonly Uint8Array[][];
  #slab = new Uint8Array(0);
  #slabWords = new Int32Array(0);
  #slabUsed = 0;
  /** The lowest place of the messages that the last look has found, and of the replies that have to fit in with messages. */
  #foundPlace = Infinity;

  constructor(door: number, control: Control, rings: readonly Ring[], batches: Batches) {
    this.#door = door;
    this.#control = control;
    this.#rings = rings;
    this.#batches = batches;
    this.#pieces = rings.map(() => []);
  }

  get hasMore(): boolean {
    return this.#control.hasReplies(this.#door);
  }

  /**
   * Reads all records. `release` has to follow. Returns the place from which on messages have to wait for the next call.
   *
   * The rings cannot be read in one instant, so a message may be seen while an earlier one of another shard is not. That one is there at the
   * next look, and so a message counts only when all rings have been read once more. The same holds for a reply that must not overtake one.
   */
  take(): number {
    this.#takeRound();
    if (this.#foundPlace === Infinity) return Infinity;
    this.#takeRound();
    if (this.#rings.length > 1 && this.messages.length > 1) this.messages.sort(inSequence);
    return this.#foundPlace;
  }

  /** Gives the shards the room of all records back. Replies that have not been delivered are copied. */
  release(): void {
    while (this.#inRings.length > 0) this.#inRings.pop()!.keep();
    while (this.#read.length > 0) this.#read.pop()!.release();
  }

  #takeRound(): void {
    this.#foundPlace = Infinity;
    for (let first = 0; first < this.#rings.length; first += 32) {
      for (let bits = this.#control.takeReplies(this.#door, first); bits !== 0; bits &= bits - 1) this.#takeRing(first + 31 - Math.clz32(bits & -bits));
    }
  }

  #takeRing(shard: number): void {
    const ring = this.#rings[shard]!;
    this.#read.push(ring);
    for (let index = ring.next(); index >= 0; index = ring.next()) {
      ring.advance(index);
      if (ring.i32[index + replyWord.kind] === ReplyKind.replies) this.#takeReplies(shard, ring, index);
      else this.#takeMessage(shard, ring, index);
    }
  }

  #takeReplies(shard: number, ring: Ring, index: number): void {
    const batch = this.#batches.at(ring.i32[index + replyWord.batch]!);
    const part = batch.replies[shard]!;
    const flags = ring.i32[index + replyWord.flags]!;
    part.take(ring, index);
    this.#inRings.push(part);
    batch.isDirty = true;
    batch.round = 0;
    if (flags === ReplyFlag.beforeNews) {
      batch.hasNews = part.awaitsNews = true;
      batch.awaitedNews++;
    } else if (flags === ReplyFlag.last) {
      if (part.awaitsNews) batch.awaitedNews--;
      this.#batches.answered(batch, shard);
    }
    if (batch.hasNews) this.#foundPlace = Math.min(this.#foundPlace, batch.place);
  }

  #takeMessage(shard: number, { i32, u8, f64 }: Ring, index: number): void {
    const kind = i32[index + replyWord.kind]!;
    const from = (index + replyWord.body) * 4;
    const lastBytes = i32[index + replyWord.payloadBytes]!;
    const pieces = this.#pieces[shard]!;
    if (kind === ReplyKind.piece) return void pieces.push(u8.slice(from, from + lastBytes));
    const length = pieces.reduce((sum, piece) => sum + piece.length, lastBytes);
    const offset = this.#allocate(length);
    let to = offset;
    for (const piece of pieces.splice(0)) {
      this.#slab.set(piece, to);
      to += piece.length;
    }
    copyBytes(this.#slab, to, u8, from, lastBytes);
    this.messages.push({
      kind, connection: i32[index + replyWord.connection]!, run: i32[index + replyWord.run]!, place: f64[(index + replyWord.place) >> 1]!,
      shard, effectPosition: i32[index + replyWord.effectPosition]!, round: 0, bytes: this.#slab, words: this.#slabWords, offset, length,
    });
    this.#foundPlace = Math.min(this.#foundPlace, this.messages.at(-1)!.place);
    // A large message has its memory to itself.
    if (this.#slab.length > slabBytes) this.#begin(0);
    return undefined;
  }

  /** Returns the offset of room in the slab, which may be a new one. */
  #allocate(length: number): number {
    const bytes = Math.ceil(length / 4) * 4;
    if (this.#slabUsed + bytes > this.#slab.length) this.#begin(Math.max(slabBytes, bytes));
    this.#slabUsed += bytes;
    return this.#slabUsed - bytes;
  }

  #begin(bytes: number): void {
    this.#slab = new Uint8Array(bytes);
    this.#slabWords = new Int32Array(this.#slab.buffer);
    this.#slabUsed = 0;
  }
}

/** Orders messages by their places, and those of a batch by its runs. What a shard does between two batches keeps the order in which it has come. */
function inSequence(a: ShardMessage, b: ShardMessage): number {
  return a.place - b.place || (Number.isInteger(a.place) ? (a.run - b.run) | 0 : 0);
}
