/**
 * Commands that take one place in the sequence: a part for each of their shards, and the list by which the door puts the replies back in each
 * client's order. A client has commands in one batch at a time, all in a row.
 *
 *   open -> queued -> answered, part by part -> delivered, client by client -> used again
 */
import { assert, assertsAll } from '../../base/assert.ts';
import { keptLocalBytes } from '../../base/capacities.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import { empty } from '../../base/empty.ts';
import { withRoom } from '../../base/with-room.ts';
import { type BigRequest, RunEnd, Trait } from '../../channel/records.ts';
import type { PartBuilder } from './part-builder.ts';
import type { PartReplies, Receiver } from './part-replies.ts';
import { Verdict } from './reply-verdict.ts';

/** The values of `onlyShard` that are no shard. */
export const [anyShard, noShard] = [-1, -2];

/** How far a client's replies are. */
export const Progress = {
  done: 0,
  /** The next reply has not come. */
  waiting: 1,
  /** A piece of a reply has been delivered. */
  midway: 2,
  /** The client's last command has blocked it. `deliverTimeout` tells for how long. */
  blocked: 3,
  /** The next reply cannot be given, or not to its end. */
  cut: 4,
} as const;
export type Progress = (typeof Progress)[keyof typeof Progress];

/**
 * A segment is the replies of one run: its shard, and its index in that part. Or it is replies of the door: `local`,
 * their offset and their length.
 */
const segmentWords = 3;
const local = -1;
/** A client's words: its position, or -1 once it is done; its next segment; the end of its segments; and the shard that ranks its replies, or -1. */
const clientWords = 4;

export class Batch {
  /** By which reply records name the batch. */
  readonly number: number = 0;
  place = 0;
  /** Whether the batch is one client's. Only such a batch takes commands that are not known to be short. */
  isPrivate = false;
  /** The only shard for which the batch takes further commands, or `anyShard` or `noShard`. */
  onlyShard = anyShard;
  /** The shard whose part has all runs; -1 if the batch has no command over several shards. */
  coordinator = -1;
  /** The number of commands and of runs, and the bytes of all runs. */
  commands = 0;
  runs = 0;
  size = 0;
  /** The Trait bits of all parts. */
  traits = 0;
  /** Whether some client has commands on several shards, and whether some has writes on several. */
  #isCrossed = false;
  #hasCrossedWrites = false;
  /** The position of the client who may add commands; -1 once the batch is queued. */
  current = -1;
  /** The position of the client for whom the door has sent the batch unasked; else -1. */
  unaskedFor = -1;
  /** The memory of a large command. */
  lent: BigRequest | undefined;

  /** The shards that have a part; and by shard, that part while the batch is open, and its replies. */
  readonly shards: number[] = [];
  readonly builders: (PartBuilder | undefined)[];
  readonly replies: (PartReplies | undefined)[];
  /** The number of parts that are not answered, of those among them that the AOF names, and of those whose messages are coming. */
  unanswered = 0;
  unansweredMarked = 0;
  awaitedNews = 0;
  hasNews = false;
  /** Whether something has come since the last delivery, and whether some of it has had to wait. */
  isDirty = false;
  hasWaited = false;
  /** Whether all that the batch has written is known to be saved. */
  isSaved = false;
  /** The number of parts that the files had when some clients last got their replies ahead of the others. */
  keptCount = -1;
  /** The round with which the replies so far leave (channel/rounds.ts); 0 if the newest have none yet. */
  round = 0;
  /** Whether the replies so far may leave; `later` until the newest are judged. */
  verdict: Verdict = Verdict.later;
  /** The microseconds that the answered parts took to execute, and to write to the AOF. */
  executedUs = 0;
  savedUs = 0;

  clientCount = 0;
  clientsLeft = 0;
  #clients: Int32Array = new Int32Array(clientWords * 4);
  /** The bytes that each client has been given of its next segment. */
  readonly #delivered: number[] = [];
  #segments: Int32Array = new Int32Array(segmentWords * 4);
  #segmentEnd = 0;
  #local = new Uint8Array(0);
  #localBytes = 0;
  /** The shards of the current client's last run, and of its last write. */
  #lastShard = -1;
  #writtenShard = -1;

  constructor(number: number, shardCount: number) {
    this.number = number;
    this.builders = Array.from({ length: shardCount }, () => undefined);
    this.replies = Array.from({ length: shardCount }, () => undefined);
  }

  get isMultiShard(): boolean {
    return this.coordinator >= 0;
  }

  /** Whether messages have to wait until all of the batch is executed, to come in the order of its commands. */
  get isCrossed(): boolean {
    return this.#isCrossed;
  }

  /** Whether the batch counts only as a whole in the AOF. It holds the horizon back until it is in all its logs, since recovery would drop all that follows. */
  get writesAcross(): boolean {
    return this.#hasCrossedWrites || (this.isMultiShard && (this.traits & Trait.writes) !== 0);
  }

  // While the batch is open.

  /** Makes a client the one who adds commands. Returns its index in the batch. */
  join(position: number): number {
    const at = this.clientCount * clientWords;
    if (at + clientWords > this.#clients.length) this.#clients = withRoom(this.#clients, at + clientWords);
    this.#clients[at] = this.current = position;
    this.#clients[at + 1] = this.#clients[at + 2] = this.#segmentEnd;
    this.#clients[at + 3] = -1;
    this.#delivered[this.clientCount] = 0;
    this.#lastShard = this.#writtenShard = -1;
    this.clientsLeft++;
    return this.clientCount++;
  }

  /** Has the current client's replies take their turn among messages, at its first run. */
  addListener(shard: number, run: number): void {
    this.replies[shard]!.listeners.push(this.clientCount - 1, run);
    this.#clients[this.clientCount * clientWords - 1] = shard;
    this.hasNews = true;
  }

  /** Whether a queued command over several shards, of which this is the first, may join. */
  mayBeCoordinatedBy(shard: number): boolean {
    if (this.isMultiShard) return shard === this.coordinator;
    return this.isPrivate && this.shards.length === 1 && this.shards[0] === shard;
  }

  /** Notes that the current client has closed a run with these Trait bits, which is run `index` of the shard's part. */
  addRun(shard: number, index: number, traits: number): void {
    this.#addSegment(shard, index, 0);
    this.runs++;
    this.traits |= traits;
    if (this.#lastShard !== shard && this.#lastShard >= 0) this.#isCrossed = true;
    this.#lastShard = shard;
    if ((traits & Trait.writes) !== 0) this.#noteWrite(shard);
  }

  #noteWrite(shard: number): void {
    if (this.#writtenShard !== shard && this.#writtenShard >= 0) this.#hasCrossedWrites = true;
    this.#writtenShard = shard;
  }

  /** Has later messages wait until the batch is executed, as if it had several shards. */
  holdMessages(): void {
    this.#isCrossed = true;
  }

  /** Has the batch count only as a whole in the AOF, also if it is for one shard. */
  keepWhole(): void {
    this.#hasCrossedWrites = true;
  }

  /** Adds a reply of the door to the current client. */
  addLocal(bytes: Uint8Array, length: number, from = 0): void {
    this.#addSegment(local, this.#keepLocal(bytes, from, length), length);
  }

  // Replies.

  /** Takes the execution time of a part. Those of a multi-shard batch overlap, since all begin together. */
  addTime(us: number): void {
    this.executedUs = Math.max(this.executedUs, this.isMultiShard ? us : this.executedUs + us);
  }

  /** Returns the position of a client of the batch; -1 once it has all its replies. */
  positionOf(client: number): number {
    return this.#clients[client * clientWords]!;
  }

  /** Whether a client's replies wait for their turn among messages. Until its shard has begun they can only be the door's own, such as BUSY. */
  awaitsTurn(client: number): boolean {
    const shard = this.#clients[client * clientWords + 3]!;
    return shard >= 0 && this.replies[shard]!.hasBegun;
  }

  giveTurn(client: number): void {
    this.#clients[client * clientWords + 3] = -1;
  }

  /** Whether all parts on which a client's further replies depend are among those for which `shards` holds 1. */
  dependsOnlyOn(client: number, shards: Uint8Array): boolean {
    const segments = this.#segments;
    for (
      let at = this.#clients[client * clientWords + 1]!;
      at < this.#clients[client * clientWords + 2]!;
      at += segmentWords
    ) {
      const shard = segments[at]!;
      if (shard >= 0 && shards[shard] === 0) return false;
    }
    return true;
  }

  /** Gives a client its replies, as far as they have come. With `isUnsaved` that to a write is not given. */
  deliver(client: number, receiver: Receiver, isUnsaved: boolean): Progress {
    const segments = this.#segments;
    const next = client * clientWords + 1;
    const end = this.#clients[next + 1]!;
    for (let at = this.#clients[next]!; at < end; this.#clients[next] = at += segmentWords) {
      const run = segments[at + 1]!;
      if (segments[at] === local) {
        receiver.append(this.#local, run, segments[at + 2]!);
        continue;
      }
      const part = this.replies[segments[at]!]!;
      if (run >= part.endCount) return this.#deliverPiece(client, part, run, receiver);
      const flags = part.flagsOf(run);
      if ((flags & RunEnd.blocked) !== 0) return Progress.blocked;
      if ((flags & RunEnd.cut) !== 0 || (isUnsaved && (flags & RunEnd.wrote) !== 0 && part.bytesOf(run) > 0))
        return Progress.cut;
      part.deliver(run, this.#delivered[client]!, receiver);
      this.#delivered[client] = 0;
    }
    return Progress.done;
  }

  /** Delivers the reply that stands in the place of a blocked client's. */
  deliverTimeout(client: number, receiver: Receiver): void {
    const at = this.#clients[client * clientWords + 1]!;
    this.replies[this.#segments[at]!]!.deliver(this.#segments[at + 1]!, 0, receiver);
  }

  /** Passes over the segment at which a client's replies were cut. */
  skip(client: number): void {
    this.#clients[client * clientWords + 1]! += segmentWords;
    this.#delivered[client] = 0;
  }

  /** Notes that a client has all its replies. */
  finish(client: number): void {
    if (assertsAll) assert(this.positionOf(client) >= 0, 'a client gets its replies once');
    this.#clients[client * clientWords] = -1;
    this.clientsLeft--;
  }

  /** Puts a reply of the door in the place of those to run `index` of a shard's part. */
  replace(shard: number, index: number, reply: Uint8Array): void {
    const segments = this.#segments;
    let at = 0;
    while (segments[at] !== shard || segments[at + 1] !== index) at += segmentWords;
    segments.set([local, this.#keepLocal(reply, 0, reply.length), reply.length], at);
    this.isDirty = true;
  }

  /** Returns the bytes of a client's replies that have come and wait. */
  waitingBytes(client: number): number {
    if (!this.hasWaited) return 0;
    let bytes = -this.#delivered[client]!;
    for (
      let at = this.#clients[client * clientWords + 1]!;
      at < this.#clients[client * clientWords + 2]!;
      at += segmentWords
    ) {
      const shard = this.#segments[at]!;
      bytes += shard === local ? this.#segments[at + 2]! : this.replies[shard]!.bytesOf(this.#segments[at + 1]!);
    }
    return bytes;
  }

  /** Forgets everything. The parts have been taken away. */
  clear(): void {
    this.isPrivate =
      this.#isCrossed =
      this.#hasCrossedWrites =
      this.hasNews =
      this.isDirty =
      this.hasWaited =
      this.isSaved =
        false;
    this.commands =
      this.runs =
      this.size =
      this.traits =
      this.clientCount =
      this.round =
      this.#segmentEnd =
      this.#localBytes =
        0;
    this.verdict = Verdict.later;
    this.executedUs = this.savedUs = 0;
    this.onlyShard = anyShard;
    this.coordinator = this.unaskedFor = this.keptCount = -1;
    this.lent = undefined;
    empty(this.shards);
    if (this.#local.length > keptLocalBytes) this.#local = new Uint8Array(0);
  }

  #deliverPiece(client: number, part: PartReplies, run: number, receiver: Receiver): Progress {
    const bytes = part.bytesOf(run);
    if (bytes === 0) return Progress.waiting;
    part.deliver(run, this.#delivered[client]!, receiver);
    this.#delivered[client] = bytes;
    return Progress.midway;
  }

  #addSegment(shard: number, first: number, second: number): void {
    const at = this.#segmentEnd;
    if (at + segmentWords > this.#segments.length) this.#segments = withRoom(this.#segments, at + segmentWords);
    this.#segments[at] = shard;
    this.#segments[at + 1] = first;
    this.#segments[at + 2] = second;
    this.#clients[this.clientCount * clientWords - 2] = this.#segmentEnd = at + segmentWords;
  }

  /** Returns the offset of the copy. */
  #keepLocal(bytes: Uint8Array, from: number, length: number): number {
    const offset = this.#localBytes;
    if (offset + length > this.#local.length) this.#local = withRoom(this.#local, offset + length);
    copyBytes(this.#local, offset, bytes, from, length);
    this.#localBytes += length;
    return offset;
  }
}
