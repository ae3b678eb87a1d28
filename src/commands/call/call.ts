/**
 * One command in execution, as its handler sees it: arguments in place, the keyspace, the reply
 * and the effects. A shard owns a single Call and refills it per command; a handler must not keep
 * it or any offset. Handlers never see a socket, a clock or Math.random.
 *
 * Keys: argument `i` may live on another shard when the command has keys of several, so a handler
 * always asks `keyspaceOf(i)` and `slotOf(i)`. A key of a shard that is not held, because the row did
 * not declare it, is an error of the command.
 */
import { assert, assertsAll } from '../../base/assert.ts';
import { keySlot } from '../../base/crc16.ts';
import { empty } from '../../base/empty.ts';
import { Random } from '../../base/random.ts';
import { Interest } from '../../channel/audience.ts';
import type { Effects } from '../../effects/effect-writer.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import type { ShardStats } from '../../channel/shard-stats.ts';
import { type Control, Setting } from '../../channel/control.ts';
import { commandArgc, commandId, linesArgc } from '../../channel/records.ts';
import { CallArguments } from './call-arguments.ts';
import type { CallContext } from './call-context.ts';
import { noteUse } from './clock-after-use.ts';
import { afterUpkeep, areAllFieldsOver, expireKey, isKeyOver, isOwnExpiryOver, needsUpkeep } from './expire-fields.ts';
import type { CommandHost } from './command-host.ts';
import { CommandFlag, leavesValues } from '../table/command.ts';
import { endAllowance } from '../../keyspace/change-mark.ts';
import { accessClock, expiryOwner, ownExpiryFlag, typeOf } from '../../keyspace/entry.ts';
import { type KeyAhead, KeysAhead } from '../../keyspace/keys-ahead.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { ValueView } from '../../keyspace/value-view.ts';
import * as errors from '../../protocol/errors.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import type { Request } from '../../protocol/request.ts';
import { nextPart, partWord, planWord, replyId } from '../transactions/plan.ts';
import { LookUps } from './look-ups.ts';
import { publishMessage } from './publish-message.ts';
import { UndeclaredKeyError } from './undeclared-key.ts';

const executePart = (call: Call): void => call.host.executePart();

export class Call extends CallArguments {
  readonly reply: ReplyWriter;
  stats!: ShardStats;
  readonly control: Control;
  readonly random: Random;
  readonly news: CallContext<Call>['news'];
  #replicas: CallContext<Call>['replicas'];
  /** Those of all shards, held or not. */
  readonly keyspaces: readonly Keyspace[];
  #own = 0;
  readonly #flagsOf: Int32Array;
  #ownKeyspace!: Keyspace;
  readonly #ownKeyspaces: Keyspace[] = [];
  readonly #ownShards = [0];
  /** The shards of a command over several, and their keyspaces. Both are filled anew for each such command. */
  readonly #heldShards: number[] = [];
  readonly #heldKeyspaces: Keyspace[] = [];
  readonly #isHeld = new Uint8Array(256);
  #hasOneShard = true;
  #viewedEntry = 0;

  /** Position of the command's row in the table. */
  id = 0;
  /** Slot of the first key; 0 for commands without one. */
  slot = 0;
  /** The keys of this command and the next ones. */
  readonly ahead: KeysAhead;
  /** Whether `ahead` has the commands that EXEC carries. */
  hasPartsAhead = false;
  /** The command's keys before the argument `#knownEnd` are there. `#key` is that of `#keyArgument`. */
  #knownEnd = 0;
  #keyArgument = 0;
  #key: KeyAhead;
  /**
   * Not 0 while the slot is moving, when the presence of the keys decides what becomes of the command
   * (slot-decision.ts), or under MONITOR.
   */
  presencePolicy = 0;
  db = 0;
  /** Position of the client among the door's sessions. */
  connection = 0;
  #nowMs = 0;
  /** The time that relative times count from: `nowMs`, or the real time while a log is loaded. */
  countedFromMs = 0;
  /** Its low 32 bits. */
  shortTime = 0;
  /** The access clock of a key that has just been used, in seconds. */
  #accessClock = 0;
  /** Whether reads leave the access clock alone (CLIENT NO-TOUCH). */
  noTouch = false;
  /** Whether the client's user may not do everything. */
  isRestricted = false;
  /** Whether other threads may be reading the shards, and whether a look-up has then found something to change. */
  sharesLocks = false;
  needsExclusiveLocks = false;
  readonly lookUps = new LookUps();
  effects: Effects;
  /** What the command needs of the shard that the call belongs to, which sets this. */
  host!: CommandHost;
  /** Shards whose memory this command may use; its own first. */
  participants: readonly number[] = this.#ownShards;
  /** Whether the command was made by another one, such as a script. */
  isMade = false;
  /** Becomes true when the handler answers with an error. */
  failed = false;
  /** Number of changes to the keyspace that the command has made. */
  changes = 0;

  constructor(context: CallContext<Call>, effects: Effects) {
    super();
    this.reply = context.reply;
    this.control = context.control;
    this.random = context.random;
    this.keyspaces = context.keyspaces;
    this.ahead = new KeysAhead(context.keyspaces, context.control.locks);
    this.#key = this.ahead.addNone();
    this.#flagsOf = context.flagsOf;
    this.news = context.news;
    this.effects = effects;
    this.moveToShard(context.own, context.stats, context.replicas);
  }

  moveToShard(own: number, stats: ShardStats, replicas: CallContext<Call>['replicas']): void {
    this.moveToKeys(own);
    this.stats = stats;
    this.#replicas = replicas;
  }

  moveToKeys(own: number): void {
    this.#own = this.#ownShards[0] = own;
    this.#ownKeyspace = this.keyspaces[own]!;
  }

  /** Milliseconds since 1970, the same throughout a command; 0 while a log is loaded. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Takes a reading of the clock. That comes in an object, since a fraction is boxed wherever V8 does not inline this method. */
  setTime(reading: { readonly nowMs: number }, isReplay = false): void {
    this.countedFromMs = Math.floor(reading.nowMs);
    this.shortTime = this.countedFromMs | 0;
    this.#nowMs = isReplay ? 0 : this.countedFromMs;
    expiryOwner.flag = !isReplay && this.control.settings[Setting.followsPrimary] === 1 ? ownExpiryFlag : 0;
    this.#accessClock = Math.floor(this.countedFromMs / 1000) & 0xffffff;
  }

  /** Points the call at one command of a run: `at` is the int32 index of its head word. Returns the index behind it. */
  load(index: Int32Array, at: number, bytes: Uint8Array, base: number): number {
    const head = index[at]!;
    this.bytes = bytes;
    this.argumentIndex = index;
    this.argumentBase = base;
    return this.#point(commandId(head), commandArgc(head), index[at + 1]!, at + 2);
  }

  /** Points the call at a command of its own, whose arguments are the pairs of offset and length in `args`. */
  point(id: number, argc: number, slot: number, args: Int32Array, bytes: Uint8Array): void {
    this.bytes = bytes;
    this.argumentIndex = args;
    this.argumentBase = 0;
    this.#point(id, argc, slot, 0);
  }

  pointAt({ id, argc, slot, args, bytes, at }: Request): void {
    this.point(id, argc, slot, args, bytes);
    this.argumentBase = at;
  }

  #point(id: number, argc: number, slot: number, first: number): number {
    this.id = id;
    this.argc = argc - linesArgc(slot);
    this.slot = slot & 0xffff;
    this.presencePolicy = slot >>> 16;
    this.firstArgument = first;
    this.failed = this.isMade = false;
    this.changes = 0;
    this.#knownEnd = 0;
    return first + argc * 2;
  }

  /** Makes `request` show this command, with the call's own arguments. */
  showRequest(request: Request): void {
    request.id = this.id;
    request.bytes = this.bytes;
    request.at = this.argumentBase;
    request.args = this.firstArgument === 0 ? this.argumentIndex : this.argumentIndex.subarray(this.firstArgument);
    request.argc = this.argc;
  }

  /** A word of the plan that EXEC has among its arguments. */
  planWord(word: number): number {
    return this.argumentIndex[this.firstArgument + word]!;
  }

  /** Executes the commands that EXEC carries. */
  executeParts(): void {
    assert(this.planWord(0) === 0, 'EXEC is the first command of its run: nothing was added to the words of its plan');
    const { ahead } = this;
    const { next } = ahead;
    const aheadEnd = this.hasPartsAhead ? next + ahead.keys[ahead.next++]!.count : 0;
    try {
      this.#eachPart(undefined, aheadEnd);
    } finally {
      ahead.next = next;
    }
  }

  /** Returns the sum of what `measure` returns while the call points at each command that EXEC carries. */
  sumOverParts(measure: (call: Call) => number): number {
    return this.#eachPart(measure, 0);
  }

  /** Without `measure` they are executed, and the replies that the plan has among them are written. */
  #eachPart(measure: ((call: Call) => number) | undefined, aheadEnd: number): number {
    const { id, argc, slot, db } = this;
    const index = this.argumentIndex;
    const first = this.firstArgument;
    let sum = 0;
    // Behind the parts there may be one more argument, with the error for a slot that moves.
    for (let part = first + planWord.firstCommand; part + partWord.args <= first + argc * 2; part = nextPart(index, part)) {
      const args = part + partWord.args;
      if (index[part] === replyId) {
        if (!measure) this.reply.raw(this.bytes, this.argumentBase + index[args]!, index[args + 1]!);
        continue;
      }
      this.db = index[part + partWord.db]!;
      this.#point(index[part]!, index[part + partWord.argc]!, index[part + partWord.slot]!, args);
      if (this.ahead.next < aheadEnd) this.useKeysAhead().pass();
      if (measure) sum += measure(this);
      else this.host.executePart();
    }
    this.db = db;
    this.#point(id, argc, slot, first);
    return sum;
  }

  /** Executes a command that this one has made. */
  executeMade(made: Request): void {
    this.ofMade(made, executePart);
  }

  /** Returns what `act` does while the call points at a command that this one has made. */
  ofMade<Result>(made: Request, act: (call: Call) => Result): Result {
    const { id, argc, slot, bytes } = this;
    const index = this.argumentIndex;
    const first = this.firstArgument;
    const base = this.argumentBase;
    this.point(made.id, made.argc, made.slot, made.args, made.bytes);
    this.isMade = true;
    const result = act(this);
    this.bytes = bytes;
    this.argumentIndex = index;
    this.argumentBase = base;
    this.#point(id, argc, slot, first);
    return result;
  }

  /** Has the rest of a script executed whatever memory it needs, since it has written. */
  runToEnd(): void {
    endAllowance();
  }

  get flags(): number {
    return this.#flagsOf[this.id]!;
  }

  publish(isSharded: boolean): number {
    const count = publishMessage(this, isSharded);
    if (this.argc > 2) this.#replicas?.publish(this, isSharded);
    return count;
  }

  // Keys.

  get shardCount(): number {
    return this.keyspaces.length;
  }

  /** Takes the slots and hashes of the command's keys from `ahead`, where it is the command in hand. */
  useKeysAhead(): KeysAhead {
    this.#knownEnd = (this.#key = this.ahead.begin()).endArgument;
    this.#keyArgument = 1;
    return this.ahead;
  }

  #known(i: number): KeyAhead {
    return i === this.#keyArgument ? this.#key : (this.#key = this.ahead.keyAt((this.#keyArgument = i)));
  }

  /** Returns the slot of key argument `i`. A key at argument 1 is always the first, whose slot came with the request. */
  slotOf(i: number): number {
    if (i === 1) return this.slot;
    return i < this.#knownEnd ? this.#known(i).slot : keySlot(this.bytes, this.offset(i), this.length(i));
  }

  /** Returns the hash of key argument `i` if it has been fetched ahead. */
  knownHash(i: number): number | undefined {
    return i < this.#knownEnd ? this.#known(i).hash : undefined;
  }

  /** Returns the keyspace that key argument `i` belongs to. Throws UndeclaredKeyError, as everything does that looks for a key. */
  keyspaceOf(i: number): Keyspace {
    if (i === 1 && this.#hasOneShard) return this.#ownKeyspace;
    if (i >= this.#knownEnd) return this.keyspaceOfSlot(i === 1 ? this.slot : this.slotOf(i));
    // The shards of a command are those of these keys.
    const { keyspace } = this.#known(i);
    if (assertsAll) assert(this.#holds(keyspace.shard), 'a command holds the shards of the keys that it names');
    return keyspace;
  }

  keyspaceOfSlot(slot: number): Keyspace {
    const shard = slot % this.keyspaces.length;
    if (!this.#holds(shard)) throw new UndeclaredKeyError();
    return this.keyspaces[shard]!;
  }

  /** Makes the `count` shards from `index[at]` on the participants. With 0 the call's own shard is the only one. */
  hold(index: Int32Array | readonly number[], at: number, count: number): void {
    if (count === 0 && this.participants === this.#ownShards) return;
    this.#hasOneShard = count <= 1;
    this.participants = count === 0 ? this.#ownShards : this.#heldShards;
    while (this.#heldShards.length > 0) this.#isHeld[this.#heldShards.pop()!] = 0;
    empty(this.#heldKeyspaces);
    for (let i = 0; i < count; i++) this.#isHeld[(this.#heldShards[i] = index[at + i]!)] = 1;
  }

  /** The keyspaces this command may use, its own first. */
  heldKeyspaces(): readonly Keyspace[] {
    if (this.#hasOneShard) {
      this.#ownKeyspaces[0] = this.#ownKeyspace;
      return this.#ownKeyspaces;
    }
    const held = this.#heldKeyspaces;
    for (let i = held.length; i < this.participants.length; i++) held[i] = this.keyspaces[this.participants[i]!]!;
    return held;
  }

  /** The live entry of key argument `i` for reading (counts a hit or a miss, touches the access clock), or 0. */
  findForRead(i: number): number {
    const entry = this.#findCounted(i, true, 0);
    if (entry !== 0 && !this.noTouch) this.touch(this.keyspaceOf(i), entry);
    return entry;
  }

  /** Finds a key, and leaves its access clock and a cold value alone. Subscribers may be told of a missing key. */
  findUntouched(i: number, isTold = true): number {
    return this.#findCounted(i, isTold, leavesValues);
  }

  #findCounted(i: number, isTold: boolean, flags: number): number {
    const keyspace = this.keyspaceOf(i);
    const slot = this.slotOf(i);
    const entry = this.#live(keyspace, slot, this.findStored(keyspace, slot, i), this.db, flags);
    this.#countLookUp(entry !== 0);
    if (entry === 0 && isTold && (this.control.settings[Setting.eventClasses]! & KeyEvent.keyMiss.classes) !== 0) {
      this.news?.to(this.control.audience.doorsWith(Interest.keyEvents)).keyEvent(KeyEvent.keyMiss.index, this.db, this.bytes, this.offset(i), this.length(i));
    }
    return entry;
  }

  /** The live entry of key argument `i` for writing, or 0. */
  findForWrite(i: number): number {
    const keyspace = this.keyspaceOf(i);
    const slot = this.slotOf(i);
    const entry = this.#live(keyspace, slot, this.findStored(keyspace, slot, i), this.db, 0);
    if (entry !== 0) keyspace.accounts.openForWrite(this.db, entry);
    if (entry !== 0 && !this.noTouch) this.touch(keyspace, entry);
    return entry;
  }

  /** The live entry of key argument `i` in any database, or 0. Its value may be cold, and nothing is counted. */
  peek(i: number, db: number = this.db): number {
    const keyspace = this.keyspaceOf(i);
    const slot = this.slotOf(i);
    const entry = db === this.db
      ? this.findStored(keyspace, slot, i)
      : keyspace.find(db, slot, this.bytes, this.offset(i), this.length(i));
    return this.#live(keyspace, slot, entry, db, leavesValues);
  }

  /** Finds the entry of a key that is no argument for reading; its shard is held. */
  findNamed(slot: number, key: Uint8Array, offset: number, length: number): number {
    const keyspace = this.keyspaceOfSlot(slot);
    const entry = this.#live(keyspace, slot, keyspace.find(this.db, slot, key, offset, length), this.db, 0);
    this.#countLookUp(entry !== 0);
    if (entry !== 0 && !this.noTouch) this.touch(keyspace, entry);
    return entry;
  }

  touch(keyspace: Keyspace, entry: number, db: number = this.db): void {
    if (accessClock(keyspace.arena, entry) === this.#accessClock) return;
    noteUse(this, db, keyspace, entry, (this.flags & CommandFlag.write) !== 0);
  }

  /** Has `read` find the value of a view under key argument 1. */
  readIn(view: ValueView, read: (call: Call) => void): void {
    const own = this.#ownKeyspace;
    const hasOneShard = this.#hasOneShard;
    this.#ownKeyspace = view.keyspace;
    this.#hasOneShard = true;
    this.#viewedEntry = view.entry;
    try {
      read(this);
    } finally {
      this.#ownKeyspace = own;
      this.#hasOneShard = hasOneShard;
      this.#viewedEntry = 0;
    }
  }

  /** Whether an entry's time is over, or that of all fields of a hash. Never while a log is loaded. */
  isExpired(keyspace: Keyspace, entry: number): boolean {
    return isKeyOver(this, keyspace, entry) || areAllFieldsOver(this, keyspace, entry);
  }

  /** Whether only writes change the data: the node follows a primary, or its clients are paused. */
  get isDataHeld(): boolean {
    return this.control.settings[Setting.pausedUntilMs]! > this.#nowMs;
  }

  /** Whether what is over stays where it is. */
  get isExpiryHeldBack(): boolean {
    return this.isDataHeld && (this.flags & CommandFlag.write) === 0;
  }

  /** Removes an expired entry and leaves its DEL as an effect. Returns false if that is held back. */
  expire(keyspace: Keyspace, slot: number, entry: number, db: number = this.db): boolean {
    if (this.isExpiryHeldBack && !isOwnExpiryOver(this, keyspace, entry)) return false;
    expireKey(this, db, slot, entry);
    return true;
  }

  // Replies.

  /** Answers with an error; the text starts with its prefix, without '-'. */
  fail(text: string): void {
    this.failed = true;
    if (!this.needsExclusiveLocks) this.stats.countError(text);
    this.reply.error(text);
  }

  failType(): void {
    this.fail(errors.wrongType);
  }

  /** Whether the entry is of the type; answers WRONGTYPE if not. */
  hasType(keyspace: Keyspace, entry: number, type: number): boolean {
    if (typeOf(keyspace.arena, entry) === type) return true;
    this.failType();
    return false;
  }

  #countLookUp(isHit: boolean): void {
    if (!this.sharesLocks) this.stats.countLookUp(this.db, isHit);
    else if (!this.needsExclusiveLocks) this.lookUps.add(isHit);
  }

  #holds(shard: number): boolean {
    return shard === this.#own || this.participants.length === this.keyspaces.length || this.#isHeld[shard] === 1;
  }

  /** The entry of key argument `i`, expired or not, or 0. Nothing changes. */
  findStored(keyspace: Keyspace, slot: number, i: number): number {
    if (this.#viewedEntry !== 0) return this.#viewedEntry;
    const { bytes } = this;
    const offset = this.offset(i);
    const length = this.length(i);
    const key = i < this.#knownEnd ? this.#known(i) : undefined;
    const found = this.sharesLocks && key !== undefined ? this.ahead.foundEntry(key, bytes, offset, length) : 0;
    const root = found === 0 ? keyspace.rootOf(this.db, slot) : 0;
    if (root === 0) return found;
    const hash = key === undefined ? keyspace.hashOf(bytes, offset, length) : key.hash;
    return keyspace.table.find(root, hash, bytes, offset, length);
  }

  /** The entry of key argument `i` as it is stored, for bounding a command's work. */
  findToWeigh(i: number): number {
    return this.findStored(this.keyspaceOf(i), this.slotOf(i), i);
  }

  #live(keyspace: Keyspace, slot: number, entry: number, db: number, flags: number): number {
    if (entry === 0 || !needsUpkeep(keyspace, entry, this, this.flags | flags)) return entry;
    this.needsExclusiveLocks = this.sharesLocks;
    return this.sharesLocks ? 0 : afterUpkeep(this, db, slot, entry, this.flags | flags);
  }
}
