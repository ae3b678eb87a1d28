/**
 * The mark behind which a client's replies wait for the AOF, for replicas, or for their turn among push messages.
 *
 * A client has one mark at most. It is set before the first reply to a direct command that cannot leave at once, and
 * takes all replies that follow. They lie in chunks of the client's output, which gets the chunks back when the mark is
 * lifted. So an output never contains a byte that must not be sent.
 *
 *   open: takes direct commands -> closed at the end of the turn -> lifted -> reused, once it holds no horizon
 */
import { copyUnshared } from '../../base/copy-bytes.ts';
import { empty } from '../../base/empty.ts';
import { RunEnd } from '../../channel/records.ts';
import type { DirectCommand } from '../../shard/direct-command.ts';
import type { Chunk, ChunkPool } from '../../socket/chunk-pool.ts';
import type { ChunkReceiver } from '../shards/part-replies.ts';
import { Verdict } from '../shards/reply-verdict.ts';

export class ReplyMark<Session = unknown> implements ChunkReceiver {
  /** Undefined once the mark is lifted. */
  session: Session | undefined;
  isOpen = true;
  /** Whether the client is a listener, whose replies leave hold by hold among its messages (deliveries.ts). */
  isRanked = false;
  /** Whether some reply may depend on writes that are not saved or committed, and whether one acknowledges a write. */
  isGated = false;
  hasWritten = false;
  /** The shards whose AOFs the replies wait for, and the position that each has to reach. */
  readonly shards: number[] = [];
  readonly positions: number[] = [];
  /** The shards without whose writes the client's next write must not survive a crash. */
  readonly unsaved: number[] = [];
  /** The places of the first and the last command, and of the last one that has sent messages. */
  firstPlace = Infinity;
  lastPlace = 0.5;
  messagePlace = -Infinity;
  /** The place of the last write in the AOFs that the commands have used. */
  loggedPlace = 0.5;
  /** The place of the first write that counts only as a whole in several AOFs, until these have it. */
  markedPlace = Infinity;
  /** The round with which the replies leave (channel/rounds.ts); 0 if they need none. */
  round = 0;
  /** Whether the replies are known to wait for nothing but their round. */
  isSaved = false;
  verdict: Verdict = Verdict.later;
  /** For the timer of requests: the time of the turn's AOF writes, and whether it has counted the mark as overdue. */
  savedUs = 0;
  isOverdue = false;
  /** The bytes behind the mark. */
  byteCount = 0;

  #pool: ChunkPool | undefined;
  readonly #chunks: Chunk[] = [];
  /** The last chunk, if further bytes may be added to it. */
  #tail: Chunk | undefined;
  /** The bytes of the first chunk that have left. */
  #sentBytes = 0;
  /** For each hold of a listener, the length of the replies from its first up to the next hold's. */
  readonly #rankedBytes: number[] = [];
  #nextRanked = 0;

  begin(session: Session, pool: ChunkPool, isRanked: boolean): void {
    this.session = session;
    this.#pool = pool;
    this.isRanked = isRanked;
    this.isOpen = true;
    this.isGated = this.hasWritten = this.isSaved = this.isOverdue = false;
    this.firstPlace = Infinity;
    this.messagePlace = -Infinity;
    this.loggedPlace = this.round = this.savedUs = this.#nextRanked = 0;
    this.verdict = Verdict.later;
    empty(this.shards);
    empty(this.positions);
    empty(this.unsaved);
    empty(this.#rankedBytes);
  }

  /** Whether the door's list of messages still has entries for it, as after its listener was closed. */
  get hasEntries(): boolean {
    return this.#nextRanked < this.#rankedBytes.length;
  }

  /** Notes a hold whose replies follow. `firstShard` is that of its first command. */
  addHold(command: DirectCommand, firstShard: number): void {
    const { place, logged, isMarked } = command;
    const { unsaved } = this;
    this.firstPlace = Math.min(this.firstPlace, place);
    this.lastPlace = place;
    if (command.hasMessages && !this.isRanked) this.messagePlace = place;
    if (command.isLogged) this.loggedPlace = Math.max(this.loggedPlace, command.loggedPlace);
    if (isMarked) this.markedPlace = Math.min(this.markedPlace, place);
    if (this.isRanked) this.#rankedBytes.push(0);
    if ((command.end & RunEnd.wrote) === 0) return;
    this.hasWritten = true;
    // Recovery drops all that follows an incomplete batch, so one log with a part of it is enough for the next write.
    if (isMarked && logged.includes(firstShard)) {
      empty(unsaved);
      unsaved.push(firstShard);
    } else {
      for (let i = 0; i < logged.length; i++) if (!unsaved.includes(logged[i]!)) unsaved.push(logged[i]!);
    }
  }

  /** Has the replies wait until a shard's AOF has its log up to a position. */
  awaitLog(shard: number, position: number): void {
    const { shards, positions } = this;
    for (let i = 0; i < shards.length; i++) if (shards[i] === shard) return void (positions[i] = position);
    shards.push(shard);
    positions.push(position);
  }

  append(source: Uint8Array, offset: number, length: number): void {
    let tail = this.#tail;
    if (tail === undefined || tail.used + length > tail.bytes.length) {
      tail = this.#tail = this.#pool!.take(length);
      tail.used = 0;
      this.#chunks.push(tail);
    }
    copyUnshared(tail.bytes, tail.used, source, offset, length);
    tail.used += length;
    this.#count(length);
  }

  /** Other clients may have the same chunk, so nothing is added to it. */
  appendChunk(chunk: Chunk): void {
    this.#chunks.push(chunk);
    this.#tail = undefined;
    this.#count(chunk.used);
  }

  /** Passes the replies on, or those of a listener's next hold. Returns whether none are left. */
  release(output: ChunkReceiver): boolean {
    if (this.isRanked && ++this.#nextRanked < this.#rankedBytes.length) {
      this.#copyOut(output, this.#rankedBytes[this.#nextRanked - 1]!);
      return false;
    }
    const chunks = this.#chunks;
    if (this.#sentBytes > 0) this.#copyOut(output, chunks[0]!.used - this.#sentBytes);
    for (let i = 0; i < chunks.length; i++) output.appendChunk(chunks[i]!);
    this.drop();
    return true;
  }

  /** Forgets the client and its replies. */
  drop(): void {
    empty(this.#chunks);
    this.session = this.#tail = undefined;
    this.byteCount = this.#sentBytes = 0;
  }

  #count(length: number): void {
    this.byteCount += length;
    if (this.isRanked) this.#rankedBytes[this.#rankedBytes.length - 1]! += length;
  }

  #copyOut(output: ChunkReceiver, byteCount: number): void {
    this.byteCount -= byteCount;
    for (let left = byteCount; left > 0;) {
      const chunk = this.#chunks[0]!;
      const length = Math.min(left, chunk.used - this.#sentBytes);
      output.append(chunk.bytes, this.#sentBytes, length);
      left -= length;
      this.#sentBytes += length;
      if (this.#sentBytes < chunk.used) return;
      this.#sentBytes = 0;
      if (chunk === this.#tail) this.#tail = undefined;
      this.#pool!.giveBack(this.#chunks.shift()!);
    }
  }
}
