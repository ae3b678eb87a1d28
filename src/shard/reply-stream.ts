/**
 * The shard's end of the reply rings: a ReplyWriter writes RESP straight into the record of the part in hand. When a record is full it leaves
 * and the next one begins, so a reply of any size goes through a ring of any size. The shard waits here, and only here, for a door.
 *
 * A reply whose client has gone is not made to its end: a command that only reads is left with `replyAbandoned`, others go on
 * and what they answer is dropped.
 */
import { assert } from '../base/assert.ts';
import { maxBatchRuns, replyRecordBytesMax, replyRecordBytesMin } from '../base/capacities.ts';
import { copyBytes } from '../base/copy-bytes.ts';
import { empty } from '../base/empty.ts';
import type { Control } from '../channel/control.ts';
import { NewsWriter } from '../channel/news.ts';
import { ReplyFlag, ReplyKind, replyWord, requestWord, RunEnd, runEndBits, Trait } from '../channel/records.ts';
import type { Ring } from '../channel/ring.ts';
import type { EffectWriter } from '../effects/effect-writer.ts';
import { endAllowance } from '../memory/growth.ts';
import type { ReplySink, ReplyWriter } from '../protocol/reply-writer.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Part } from './shard-queue.ts';

const headBytes = replyWord.body * 4;
/** How long a worker, and a door, wait for room before they look again. */
const [workerWaitMs, doorWaitMs] = [100, 1];

/** Thrown out of a command whose reply nobody will read. */
export const replyAbandoned = new Error('the client has gone');

export interface ReplyStreamParts {
  readonly shard: Pick<ShardParts, 'index' | 'lanes' | 'deferred' | 'worker'>;
  readonly control: Control;
  readonly effects: EffectWriter;
  /** Whether the command in hand can be left at any time. */
  readonly mayAbandon: () => boolean;
  /** Whether there are messages that wait for the end of the part, and what writes them. */
  readonly hasMessages: () => boolean;
  readonly writeMessages: () => void;
  /** Called in a door when a ring is full. It empties its own rings, so that no door waits for itself, or two for each other. */
  readonly onFull: (() => void) | undefined;
}

/** Something for a client that is no reply to the part in hand: `bytes[start, start + length)`. */
export interface Message {
  /** A ReplyKind. */
  kind: number;
  connection: number;
  /** The number of the run that has caused it. */
  run: number;
  start: number;
  length: number;
}

export class ReplyStream implements ReplySink {
  /** Counts the records opened, so that a caller can tell whether its bytes have left. */
  opened = 0;
  /** If it is set for the part in hand, its word 0 counts the shards down, and only the last one wakes the door. */
  unanswered: Int32Array | undefined;
  /** What a reply may acknowledge. */
  effects: EffectWriter;
  /** The whole microseconds that the part in hand took to execute. */
  executedUs = 0;
  readonly #parts: ReplyStreamParts;
  #ring: Ring;
  #door = 0;
  #batch = 0;
  #traits = 0;
  /**
   * The position of the replies in the sequence, and among messages (channel/position.ts). Both begin as fractions,
   * since V8 discards compiled code when a field of integers gets its first one.
   */
  #place = 0.5;
  #rank = 0.5;
  #ticket = 0;
  /** The doors that have been sent messages and are still to be woken. */
  readonly #toldDoors: number[] = [];
  #record = 0;
  #payloadByte = 0;
  /** Payload bytes of the records that have left. */
  #sentBytes = 0;
  /** The ends of the runs in the open record, and the number of runs that have ended in no earlier one. */
  readonly #ends = new Int32Array(maxBatchRuns);
  #endCount = 0;
  #runsLeft = 0;
  /** For each run that has news: its client, its number, and where its news end. */
  readonly #newsRuns: number[] = [];
  /** One door's share of a run's news. */
  #selected: NewsWriter | undefined;
  #newsBytes = 0;
  #toldNewsBytes = 0;
  readonly #message: Message = { kind: 0, connection: 0, run: 0, start: 0, length: 0 };

  // The run in hand.
  #connection = 0;
  #runStart = 0;
  #firstEffect = 0;
  #wrote = 0;
  #silent = false;
  #runEnd = 0;

  constructor(parts: ReplyStreamParts) {
    this.#parts = parts;
    this.effects = parts.effects;
    this.#ring = parts.shard.lanes[0]!.replies;
  }

  /** Opens the replies of a part. */
  begin(writer: ReplyWriter, part: Part): void {
    this.#turnTo(part.door);
    this.#place = this.#rank = part.place;
    this.#ticket = 0;
    this.#batch = part.word(requestWord.batch);
    this.#traits = part.traits;
    this.#runsLeft = part.word(requestWord.runs);
    this.#endCount = 0;
    this.#open(writer, replyRecordBytesMin);
  }

  /** Begins the replies of a run, which stay empty if `silent`. */
  beginRun(writer: ReplyWriter, connection: number, silent: boolean): void {
    this.#connection = connection;
    this.#runStart = writer.pos;
    this.#firstEffect = this.effects.position;
    this.#silent = silent;
    this.#runEnd = this.#wrote = 0;
  }

  /** Notes that the run has left effects, which may be in other shards' logs alone. */
  noteEffects(): void {
    this.#wrote = RunEnd.wrote;
  }

  /** Ends the replies of run `number`. The news of the part so far have `newsBytes`. */
  endRun(writer: ReplyWriter, number: number, newsBytes: number): void {
    if (this.#silent && !this.isPostponed) writer.pos = this.#runStart;
    this.#ends[this.#endCount++] = ((writer.pos - this.#payloadByte) << runEndBits) | this.#runEnd | this.#wroteBit;
    this.noteNews(number, newsBytes);
  }

  /** Ends the reply to a command that belongs to no part, and that another sink has. Returns its RunEnd bits. */
  endDirect(writer: ReplyWriter, number: number, newsBytes: number): number {
    if (this.#silent && !this.isPostponed) writer.pos = this.#runStart;
    this.noteNews(number, newsBytes);
    return this.#runEnd | this.#wroteBit;
  }

  get #wroteBit(): number {
    return this.effects.position === this.#firstEffect ? this.#wrote : RunEnd.wrote;
  }

  /** Notes that the news of the part up to `newsBytes` are those of run `number`, unless an earlier run has them. */
  noteNews(number: number, newsBytes: number): void {
    if (newsBytes === this.#newsBytes) return;
    this.#newsBytes = newsBytes;
    this.#newsRuns.push(this.#connection, number, newsBytes);
  }

  /** Bytes of replies so far: where it begins and where it ends tell the length of one. Silent replies have none. */
  written(writer: ReplyWriter): number {
    return this.#silent ? 0 : this.#sentBytes + writer.pos - this.#payloadByte;
  }

  /** Ends the run's replies where they are: a piece of one has left that cannot be completed. */
  cut(): void {
    this.#runEnd = RunEnd.cut;
  }

  /** Has the run answered later: so far it only tells how long the client waits. */
  postpone(): void {
    this.#runEnd = RunEnd.blocked;
  }

  /** Whether the run is answered later. */
  get isPostponed(): boolean {
    return this.#runEnd === RunEnd.blocked;
  }

  /** Ends the replies of the part. Its door holds them back until the part's messages are written, so whoever reads a reply can rely on those. */
  end(writer: ReplyWriter): void {
    const door = this.#door;
    const hasMessages = this.#parts.hasMessages();
    const takesRank = (hasMessages || (this.#traits & Trait.listener) !== 0) && (this.#traits & Trait.crossed) === 0;
    if (takesRank) this.#takeRank();
    if (hasMessages) {
      this.#close(writer, ReplyFlag.beforeNews);
      this.#parts.writeMessages();
      this.#turnTo(door);
      this.#open(writer, 0);
    }
    this.#close(writer, ReplyFlag.last);
    assert(this.#runsLeft === 0, 'each run of a part is answered once');
    this.#endMessages(takesRank);
    const isLast = this.unanswered === undefined || Atomics.sub(this.unanswered, 0, 1) === 1;
    if (isLast) this.#parts.shard.deferred.wake(door);
    this.unanswered = undefined;
  }

  get hasMessages(): boolean {
    return this.#parts.hasMessages();
  }

  /** Sends the messages that have come about between two parts. */
  sendMessages(place: number): void {
    this.#place = place;
    this.#takeRank();
    this.#parts.writeMessages();
    this.#endMessages(true);
  }

  /** Tells a direct command the position that `sendMessages` has just taken. */
  copyRankTo(command: { rank: number; ticket: number }): void {
    command.rank = this.#rank;
    command.ticket = this.#ticket;
  }

  /** Writes news (channel/news.ts) for the doors that they concern, and forgets them. No record may be open. */
  tellNews(news: NewsWriter): void {
    this.tellNewsUpTo(news, news.length);
    empty(this.#newsRuns);
    this.#newsBytes = this.#toldNewsBytes = 0;
    news.clear();
  }

  /** Writes the news before a message that has its place among them. `tellNews` has to follow. */
  tellNewsUpTo(news: NewsWriter, end: number): void {
    if (end <= this.#toldNewsBytes) return;
    if (news.length > this.#newsBytes) this.#newsRuns.push(-1, 0, this.#newsBytes = news.length);
    for (let door = 0; door < this.#parts.shard.lanes.length; door++) if ((news.someDoors & (1 << door)) !== 0 && this.#parts.control.figures.isRunning(door)) this.#tellNewsTo(door, news, end);
    this.#toldNewsBytes = end;
  }

  /** Writes a message for a door. It leaves once the effects so far are saved. No record may be open. */
  tell(door: number, { kind, connection, run, start, length }: Readonly<Message>, bytes: Uint8Array): void {
    this.#turnTo(door);
    const ring = this.#ring;
    let done = 0;
    do {
      const pieceBytes = Math.min(length - done, replyRecordBytesMax);
      const at = this.#reserve(headBytes + pieceBytes);
      copyBytes(ring.u8, at * 4 + headBytes, bytes, start + done, pieceBytes);
      done += pieceBytes;
      ring.i32[at + replyWord.connection] = connection;
      ring.i32[at + replyWord.run] = run;
      this.#commit(at, done === length ? kind : ReplyKind.piece, pieceBytes, headBytes + pieceBytes);
    } while (done < length);
    if (!this.#toldDoors.includes(door)) this.#toldDoors.push(door);
  }

  makeRoom(writer: ReplyWriter, neededBytes: number): void {
    const { control, mayAbandon, hasMessages } = this.#parts;
    const isGone = Atomics.load(control.goneClients, this.#connection) === 1;
    if (this.#silent || this.#runEnd === RunEnd.cut || isGone) {
      this.#sentBytes += writer.pos - this.#runStart;
      writer.pos = this.#runStart;
      if (isGone && mayAbandon()) throw replyAbandoned;
      if (writer.end - writer.pos >= replyRecordBytesMin) return;
    }
    // An OOM error could only cut off a reply that has begun to leave, so the command now runs to its end.
    endAllowance();
    // Commands before this one may be acknowledged here. Those of a multi-shard batch are acknowledged at its end.
    if ((this.#traits & Trait.multiShard) === 0) this.#parts.shard.deferred.seal(this.effects.log);
    this.#close(writer, hasMessages() ? ReplyFlag.beforeNews : 0);
    control.wakeDoor(this.#door);
    this.#open(writer, Math.max(replyRecordBytesMin, Math.min(neededBytes, replyRecordBytesMax)));
  }

  #takeRank(): void {
    const { control: { sequence }, shard } = this.#parts;
    this.#rank = sequence.beginMessages(shard.index, this.#place);
    this.#ticket = sequence.takeTicket();
  }

  #endMessages(hasTakenRank: boolean): void {
    const { control, shard } = this.#parts;
    if (hasTakenRank) {
      control.sequence.endMessages(shard.index);
      shard.deferred.wakeGated();
    }
    while (this.#toldDoors.length > 0) shard.deferred.wake(this.#toldDoors.pop()!);
  }

  #tellNewsTo(door: number, news: NewsWriter, lastEnd: number): void {
    const runs = this.#newsRuns;
    const message = this.#message;
    const selected = this.#selected ??= new NewsWriter();
    const source = (news.commonDoors & (1 << door)) === 0 ? selected : news;
    message.kind = ReplyKind.news;
    for (let i = 0, start = this.#toldNewsBytes; start < lastEnd; i += 3) {
      const end = Math.min(runs[i + 2]!, lastEnd);
      if (end <= start) continue;
      if (source === selected) selected.select(news, start, end, door);
      message.connection = runs[i]!;
      message.run = runs[i + 1]!;
      message.start = source === selected ? 0 : start;
      message.length = source === selected ? selected.length : end - start;
      if (message.length > 0) this.tell(door, message, source.bytes);
      selected.clear();
      start = end;
    }
  }

  #turnTo(door: number): void {
    this.#door = door;
    this.#ring = this.#parts.shard.lanes[door]!.replies;
    this.#ring.takeOver();
    this.#ring.startOver();
  }

  #open(writer: ReplyWriter, payloadBytes: number): void {
    const tailBytes = (this.#runsLeft + 1) * 4;
    const bytes = headBytes + payloadBytes + tailBytes;
    const index = this.#reserve(bytes);
    this.#record = index;
    this.#payloadByte = this.#runStart = index * 4 + headBytes;
    this.opened++;
    writer.bytes = this.#ring.u8;
    writer.pos = this.#payloadByte;
    writer.end = index * 4 + Math.max(bytes, Math.min(this.#ring.roomAfterReserve(), replyRecordBytesMax)) - tailBytes;
  }

  /** Returns the index of a record of `bytes`, once the door has made room for it. */
  #reserve(bytes: number): number {
    const { control, onFull } = this.#parts;
    const ring = this.#ring;
    for (let tries = 0; ; tries++) {
      const index = ring.reserve(bytes);
      if (index >= 0) return index;
      // The filler before a record may be what the door has to take.
      this.#publish();
      control.wakeDoor(this.#door);
      onFull?.();
      if (tries > 0) ring.waitForRoom(onFull === undefined ? workerWaitMs : doorWaitMs);
    }
  }

  #close(writer: ReplyWriter, flags: number): void {
    const { i32 } = this.#ring;
    const at = this.#record;
    const count = this.#endCount;
    const payloadBytes = writer.pos - this.#payloadByte;
    const ends = (writer.pos + 3) >> 2;
    for (let i = 0; i < count; i++) i32[ends + i] = this.#ends[i]!;
    i32[at + replyWord.batch] = this.#batch;
    i32[at + replyWord.flags] = flags;
    i32[at + replyWord.ends] = count;
    i32[at + replyWord.executedUs] = this.executedUs;
    this.#sentBytes += payloadBytes;
    this.#runsLeft -= count;
    this.#endCount = 0;
    this.#commit(at, ReplyKind.replies, payloadBytes, (ends + count - at) * 4);
  }

  #commit(at: number, kind: number, payloadBytes: number, bytes: number): void {
    const ring = this.#ring;
    ring.i32[at + replyWord.kind] = kind;
    ring.f64[(at + replyWord.place) >> 1] = this.#place;
    ring.f64[(at + replyWord.rank) >> 1] = this.#rank;
    ring.i32[at + replyWord.ticket] = this.#ticket;
    ring.i32[at + replyWord.effectPosition] = this.effects.position;
    ring.i32[at + replyWord.payloadBytes] = payloadBytes;
    ring.i32[at + replyWord.isFromWorker] = Number(this.#parts.shard.worker !== undefined);
    ring.commit(at, bytes);
    this.#publish();
  }

  #publish(): void {
    this.#ring.publish();
    this.#parts.control.noteReplies(this.#door, this.#parts.shard.index);
  }
}
