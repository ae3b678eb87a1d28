/**
 * Empties a door's reply rings: replies go to their batches, and other messages into one list in the order of their ranks. It calls nobody, so
 * it can be done at any time, also while this thread executes.
 */
import { slabBytes } from '../../base/capacities.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import { freeBuffer, freedRequestBytesMin } from '../../base/spare-memory.ts';
import type { Control } from '../../channel/control.ts';
import { comparePositions, distance, isPlaceOfBatch } from '../../channel/position.ts';
import { ReplyFlag, ReplyKind, replyWord } from '../../channel/records.ts';
import type { Ring } from '../../channel/ring.ts';
import type { DirectCommand } from '../../shard/direct-command.ts';
import type { ReplyMark } from '../clients/reply-mark.ts';
import type { Batch } from './batch.ts';
import type { Batches } from './batches.ts';
import type { PartReplies } from './part-replies.ts';
import { Verdict } from './reply-verdict.ts';

/** What a shard has for a client beside replies. With `batch` or `mark` it stands for a listener's replies. */
export interface ShardMessage {
  /** A ReplyKind. */
  readonly kind: number;
  /** Defined if the entry is the door's own. */
  readonly step: (() => void) | undefined;
  readonly batch: Batch | undefined;
  readonly mark: ReplyMark | undefined;
  /** The client's position, or its index in `batch`. */
  readonly connection: number;
  readonly run: number;
  readonly place: number;
  readonly rank: number;
  readonly ticket: number;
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
  /** Called for each record that a worker has written. It may only take a note. */
  onWorkerRecord: ((shard: number) => void) | undefined;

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

  /** Reads all records. `release` has to follow. Returns the lowest rank of the messages among them. */
  take(): number {
    const { messages } = this;
    const known = messages.length;
    for (let first = 0; first < this.#rings.length; first += 32) {
      for (let bits = this.#control.takeReplies(this.#door, first); bits !== 0; bits &= bits - 1) this.#takeRing(first + 31 - Math.clz32(bits & -bits));
    }
    let lowest = Infinity;
    for (let i = known; i < messages.length; i++) lowest = Math.min(lowest, messages[i]!.rank);
    if (messages.length > Math.max(1, known)) messages.sort(inOrder);
    return lowest;
  }

  /** Gives the shards the room of all records back. Replies that have not been delivered are copied. */
  release(): void {
    while (this.#inRings.length > 0) this.#inRings.pop()!.keep();
    while (this.#read.length > 0) this.#read.pop()!.release();
  }

  /** Adds a step of the door behind all entries up to its rank. */
  addStep(rank: number, step: () => void): void {
    const { messages } = this;
    messages.splice(messages.findLastIndex((message) => message.rank <= rank) + 1, 0, {
      kind: ReplyKind.step, step, batch: undefined, mark: undefined, connection: -1, run: 0, place: 0, rank, ticket: 0,
      shard: 0, effectPosition: 0, round: -1, bytes: this.#slab, words: this.#slabWords, offset: 0, length: 0,
    });
  }

  /** Adds the entry for the replies to a listener's hold, which wait behind its mark. */
  addDirectListener(mark: ReplyMark, { number, place, rank, ticket }: DirectCommand): void {
    const { messages } = this;
    const entry: ShardMessage = {
      kind: ReplyKind.replies, step: undefined, batch: undefined, mark, connection: -1, run: number, place, rank,
      ticket, shard: 0, effectPosition: 0, round: -1, bytes: this.#slab, words: this.#slabWords, offset: 0, length: 0,
    };
    let at = messages.length;
    for (; at > 0 && inOrder(messages[at - 1]!, entry) > 0; at--) messages[at] = messages[at - 1]!;
    messages[at] = entry;
  }

  #takeRing(shard: number): void {
    const ring = this.#rings[shard]!;
    this.#read.push(ring);
    // A worker may have left the shard to this door (shard/runner.ts).
    if (this.#control.sequence.first(shard) === this.#door) this.#batches.attend(shard);
    for (let index = ring.next(); index >= 0; index = ring.next()) {
      ring.advance(index);
      if (ring.i32[index + replyWord.isFromWorker] === 1) this.onWorkerRecord?.(shard);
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
    batch.verdict = Verdict.later;
    batch.round = 0;
    if (flags === ReplyFlag.beforeNews && !part.awaitsNews) {
      batch.hasNews = part.awaitsNews = true;
      batch.awaitedNews++;
    } else if (flags === ReplyFlag.last) {
      if (part.awaitsNews) batch.awaitedNews--;
      batch.addTime(ring.i32[index + replyWord.executedUs]!);
      this.#batches.answered(batch, shard);
      this.#addListeners(batch, shard, ring, index);
    }
  }

  /** `index` is the part's last record. The replies wait for the files and for replicas with their batch, so they need no round here. */
  #addListeners(batch: Batch, shard: number, { i32, f64 }: Ring, index: number): void {
    const { listeners } = batch.replies[shard]!;
    for (let i = 0; i < listeners.length; i += 2) {
      if (batch.positionOf(listeners[i]!) < 0) continue;
      this.messages.push({
        kind: ReplyKind.replies, step: undefined, batch, mark: undefined,
        connection: listeners[i]!, run: listeners[i + 1]!,
        place: batch.place, rank: f64[(index + replyWord.rank) >> 1]!, ticket: i32[index + replyWord.ticket]!,
        shard, effectPosition: 0, round: -1, bytes: this.#slab, words: this.#slabWords, offset: 0, length: 0,
      });
    }
  }

  #takeMessage(shard: number, { i32, u8, f64 }: Ring, index: number): void {
    const kind = i32[index + replyWord.kind]!;
    const from = (index + replyWord.body) * 4;
    const lastBytes = i32[index + replyWord.payloadBytes]!;
    const pieces = this.#pieces[shard]!;
    // Rare: a message comes in pieces.
    if (kind === ReplyKind.piece) return void pieces.push(u8.slice(from, from + lastBytes));
    const length = pieces.reduce((sum, piece) => sum + piece.length, lastBytes);
    const offset = this.#allocate(length);
    let to = offset;
    for (const piece of pieces.splice(0)) {
      this.#slab.set(piece, to);
      to += piece.length;
      if (length >= freedRequestBytesMin) freeBuffer(piece);
    }
    copyBytes(this.#slab, to, u8, from, lastBytes);
    this.messages.push({
      kind, step: undefined, batch: undefined, mark: undefined,
      connection: i32[index + replyWord.connection]!, run: i32[index + replyWord.run]!,
      place: f64[(index + replyWord.place) >> 1]!, rank: f64[(index + replyWord.rank) >> 1]!, ticket: i32[index + replyWord.ticket]!,
      shard, effectPosition: i32[index + replyWord.effectPosition]!, round: 0, bytes: this.#slab, words: this.#slabWords, offset, length,
    });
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

/** Messages of a batch are ordered by its runs, and a run's replies come first. What a shard does between two batches keeps the order in which it has come. */
function inOrder(a: ShardMessage, b: ShardMessage): number {
  return comparePositions(a.rank, a.ticket, b.rank, b.ticket) ||
    (isPlaceOfBatch(a.place) ? distance(a.run, b.run) : 0) ||
    Number(a.kind !== ReplyKind.replies) - Number(b.kind !== ReplyKind.replies);
}
