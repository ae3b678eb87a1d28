/**
 * Serves clients that wait for keys, right after the command, transaction or script that has made a key ready, and before
 * any other: so a client that looks finds the same as with Redis. Those who wait for a key stand in a line in the memory of
 * its shard (keyspace/waits.ts). The command of the first client that the key can serve is executed here, as if it came now, and
 * its answer is kept until the part in hand has been answered.
 *
 * A client is served once, though it may wait for keys of several shards: whoever serves it has to claim it first, and
 * wait-order.ts lets the earliest write do so. A client that waits to move an element also needs its target's shard,
 * which doors add to the write (door/judge/write-order.ts). If it began to wait while the write was already on its way,
 * it is left to its door, which sends for both shards. Until then nobody behind it is served.
 */
import { waiterKeptBytes } from '../base/capacities.ts';
import type { Clock } from '../base/clock.ts';
import { empty } from '../base/empty.ts';
import { keySlot } from '../base/crc16.ts';
import { BlockedReply } from '../channel/blocked-reply.ts';
import { claimOf, type Control, releasedClaim, Setting } from '../channel/control.ts';
import type { NewsWriter } from '../channel/news.ts';
import { contextDb, contextFlags, contextResp, ReplyKind, RequestFlag } from '../channel/records.ts';
import type { Call } from '../commands/call/call.ts';
import type { KeyWait, KeyWaits, WaitKind } from '../commands/call/key-waits.ts';
import { flagsOf } from '../commands/table/table.ts';
import { typeOfKey, ValueType } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { type NewKind, WaitWord } from '../keyspace/wait-records.ts';
import type { Waits } from '../keyspace/waits.ts';
import { growBuffer } from '../protocol/buffer-sink.ts';
import type { ReplySink } from '../protocol/reply-writer.ts';
import { Request } from '../protocol/request.ts';
import type { Message, ReplyStream } from './reply-stream.ts';

/** How the command in hand stands to waiting. */
const State = {
  /** Nobody else can claim its client: it is direct, or never waits. */
  never: 0,
  /** It has been queued, and its client may have to wait. */
  new: 1,
  /** Its client waits. */
  again: 2,
  /** The client is claimed: the command answers. */
  claimed: 3,
  /** Nobody waits for the answer. */
  over: 4,
  /** The client goes on waiting. */
  waits: 5,
} as const;

/** A wait whose key is ready. */
interface Ready {
  readonly keyspace: Keyspace;
  readonly wait: number;
}

const noType = -1;
const blocked = new BlockedReply();
const buffer: ReplySink = { makeRoom: growBuffer };

export class Waiters implements KeyWaits {
  /** The number of the run that is being executed. Those whom it serves are answered at its place in the batch. */
  runInHand = 0;
  /** All keyspaces in which a client waits for several shards, if this thread has their locks; else none. */
  lockedKeyspaces: readonly Keyspace[] = [];
  /** In a door: lets shards serve the client of a direct command that is about to wait, unless it must not. */
  beginDirect: (() => { readonly number: number; readonly context: number } | undefined) | undefined;
  readonly #call: Call;
  readonly #news: NewsWriter;
  readonly #control: Control;
  readonly #stream: ReplyStream;
  readonly #clock: Clock;
  readonly #request = new Request();
  #state: number = State.never;
  /** The run in hand and its context, while its command may wait. */
  #run = 0;
  #context = 0;
  #claim = 0;
  #bytes: Uint8Array = new Uint8Array(0);
  #used = 0;
  /** Each comes behind so many bytes of the part's news. */
  readonly #messages: (Message & { readonly newsBytes: number })[] = [];

  constructor(call: Call, control: Control, stream: ReplyStream, clock: Clock, news: NewsWriter) {
    this.#news = news;
    this.#call = call;
    this.#control = control;
    this.#stream = stream;
    this.#clock = clock;
  }

  /** The next command may have its client wait. */
  expect(run: number, context: number): void {
    this.#state = State.new;
    this.#noteRun(run, context);
  }

  #noteRun(run: number, context: number): void {
    this.#run = run;
    this.#context = context;
    this.#claim = claimOf(run);
  }

  claim(): boolean {
    if (this.#state === State.never || this.#state === State.claimed) return true;
    if (this.#state === State.over) return false;
    const isOurs = this.#control.claim(this.#call.connection, this.#claim);
    this.#state = isOurs ? State.claimed : State.over;
    return isOurs;
  }

  begin(timeoutMs: number, waits: readonly KeyWait[], cursor?: number): boolean {
    const call = this.#call;
    if (this.#state === State.never) {
      const direct = this.beginDirect?.();
      if (direct === undefined) return false;
      this.#noteRun(direct.number, direct.context);
    } else if (this.#state === State.again) {
      this.#state = State.waits;
      return true;
    }
    if (this.#control.claims[call.connection] !== this.#claim) return true;
    try {
      this.#standInLine(waits);
    } catch (error) {
      for (const keyspace of call.heldKeyspaces()) keyspace.waits.release(call.connection);
      throw error;
    }
    call.host.watchesChanged();
    // The door counts the command when its wait ends.
    call.host.noteUncalled();
    this.#stream.postpone();
    call.reply.raw(blocked.set(timeoutMs, cursor).bytes, 0, blocked.bytes.length);
    return true;
  }

  settle(): void {
    const { connection } = this.#call;
    const claim = this.#control.claims[connection]!;
    for (const { waits } of this.#call.heldKeyspaces()) waits.settle(connection, (waited) => waited !== claim);
    const { settings, shardCount } = this.#control;
    if (settings[Setting.hasUnservedWaiters] === 0 || this.#call.participants.length < shardCount) return;
    // A worker that held only one shard may have taken a line out of the queue, and left its move to the door.
    settings[Setting.hasUnservedWaiters] = 0;
    for (const { waits } of this.#call.heldKeyspaces()) if (waits.count > 0) waits.markAllReady();
  }

  /** Serves all for whom something is ready in the shards held. To be called after each command while clients wait. */
  serve(): void {
    this.#state = State.never;
    const { settings } = this.#control;
    const keyspaces = this.#call.heldKeyspaces();
    if (settings[Setting.loneTransaction] === 1) {
      if (findReady(keyspaces) !== undefined) settings[Setting.hasUnservedWaiters] = 1;
      return;
    }
    let hasServed = false;
    for (let ready = findReady(keyspaces); ready !== undefined; ready = findReady(keyspaces)) {
      // Time stands still in a transaction or script. A key that has expired meanwhile is not handed out.
      if (!hasServed && this.#call.nowMs !== 0) this.#call.setTime({ nowMs: this.#clock.now() });
      this.#serveLine(ready, ready.waits.takeReady());
      hasServed = true;
    }
    if (this.#request.bytes.length > waiterKeptBytes) this.#request.release();
    if (hasServed && keyspaces.every(({ waits }) => waits.count === 0)) this.#call.host.watchesChanged();
  }

  /** Whether the call is about to execute a waiting client's command. */
  get isServing(): boolean {
    return this.#state === State.again;
  }

  get hasMessages(): boolean {
    return this.#messages.length > 0;
  }

  /** Tells the clients that were served, once the replies of the part have ended. */
  tell(): void {
    for (const message of this.#messages) {
      // Bug switch served-client-overtakes-messages: skip.
      this.#stream.tellNewsUpTo(this.#news, message.newsBytes);
      this.#stream.tell(this.#control.doorOfClient[message.connection]!, message, this.#bytes);
    }
    empty(this.#messages);
    this.#used = 0;
    if (this.#bytes.length > waiterKeptBytes) this.#bytes = new Uint8Array(0);
  }

  #standInLine(waits: readonly KeyWait[]): void {
    const call = this.#call;
    let spans = false;
    for (let i = 1; i < waits.length; i++) spans ||= call.keyspaceOf(waits[i]!.key) !== call.keyspaceOf(waits[0]!.key);
    for (let rank = 0; rank < waits.length; rank++) {
      const { key, type, words, target, kind, wantsAnyChange = false } = waits[rank]!;
      const keyspace = call.keyspaceOf(key);
      keyspace.waits.add(call.db, keyspace.hashOf(call.bytes, call.offset(key), call.length(key)), key, {
        client: call.connection, claim: this.#claim, run: this.#run, context: this.#context, type, anyChange: wantsAnyChange,
        target: target === undefined ? -1 : call.slotOf(target), rank, spans, id: call.id, words, from: call,
        kind: kind && this.#kindOf(keyspace, kind),
      });
    }
  }

  #kindOf(keyspace: Keyspace, { name, variant, keepsOrder }: WaitKind): NewKind | undefined {
    const call = this.#call;
    if (!(variant >= 0 && (variant + 1) * flagsOf.length <= 2 ** 32)) return undefined;
    const isArgument = typeof name === 'number';
    const bytes = isArgument ? call.bytes : name;
    const offset = isArgument ? call.offset(name) : 0;
    const length = isArgument ? call.length(name) : name.length;
    // The factor is odd, so no two commands or variants with one name have the same hash.
    const hash = keyspace.hashOf(bytes, offset, length) ^ Math.imul(variant * flagsOf.length + call.id, 0x9e37_79b1);
    return { bytes, offset, length, hash, keepsOrder: keepsOrder === true };
  }

  #serveLine(keyspace: Keyspace, line: number): void {
    const { waits } = keyspace;
    if (waits.first(line) === 0) return waits.close(line);
    const slot = slotOf(keyspace, line);
    let type = typeWaitedFor(keyspace, line, slot);
    for (let wait = waits.first(line), next = 0; wait !== 0; wait = next) {
      next = waits.word(wait, WaitWord.next);
      if (this.#isOver(waits, wait)) {
        waits.remove(wait);
        continue;
      }
      if (type === noType && !waits.wantsAnyChange(line)) return;
      if (!accepts(waits, wait, type)) {
        next = waits.nextOfOtherKind(wait);
        continue;
      }
      if (!this.#isHeld(waits.word(wait, WaitWord.target))) return this.#callDoor(waits, wait);
      const client = waits.word(wait, WaitWord.client);
      const hasOtherLines = findReady(this.#call.heldKeyspaces()) !== undefined;
      if (hasOtherLines) this.#loadFirstOf(this.#readyWaitsLike({ keyspace, wait }));
      else this.#load(keyspace, wait, slot);
      const state = this.#execute(waits, wait);
      if (state === State.waits) next = waits.nextOfOtherKind(wait);
      if (state !== State.claimed) continue;
      for (const held of this.#call.heldKeyspaces()) held.waits.release(client);
      if (this.lockedKeyspaces.length > 0) this.#releaseEverywhere(client);
      type = typeWaitedFor(keyspace, line, slot);
    }
  }

  /** Ends a client's waits in the further shards too, and tells its door that it need not. */
  #releaseEverywhere(client: number): void {
    for (const { waits, shard } of this.lockedKeyspaces) if (!this.#call.participants.includes(shard)) waits.releaseAndClose(client);
    Atomics.store(this.#control.claims, client, releasedClaim);
  }

  #isOver(waits: Waits, wait: number): boolean {
    return Atomics.load(this.#control.claims, waits.word(wait, WaitWord.client)) !== waits.word(wait, WaitWord.claim);
  }

  /** Whether the shard of `target` is held, and nothing of that slot is locked. */
  #isHeld(target: number): boolean {
    const { participants, shardCount } = this.#call;
    return target === -1 || (participants.includes(target % shardCount) && this.#control.lockedSlots[target] === 0);
  }

  #callDoor(waits: Waits, wait: number): void {
    if (waits.word(wait, WaitWord.called) === 1) return;
    waits.setCalled(wait);
    this.#messages.push({
      connection: waits.word(wait, WaitWord.client), run: waits.word(wait, WaitWord.run), kind: ReplyKind.call, start: this.#used, length: 0, newsBytes: 0,
    });
  }

  /** Returns a wait and the others of its command whose keys have become ready with it, as in a transaction, in the order of the arguments. */
  #readyWaitsLike(first: Ready): Ready[] {
    const client = first.keyspace.waits.word(first.wait, WaitWord.client);
    const claim = first.keyspace.waits.word(first.wait, WaitWord.claim);
    const all = [first];
    for (const keyspace of this.#call.heldKeyspaces()) {
      const { waits } = keyspace;
      for (const wait of waits.readyWaitsOf(client)) {
        const isOther = (keyspace !== first.keyspace || wait !== first.wait) && waits.word(wait, WaitWord.claim) === claim;
        if (isOther && accepts(waits, wait, typeWaitedFor(keyspace, waits.word(wait, WaitWord.line)))) all.push({ keyspace, wait });
      }
    }
    if (all.length === 1) return all;
    return all.toSorted((one, other) => one.keyspace.waits.word(one.wait, WaitWord.rank) - other.keyspace.waits.word(other.wait, WaitWord.rank));
  }

  /** Makes the request the command of a wait. */
  #load({ waits, arena }: Keyspace, wait: number, slot: number): void {
    const request = this.#request;
    request.id = waits.word(wait, WaitWord.id);
    request.slot = slot;
    request.takeArguments(arena.i32, wait * 2 + WaitWord.args, waits.word(wait, WaitWord.argc));
    request.bytes = waits.copyTo(request.bytes, wait);
  }

  /** Makes the request the command about the first of these keys, or about all if they are streams. */
  #loadFirstOf(all: readonly Ready[]): void {
    const { keyspace, wait } = all[0]!;
    const request = this.#request;
    this.#load(keyspace, wait, slotOf(keyspace, keyspace.waits.word(wait, WaitWord.line)));
    if (all.length === 1 || keyspace.waits.word(wait, WaitWord.type) !== ValueType.stream) return;
    // A command about one stream ends with its key and an id.
    const keyAt = request.argc - 2;
    const options = Array.from({ length: keyAt }, (_, i) => argumentOf(all[0]!, i));
    const { argc, args, bytes } = Request.of(request.id, [...options, ...all.map((each) => argumentOf(each, keyAt)), ...all.map((each) => argumentOf(each, keyAt + 1))]);
    Object.assign(request, { argc, args, bytes });
  }

  /** Executes the request for the client of a wait. Returns the State in which that has ended. */
  #execute(waits: Waits, wait: number): number {
    const call = this.#call;
    const context = waits.word(wait, WaitWord.context);
    const { db, connection, noTouch } = call;
    call.db = contextDb(context);
    call.connection = waits.word(wait, WaitWord.client);
    call.noTouch = (contextFlags(context) & RequestFlag.noTouch) !== 0;
    this.#claim = waits.word(wait, WaitWord.claim);
    this.#state = State.again as number;
    const start = this.#used;
    const newsBytes = this.#news.length;
    const fromMs = this.#clock.now();
    this.#executeApart(contextResp(context));
    // An error that comes before the claim answers the client, too.
    if (this.isServing) this.claim();
    const state = this.#state;
    if (state === State.claimed) {
      this.#control.servingNs[call.connection] = Math.max(0, Math.min(2 ** 31 - 1, (this.#clock.now() - fromMs) * 1e6));
      const length = (contextFlags(context) & RequestFlag.silent) === 0 ? this.#used - start : 0;
      this.#messages.push({ connection: call.connection, run: this.runInHand, kind: ReplyKind.served, start, length, newsBytes });
    } else {
      this.#used = start;
    }
    this.#state = State.never;
    call.db = db;
    call.connection = connection;
    call.noTouch = noTouch;
    return state;
  }

  /** Executes the request, and has it write its reply behind those that are kept here. */
  #executeApart(resp: 2 | 3): void {
    const { reply } = this.#call;
    const { bytes, pos, end, sink, resp: formerResp } = reply;
    reply.bytes = this.#bytes;
    reply.pos = this.#used;
    reply.end = this.#bytes.length;
    reply.sink = buffer;
    reply.resp = resp;
    this.#call.executeMade(this.#request);
    this.#bytes = reply.bytes;
    this.#used = reply.pos;
    reply.bytes = bytes;
    reply.pos = pos;
    reply.end = end;
    reply.sink = sink;
    reply.resp = formerResp;
  }
}

function findReady(keyspaces: readonly Keyspace[]): Keyspace | undefined {
  let first: Keyspace | undefined;
  for (const keyspace of keyspaces) if (keyspace.waits.hasReady && (first === undefined || keyspace.waits.isReadyBefore(first.waits))) first = keyspace;
  return first;
}

function accepts(waits: Waits, wait: number, type: number): boolean {
  return type === waits.word(wait, WaitWord.type) || waits.word(wait, WaitWord.anyChange) === 1;
}

function argumentOf({ keyspace: { waits }, wait }: Ready, i: number): Uint8Array {
  const offset = waits.word(wait, WaitWord.args + i * 2);
  return waits.bytesOf(wait).subarray(offset, offset + waits.word(wait, WaitWord.args + i * 2 + 1));
}

function slotOf({ waits, arena }: Keyspace, line: number): number {
  return keySlot(arena.u8, waits.keyOffset(line), waits.keyBytes(line));
}

function typeWaitedFor(keyspace: Keyspace, line: number, slot = slotOf(keyspace, line)): number {
  const { waits, arena } = keyspace;
  const entry = keyspace.find(waits.databaseOf(line), slot, arena.u8, waits.keyOffset(line), waits.keyBytes(line));
  return entry === 0 ? noType : typeOfKey(arena, entry);
}
