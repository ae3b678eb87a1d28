/**
 * Executes the command that the shard's Call holds: refuses or redirects it if that is due, calls its handler, and answers in the
 * handler's place when memory runs out or the handler has a defect.
 */
import { assert, assertsAll } from '../base/assert.ts';
import { maxRingCommandBytes } from '../base/capacities.ts';
import { keySlot } from '../base/crc16.ts';
import type { Float } from '../base/float.ts';
import { processRoom } from '../base/process-room.ts';
import { Setting } from '../channel/control.ts';
import { Counter } from '../channel/shard-stats.ts';
import { ColdReadError } from '../cold/cold-files.ts';
import type { Call } from '../commands/call/call.ts';
import { changeCountOf } from '../commands/call/change-count.ts';
import { dropLines, showLines, takeLines } from '../commands/call/monitor-lines.ts';
import { readCompressed } from '../commands/call/read-compressed.ts';
import { UndeclaredKeyError } from '../commands/call/undeclared-key.ts';
import { CommandFlag, mayWrite } from '../commands/table/command.ts';
import { execId, flagsOf, fullNames, handlerOf, singleKeyOf } from '../commands/table/table.ts';
import type { LogControl } from '../effects/log-control.ts';
import { payer } from '../keyspace/accounts.ts';
import { changeMark } from '../keyspace/change-mark.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { allowance, endAllowance, growth } from '../memory/growth.ts';
import { errnoText } from '../base/errno-text.ts';
import { defect } from '../protocol/defect-errors.ts';
import * as errors from '../protocol/errors.ts';
import type { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Accounting } from './accounting.ts';
import { type CommandUse, countsTime, countsTraffic } from './command-use.ts';
import type { Debts } from './debts.ts';
import { defectOf, isDataWhole } from './defects.ts';
import type { EffectReaders } from './effect-readers.ts';
import type { MemoryGuard } from '../eviction/memory-guard.ts';
import { reservedBytesOf } from '../eviction/queued-writes.ts';
import { assertHeldDataStays, forbiddenRemovals } from './held-data.ts';
import { refuseImportWrite, tripImportGuards } from './import-writes.ts';
import { logsOrdinarySizes, reportIfLarge } from './large-commands.ts';
import { freeAllUnlinked } from './memory-limit.ts';
import { redirectMoving } from './moving-slot.ts';
import { noteReadKeys } from './read-keys.ts';
import { replyAbandoned, type ReplyStream } from './reply-stream.ts';
import type { ShardParts } from './shard-parts.ts';
import type { Waiters } from './waiters.ts';

/** These bits, beside those of CommandUse, say what else is done for the commands of a run: `Accounting.extras`. */
export const Extra = {
  /** The client is told when what it reads changes. */
  reads: 1 << 8,
  /** Clients wait for keys, or the run's may have to. */
  waits: 1 << 9,
  /** The client is an import, whose writes are guarded. */
  imports: 1 << 10,
} as const;

export interface ExecutorParts {
  readonly call: Call;
  readonly reply: ReplyWriter;
  readonly stream: ReplyStream;
  readonly accounting: Accounting;
  readonly use: CommandUse;
  readonly readers: EffectReaders;
  readonly waiters: Waiters;
  readonly memory: MemoryGuard;
  readonly debts: Debts;
  readonly handover: { readonly suspended: unknown };
}

export class Executor {
  /** Whether the next run belongs to the same transaction of a primary. No client is served and no key evicted then. */
  isMidTransaction = false;
  /** Whether commands of the run in hand may be large enough to be logged before their reply has filled a record. */
  #looksAtSizes = false;
  /** Some of the run's commands may be refused: memory is limited, or effects cannot be saved. */
  #isLimited = false;
  /** Routed commands of a primary are never refused, since that could leave a part of a transaction. */
  #mayRefuse = true;
  /** Whether the command in hand has carried others, which have counted what they have changed. */
  #hasParts = false;
  #isForWaiter = false;
  /** The memory that a handler has last asked for in vain. */
  #lackedBytes: Float = 0;
  readonly #shard: ShardParts;
  readonly #parts: ExecutorParts;
  readonly #call: Call;
  readonly #reply: ReplyWriter;
  readonly #stream: ReplyStream;
  readonly #accounting: Accounting;
  readonly #logControl: LogControl;

  constructor(shard: ShardParts, parts: ExecutorParts) {
    this.#shard = shard;
    this.#parts = parts;
    this.#call = parts.call;
    this.#reply = parts.reply;
    this.#stream = parts.stream;
    this.#accounting = parts.accounting;
    this.#logControl = shard.effectWriters[shard.index]!.log.control;
  }

  /** Begins a run of commands. `isBig`: they are not in the ring, and may be large. */
  begin(isBig: boolean, mayRefuse: boolean): void {
    this.#mayRefuse = mayRefuse;
    this.#looksAtSizes = !this.#accounting.isInternal && (isBig || logsOrdinarySizes(this.#shard.control.settings));
    const { memory, settings } = this.#shard.control;
    const compressesAll = settings[Setting.allCold] === 1 && settings[Setting.valueCompression] === 1;
    this.#isLimited = memory.isLimited || compressesAll || this.#saveError() !== 0;
  }

  /** Executes a command, unless it has to be refused or redirected. Returns false if a read needs exclusive locks. */
  execute(): boolean {
    const call = this.#call;
    if (call.sharesLocks) return this.#executeShared();
    if (this.#isLimited || this.#accounting.extras !== 0 || call.presencePolicy !== 0) {
      this.executeWithExtras();
    } else {
      this.executeAllowed();
      if (growth.isDue) this.#payDebts();
    }
    return true;
  }

  /** Executes a command, does what there is to do beside it, and serves those who have waited for it. */
  executeWithExtras(): void {
    const call = this.#call;
    const { id, db } = call;
    const before = this.#stream.written(this.#reply);
    takeLines(call);
    const isRedirected = call.presencePolicy !== 0 && redirectMoving(call);
    let reservedBytes = this.#isLimited && !isRedirected ? reservedBytesOf(call) : 0;
    const isImport = (this.#accounting.extras & Extra.imports) !== 0;
    if (isRedirected || (isImport && refuseImportWrite(call)) || (this.#isLimited && !this.#isAllowed(flagsOf[id]!))) {
      this.#countRejected();
    } else {
      // A transaction may yet be aborted.
      if (id !== execId) showLines(call);
      if (this.#isLimited && id !== execId && call.nowMs !== 0) this.#executeWithinProcess(reservedBytes > 0);
      else this.executeAllowed();
    }
    dropLines();
    if (assertsAll && this.#isLimited && this.#mayRefuse && !isRedirected) this.#parts.memory.assertMargin(call);
    if (call.failed) reservedBytes = 0;
    const { extras } = this.#accounting;
    if ((extras & countsTraffic) !== 0) this.#parts.use.countTraffic(this.#stream.written(this.#reply) - before);
    if ((extras & Extra.reads) !== 0) noteReadKeys(this.#call);
    if ((extras & Extra.waits) !== 0) this.#parts.waiters.serve();
    // These come last, so that a client which tracks the keys that it has read learns of their expiry or eviction.
    if (growth.isDue) this.#payDebts();
    if (!this.#isLimited || this.#parts.handover.suspended !== undefined) return;
    if (this.isMidTransaction) return this.#parts.memory.afterInnerCommand(call);
    this.#parts.memory.makeAllCold(this.#shard.keyspaces[this.#shard.index]!);
    this.#parts.memory.afterCommand(call, id, db, reservedBytes);
  }

  /** Executes a client's command, which until its first write gets the OOM error for memory that the process lacks. */
  #executeWithinProcess(grows: boolean): void {
    allowance.mayRefuse = true;
    processRoom.check = this.#parts.memory.room.assure;
    // A read may build its result in the arena, as SUNION does.
    const isRead = (flagsOf[this.#call.id]! & CommandFlag.readonly) !== 0;
    if (grows || isRead) allowance.pages = this.#shard.control.memory.process.commandPages || -1;
    try {
      this.executeAllowed();
    } finally {
      endAllowance();
    }
  }

  /** Executes the rest of a script that a door has admitted. */
  executeResumed(): void {
    this.#mayRefuse = false;
    this.executeWithExtras();
  }

  /** Executes a read under shared locks, which changes nothing. One that needs exclusive locks leaves no trace. */
  #executeShared(): boolean {
    const call = this.#call;
    const position = this.#reply.pos;
    changeMark.isSet = false;
    call.lookUps.clear();
    try {
      handlerOf[call.id]!(call);
      if (call.needsExclusiveLocks && singleKeyOf[call.id] === 1) this.#repeatDecompressed(position);
    } catch (error) {
      if (!this.#recover(error, this.#stream.opened, position)) call.needsExclusiveLocks = true;
    }
    if (assertsAll) assert(!changeMark.isSet, 'a read under shared locks changes nothing');
    if (call.needsExclusiveLocks) {
      this.#reply.pos = position;
      return (call.needsExclusiveLocks = false);
    }
    call.lookUps.addTo(call.stats, call.db);
    if (call.failed) call.stats.countFailed(call.id);
    const replyBytes = this.#reply.pos - position;
    if (this.#looksAtSizes || replyBytes > maxRingCommandBytes) {
      if (!this.#accounting.isInternal) reportIfLarge(call, replyBytes, this.#shard.onLarge);
    }
    return true;
  }

  #repeatDecompressed(position: number): void {
    const call = this.#call;
    this.#reply.pos = position;
    call.failed = false;
    readCompressed(call, 1, handlerOf[call.id]!);
  }

  /** Executes a command that another one carries. */
  executePart(): void {
    const accounting = this.#accounting;
    const { extras } = accounting;
    const isQuick = accounting.beginPart();
    const before = extras === 0 ? 0 : this.#stream.written(this.#reply);
    const hasChanged = changeMark.isSet;
    this.executeAllowed();
    if (growth.isDue) this.#parts.debts.payAfterInnerCommand();
    if (this.#isLimited) this.#parts.memory.afterInnerCommand(this.#call);
    this.#hasParts = true;
    if (hasChanged) changeMark.isSet = true;
    if (isQuick) return accounting.addQuickPart(this.#call.id);
    accounting.endSlowPart();
    if ((extras & countsTraffic) !== 0) this.#parts.use.countTraffic(this.#stream.written(this.#reply) - before);
    if ((extras & countsTime) !== 0) this.#parts.use.countTime();
    if ((extras & Extra.reads) !== 0) noteReadKeys(this.#call);
    return undefined;
  }

  /** Executes an admitted command. If memory runs out, it is tried again for as long as there is some to free. */
  executeAllowed(): void {
    const call = this.#call;
    const { opened } = this.#stream;
    const position = this.#reply.pos;
    const written = this.#stream.written(this.#reply);
    changeMark.isSet = this.#hasParts = allowance.isReserved = false;
    const removals = assertsAll ? forbiddenRemovals(call) : 0;
    for (let isFirst = true; !this.#callHandler(opened, position); isFirst = false) {
      if (this.#stream.opened === opened && this.#makeRoom(isFirst)) continue;
      this.#answerInstead(errors.oom, opened, position);
      break;
    }
    if (assertsAll && !this.#hasParts) assertHeldDataStays(call, removals);
    const { stats } = this.#shard;
    if (call.failed) stats.countFailed(call.id);
    if (changeMark.isSet && !this.#hasParts) {
      const count = changeCountOf(call);
      stats.f64[Counter.changes]! += count;
      if (call.control.importGuards.areUsed && count > 0 && this.#isOfOrdinaryClient()) tripImportGuards(call);
    }
    const replyBytes = this.#stream.written(this.#reply) - written;
    if (this.#looksAtSizes || (replyBytes > maxRingCommandBytes && !this.#accounting.isInternal)) {
      reportIfLarge(call, this.#stream.isPostponed ? -1 : replyBytes, this.#shard.onLarge);
    }
  }

  /**
   * Returns the error for a command with these flags; '' if it may be executed. The door refuses most writes before. Those that were under way
   * when the disk filled up end here.
   */
  refusalOf(flags: number): string {
    if ((flags & CommandFlag.write) === 0) return '';
    const saveError = this.#saveError();
    if (saveError !== 0) return errors.misconfAof(errnoText(saveError));
    return (flags & CommandFlag.denyoom) !== 0 && this.#parts.memory.refuses(this.#call) ? errors.oom : '';
  }

  assertKeyIsHeld(): void {
    const call = this.#call;
    const key = singleKeyOf[call.id]!;
    if (key === 0 || key >= call.argc) return;
    const shard = keySlot(call.bytes, call.offset(key), call.length(key)) % this.#shard.keyspaces.length;
    const isHeld = call.participants.includes(shard) && this.#shard.control.locks.isHeld(shard);
    assert(isHeld, 'a key is used in its own shard, under the lock of that');
  }

  /** Returns why effects cannot be saved, as an errno; 0 if they can be, or need not be. */
  #saveError(): number {
    const control = this.#logControl;
    if (!control.hasRefusal) return 0;
    return this.#shard.effectWriters[this.#shard.index]!.enabled ? control.refusal : control.staleError;
  }

  /** Answers with an error what must not be executed. */
  #isAllowed(flags: number): boolean {
    this.#parts.memory.makeAllCold(this.#shard.keyspaces[this.#shard.index]!);
    if (!this.#mayRefuse || (flags & CommandFlag.write) === 0) return true;
    const refusal = this.refusalOf(flags) || (this.#parts.memory.fullDatabase(this.#call) < 0 ? '' : errors.oom);
    if (refusal !== '') this.#call.fail(refusal);
    return refusal === '';
  }

  /** Executes the command of a waiting client, within the run of another. */
  executeForWaiter(): void {
    this.#isForWaiter = true;
    this.executeAllowed();
    this.#isForWaiter = false;
  }

  #isOfOrdinaryClient(): boolean {
    const { extras, isInternal } = this.#accounting;
    return this.#isForWaiter || ((extras & Extra.imports) === 0 && !isInternal);
  }

  /** A suspended script has not ended. */
  #payDebts(): void {
    if (this.#parts.handover.suspended === undefined) this.#parts.debts.payAfterCommand();
    else this.#parts.debts.payAfterInnerCommand();
  }

  #countRejected(): void {
    this.#shard.stats.countRejected(this.#call.id);
    this.#accounting.uncalled++;
  }

  /** Returns false if memory ran out, which leaves all as it was; `opened` and `position` are where the reply begins. */
  #callHandler(opened: number, position: number): boolean {
    const call = this.#call;
    const { loans } = this.#parts.memory;
    const outer = loans.begin((flagsOf[call.id]! & CommandFlag.readonly) !== 0);
    try {
      if (this.#parts.readers.keepsKeys && (flagsOf[call.id]! & mayWrite) !== 0) this.#shard.taps.keep(call);
      payer.db = call.db;
      const result: unknown = handlerOf[call.id]!(call);
      if (assertsAll) assert(!(result instanceof Promise), 'a command has ended when its handler returns');
      return true;
    } catch (error) {
      return this.#recover(error, opened, position);
    } finally {
      loans.end(outer);
    }
  }

  /** After the first try, the only unlinked value is the part that the failed command has built. */
  #makeRoom(isFirst: boolean): boolean {
    const call = this.#call;
    const hasFreed = freeAllUnlinked(call.heldKeyspaces());
    return (hasFreed && isFirst) || this.#parts.memory.room.widenAllowance(call, this.#lackedBytes);
  }

  /** Answers for a handler that has thrown, unless memory has run out. */
  #recover(error: unknown, opened: number, position: number): boolean {
    this.#reply.endAllDeferred();
    if (error === replyAbandoned) return true;
    const isUndeclared = error instanceof UndeclaredKeyError;
    const isUnreadable = error instanceof ColdReadError;
    const isExpected = isUndeclared || isUnreadable || error instanceof ArenaFullError;
    if (!isExpected) return this.#answerDefect(error, opened, position);
    this.#call.effects.endTransaction();
    if (isUndeclared) return this.#answerInstead(error.message, opened, position);
    if (isUnreadable) return this.#answerInstead(errors.unreadableValue, opened, position);
    if (this.#stream.opened === opened) this.#reply.pos = position;
    this.#lackedBytes = error.bytes;
    return false;
  }

  #answerDefect(error: unknown, opened: number, position: number): true {
    const call = this.#call;
    if (this.#shard.onDefect === undefined || !isDataWhole(call)) throw error;
    this.#shard.onDefect(defectOf(call, error));
    call.effects.endTransaction();
    return this.#answerInstead(defect(fullNames[call.id]!), opened, position);
  }

  /** Answers with an error in place of what there is of the reply, which is cut off if a part of it has left. */
  #answerInstead(text: string, opened: number, position: number): true {
    if (this.#stream.opened === opened) {
      this.#reply.pos = position;
      this.#call.fail(text);
    } else {
      this.#stream.cut();
    }
    return true;
  }
}
