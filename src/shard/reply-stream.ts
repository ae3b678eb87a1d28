/**
 * The shard's end of the reply ring: a ReplyWriter writes RESP straight into the record of the run
 * in hand. When a record is full it leaves as a part and the next one begins, so a reply of any
 * size goes through a ring of any size. The shard waits here, and only here, for the door.
 *
 * A reply whose client has gone is not made to its end: a command that only reads is left with `replyAbandoned`, others go on
 * and what they answer is dropped.
 *
 * Replies to other clients than the run's (`answer`) follow the run's own, and are published together with it.
 */
import type { Control } from '../channel/control.ts';
import { copyBytes } from '../base/copy-bytes.ts';
import type { NewsWriter } from '../channel/news.ts';
import { ReplyKind, replyWord } from '../channel/records.ts';
import type { Ring } from '../channel/ring.ts';
import type { EffectWriter } from '../effects/effect-writer.ts';
import type { ReplySink, ReplyWriter } from '../protocol/reply-writer.ts';

/** A record opens with this much room at least, and with `maxRecordBytes` at most. */
const minRecordBytes = 8 * 1024;
const maxRecordBytes = 256 * 1024;
const waitMs = 100;

/** Thrown out of a command whose reply nobody will read. */
export const replyAbandoned = new Error('the client has gone');

export class ReplyStream implements ReplySink {
  readonly #ring: Ring;
  readonly #control: Control;
  readonly #effects: EffectWriter;
  readonly #mayAbandon: () => boolean;
  /** The position in the log at which the run's effects begin. */
  #firstEffect = 0;
  #record = 0;
  #payloadByte = 0;
  #connection = 0;
  #run = 0;
  #waitPairs = 0;
  #silent = false;
  /** How the run's reply ends. */
  #endKind: number = ReplyKind.end;
  /** What is written has been made before. */
  #isMade = false;
  /** Payload bytes of the records that have left. */
  #sentBytes = 0;
  /** Makes room in the ring where the door executes itself, and so cannot be waited for. */
  onFull: (() => void) | undefined;
  /** Called when the ring is full, to save effects of other logs that the replies in it wait for. */
  saveOthers: (() => void) | undefined;
  /** Counts the records opened, so that a caller can tell whether its bytes have left. */
  opened = 0;

  /** `effects`: what a reply may acknowledge. `mayAbandon`: whether the command in hand can be left at any time. */
  constructor(ring: Ring, control: Control, effects: EffectWriter, mayAbandon: () => boolean) {
    this.#ring = ring;
    this.#effects = effects;
    this.#control = control;
    this.#mayAbandon = mayAbandon;
  }

  /** Opens the reply of a run, which stays empty if `silent`. `waitPairs` (shard, position) pairs can be set before `end`. */
  begin(writer: ReplyWriter, connection: number, run: number, waitPairs: number, silent: boolean): void {
    this.#connection = connection;
    this.#run = run;
    this.#waitPairs = waitPairs;
    this.#silent = silent;
    this.#endKind = ReplyKind.end;
    this.#isMade = false;
    this.#firstEffect = this.#effects.position;
    this.#open(writer, minRecordBytes);
  }

  /** Bytes of replies so far: where it begins and where it ends tell the length of one. Silent replies have none. */
  written(writer: ReplyWriter): number {
    return this.#silent ? 0 : this.#sentBytes + writer.pos - this.#payloadByte;
  }

  setWait(pair: number, shard: number, position: number): void {
    const at = this.#record + replyWord.body + pair * 2;
    this.#ring.i32[at] = shard;
    this.#ring.i32[at + 1] = position;
  }

  /** Ends the run's replies where they are: a part of one has left that cannot be completed. */
  cut(): void {
    this.#endKind = ReplyKind.cut;
  }

  /** Has the run answered later: so far it only tells how long the client waits. */
  postpone(): void {
    this.#endKind = ReplyKind.wait;
  }

  /** Whether the run is answered later. */
  get isPostponed(): boolean {
    return this.#endKind === ReplyKind.wait;
  }

  /**
   * Gives up the reply, for the thread that goes on with the run. Returns what there is of it, and whether the run has left effects. Only those
   * before the run are handed on: a file would end in the middle of a transaction if the node did.
   */
  leave(writer: ReplyWriter): { readonly reply: Uint8Array; readonly hasWritten: boolean } {
    this.#effects.log.publishBefore(this.#firstEffect);
    return { reply: writer.bytes.slice(this.#payloadByte, writer.pos), hasWritten: this.#effects.position !== this.#firstEffect };
  }

  /** Goes on with the reply of a run that another thread has left. */
  goOn(writer: ReplyWriter, reply: Uint8Array, hasWritten: boolean): void {
    if (hasWritten) this.#firstEffect = (this.#firstEffect - 1) | 0;
    this.#isMade = true;
    writer.raw(reply, 0, reply.length);
    this.#isMade = false;
  }

  /** Closes the reply of a run of `commands` commands, which leaves once the effects so far are kept. */
  end(writer: ReplyWriter, commands: number): void {
    if (this.#silent && this.#endKind !== ReplyKind.wait) writer.pos = this.#payloadByte;
    this.#close(writer, this.#endKind, this.#effects.position, commands);
  }

  /**
   * Lets a reply that has ended leave, and the news of the `connection` with it: whoever reads the reply can rely on it that others
   * have been told.
   */
  publish(news: NewsWriter, others: readonly number[], connection: number): void {
    if (news.length > 0) this.tell(news, others, connection);
    else this.#ring.publish();
  }

  /** The position of the next record. */
  get position(): number {
    return this.#ring.position;
  }

  /**
   * Writes news (channel/news.ts) behind the replies so far. They leave once the effects so far are kept, also those of
   * `others`, which are pairs of shard and position in its log. `connection`: whose commands they come from, or -1.
   */
  tell(news: NewsWriter, others: readonly number[], connection = -1): void {
    const { i32, u8 } = this.#ring;
    for (let from = 0; from < news.length;) {
      const bytes = Math.min(news.length - from, maxRecordBytes);
      const head = replyWord.body + others.length;
      const at = this.#reserve(head * 4 + bytes);
      from += bytes;
      i32[at + replyWord.kind] = from === news.length ? ReplyKind.news : ReplyKind.newsPart;
      i32[at + replyWord.connection] = connection;
      i32[at + replyWord.effectPosition] = this.#effects.position;
      i32[at + replyWord.payloadBytes] = bytes;
      i32[at + replyWord.waits] = others.length / 2;
      i32[at + replyWord.wrote] = 0;
      i32.set(others, at + replyWord.body);
      copyBytes(u8, (at + head) * 4, news.bytes, from - bytes, bytes);
      this.#ring.commit(at, head * 4 + bytes);
    }
    news.clear();
    this.#ring.publish();
    // The shard wakes the door itself behind a run, once for several.
    if (connection < 0) this.#control.wakeDoor();
  }

  /** Opens a reply to another client than the run's, which is made already. It waits for as many logs as the run's. */
  answer(writer: ReplyWriter, connection: number, run: number, kind: number): void {
    this.#connection = connection;
    this.#run = run;
    this.#silent = false;
    this.#endKind = kind;
    this.#isMade = true;
    this.#open(writer, minRecordBytes);
  }

  makeRoom(writer: ReplyWriter, neededBytes: number): void {
    const isGone = Atomics.load(this.#control.goneClients, this.#connection) === 1;
    if (this.#silent || this.#endKind === ReplyKind.cut || isGone) {
      this.#sentBytes += writer.pos - this.#payloadByte;
      writer.pos = this.#payloadByte;
      if (isGone && !this.#isMade && this.#mayAbandon()) throw replyAbandoned;
      return;
    }
    // Commands before this one may be acknowledged here. One over several shards is alone in its run, and acknowledged at its end.
    this.#close(writer, ReplyKind.part, this.#waitPairs === 0 ? this.#effects.publish() : this.#firstEffect, 0);
    this.#ring.publish();
    this.#control.wakeDoor();
    this.#open(writer, Math.max(minRecordBytes, Math.min(neededBytes, maxRecordBytes)));
  }

  #open(writer: ReplyWriter, payloadBytes: number): void {
    const headBytes = (replyWord.body + this.#waitPairs * 2) * 4;
    const bytes = Math.min(payloadBytes + headBytes, this.#ring.maxRecordBytes);
    const index = this.#reserve(bytes);
    this.#record = index;
    this.#payloadByte = index * 4 + headBytes;
    this.opened++;
    writer.bytes = this.#ring.u8;
    writer.pos = this.#payloadByte;
    writer.end = index * 4 + Math.max(bytes, Math.min(this.#ring.roomAfterReserve(), maxRecordBytes));
  }

  /**
   * The index of a record of `bytes`, once the door has made room for it. What fills the ring may wait until effects are kept that
   * this thread has written, so it hands them on first.
   */
  #reserve(bytes: number): number {
    let index = this.#ring.reserve(bytes);
    if (index < 0) {
      this.saveOthers?.();
      this.#effects.publish();
    }
    while (index < 0) {
      this.#ring.publish();
      this.#control.wakeDoor();
      if (this.onFull === undefined) this.#ring.waitForRoom(waitMs);
      else this.onFull();
      index = this.#ring.reserve(bytes);
    }
    return index;
  }

  #close(writer: ReplyWriter, kind: number, effectPosition: number, commands: number): void {
    const { i32 } = this.#ring;
    const at = this.#record;
    this.#sentBytes += writer.pos - this.#payloadByte;
    i32[at + replyWord.kind] = kind;
    i32[at + replyWord.connection] = this.#connection;
    i32[at + replyWord.run] = this.#run;
    i32[at + replyWord.effectPosition] = effectPosition;
    i32[at + replyWord.payloadBytes] = writer.pos - this.#payloadByte;
    i32[at + replyWord.waits] = this.#waitPairs;
    i32[at + replyWord.wrote] = effectPosition === this.#firstEffect ? 0 : 1;
    i32[at + replyWord.commands] = commands;
    this.#ring.commit(at, writer.pos - at * 4);
  }
}
