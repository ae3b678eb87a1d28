/**
 * Sends clients' commands to the shards: consecutive ones for one shard as a run, one over several shards under a lease, a large one in
 * shared memory. Nothing else in the door knows the links to the shards.
 *
 * A full ring stops nobody here: what finds no room is not sent, and the client's `roomWait` says for what it has to wait.
 *
 * A defect stops nobody else either: a record is written, then counted, and only then completed (shard-links.ts).
 */
import { maxRingArguments, maxRingCommandBytes, RequestFlag } from '../channel/records.ts';
import type { Request } from '../protocol/request.ts';
import type { Session } from './clients/session.ts';
import { LentMemory } from './shards/lent-memory.ts';
import type { RingRoom } from './shards/ring-room.ts';
import { RunBuilder, type Sender, toBigRequest } from './shards/run-builder.ts';
import type { ShardLinks } from './shards/shard-links.ts';

export class Send {
  readonly links: ShardLinks;
  /** The memory of large commands that shards have not answered. */
  readonly lentMemory = new LentMemory();
  readonly #room: RingRoom;
  readonly #run = new RunBuilder();
  readonly #sender: Sender = { connection: 0, run: 0, context: 0 };
  /** How the commands of the client in hand are executed and answered. */
  #context = 0;

  constructor(links: ShardLinks) {
    this.links = links;
    this.#room = links.room;
  }

  /** Whether records wait to be published. */
  get hasUnpublished(): boolean {
    return this.links.hasUnpublished;
  }

  /** Whether shards have answered, or a ring has room again. */
  get hasNews(): boolean {
    return this.links.hasNews;
  }

  /** Whether there is room for a few words in each ring, as upkeep needs them. */
  get takesWords(): boolean {
    return this.links.room.takesWordsEverywhere;
  }

  /** Has the shards begin with what was sent. */
  publish(): void {
    this.links.publish();
  }

  /** Does so after a client was read, if there is enough for the shards. Returns whether it did. */
  publishSoon(): boolean {
    return this.links.publishSoon();
  }

  /** Lets commands into full rings whose shards have got on. Returns whether there are any. */
  openRings(): boolean {
    return this.#room.open();
  }

  /** Takes over the modes of the client whose commands follow. Has to be called again when they change. */
  begin(session: Session, context = session.context): void {
    this.#context = context;
  }

  /** The number of commands that wait for others to leave with them. */
  get unsentCount(): number {
    return this.#run.commands;
  }

  /** Sends a command to a shard, together with those before and behind it. Returns false if there is no room. */
  toShard(session: Session, request: Request, shard: number): boolean {
    if (isLarge(request)) return this.#largeToShard(session, request, shard);
    const run = this.#run;
    if (run.shard !== shard || run.isFull) {
      this.closeRun(session);
      if (this.#room.closedCount !== 0 && !this.#hasRoom(session, [shard])) return false;
      run.open(shard, request);
    }
    run.add(request);
    return true;
  }

  /**
   * Sends a command to the first of several shards, which executes it while it holds them all, or under a lease that `mayBeNarrow` as many as
   * it needs. Returns false if there is no room.
   */
  toShards(session: Session, request: Request, shards: readonly number[], mayBeNarrow = false): boolean {
    if (shards.length === 1) return this.toShard(session, request, shards[0]!);
    this.closeRun(session);
    if (this.#room.closedCount !== 0 && !this.#hasRoom(session, shards)) return false;
    this.#lease(session, request, shards, this.#context, mayBeNarrow);
    return true;
  }

  /**
   * Has each of these shards see to it that the values are at hand which a command names, so that they need not wait for the disk while
   * they are held for it. Returns false if that is not worth it, or there is no room.
   */
  fetch(session: Session, request: Request, shards: readonly number[]): boolean {
    if (!this.links.haveColdValues(shards) || isLarge(request)) return false;
    this.closeRun(session);
    if (this.#room.closedCount !== 0 && shards.some((shard) => this.#room.isClosed(shard))) return false;
    const { commandCount } = session;
    for (const shard of shards) this.#alone(session, request, shard, session.context | ((RequestFlag.silent | RequestFlag.fetch) << 20), true);
    // The command has yet to be executed.
    session.commandCount = commandCount;
    return true;
  }

  /** Sends a command as `toShards` does, but apart from others. `flags` are bits of RequestFlag that hold for it alone. */
  apart(session: Session, request: Request, shards: readonly number[], flags: number, isQuick = true): boolean {
    const context = this.#context;
    this.closeRun(session);
    this.#context |= flags << 20;
    const isSent = this.toShards(session, request, shards);
    if (!isQuick) this.#run.isQuick = false;
    this.closeRun(session);
    this.#context = context;
    return isSent;
  }

  /** Has shards do something for a client that it has not asked for and gets no reply to. It is a few words, for which there is room. */
  unasked(session: Session, request: Request, shards: readonly number[]): void {
    const context = session.context | (RequestFlag.silent << 20);
    if (shards.length > 1) return this.#lease(session, request, shards, context);
    return this.#alone(session, request, shards[0]!, context);
  }

  /** Sends the commands that have waited for others. */
  closeRun(session: Session): void {
    const run = this.#run;
    const { shard, commands, isQuick } = run;
    if (shard === -1) return;
    run.close(this.links.ringOf(shard), this.#senderOf(session, this.#context));
    this.links.written(shard, isQuick ? commands : Infinity);
    countSent(session, commands);
    this.links.completeOne(shard);
  }

  /** Forgets the commands that have waited for others, since their client ends. */
  dropRun(): void {
    this.#run.drop();
  }

  /** Sends a small command to a shard in a record of its own. It is quick if `isQuick` or its row says so. */
  #alone(session: Session, request: Request, shard: number, context: number, isQuick = false): void {
    this.links.writeOne(shard, this.#senderOf(session, context), request, isQuick);
    countSent(session, 1);
    this.links.completeOne(shard);
  }

  #lease(session: Session, request: Request, shards: readonly number[], context: number, mayBeNarrow = false): void {
    const big = isLarge(request) ? toBigRequest(request, takeMemory(session, request)) : undefined;
    this.links.writeLeased(shards, this.#senderOf(session, context), request, big, mayBeNarrow);
    countSent(session, 1);
    this.links.complete(shards);
    this.#lend(big?.bytes);
  }

  #largeToShard(session: Session, request: Request, shard: number): boolean {
    this.closeRun(session);
    if (this.#room.closedCount !== 0 && !this.#room.takesWords(shard) && !this.#hasRoom(session, [shard])) return false;
    const big = toBigRequest(request, takeMemory(session, request));
    this.links.writeBig(shard, this.#senderOf(session, this.#context), request, big);
    countSent(session, 1);
    this.links.completeOne(shard);
    this.#lend(big.bytes);
    return true;
  }

  /** Keeps the memory of the large command that was sent last, until the shard has answered it. */
  #lend(memory: Uint8Array | undefined): void {
    const { connection, run } = this.#sender;
    if (memory !== undefined) this.lentMemory.lend(connection, run, memory.buffer as SharedArrayBuffer);
  }

  /** Whether these shards have room for a command, or had it while the client waited for that. */
  #hasRoom(session: Session, shards: readonly number[]): boolean {
    if (session.wait.room !== undefined && !this.#room.isClosed(shards[0]!)) return true;
    session.wait.room = this.#room.waitFor(shards);
    return session.wait.room === undefined;
  }

  #senderOf({ index, replies }: Session, context: number): Sender {
    const sender = this.#sender;
    sender.connection = index;
    sender.run = replies.nextRun;
    sender.context = context;
    return sender;
  }
}

/** Takes the memory in which a large command lies from the client's input, if it is shared; what is behind the command stays there. */
function takeMemory({ connection: { input } }: Session, { bytes, next }: Request): Uint8Array | undefined {
  return bytes === input.bytes ? input.takeShared(next) : undefined;
}

function isLarge({ at, next, argc }: Request): boolean {
  return next - at > maxRingCommandBytes || argc > maxRingArguments;
}

function countSent(session: Session, commands: number): void {
  session.replies.sent(commands);
  session.commandCount += commands;
}
