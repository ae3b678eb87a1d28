/** When a thread frees memory (freeing.ts), and which commands it refuses. Each door and each worker has one. */
import { assert, assertsAll } from '../base/assert.ts';
import { Setting } from '../channel/control.ts';
import { keysOf } from '../commands/call/call-keys.ts';
import type { Call } from '../commands/call/call.ts';
import { select } from '../commands/connection/connection-state.ts';
import { CommandFlag, followsLinks, leavesValues, type ShardCommand } from '../commands/table/command.ts';
import { execId, flagsOf, Place, placeOf, rows, singleKeyOf } from '../commands/table/table.ts';
import { planWord } from '../commands/transactions/plan.ts';
import { allDatabases } from '../keyspace/candidates.ts';
import { isCold, isOnDisk } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { Request } from '../protocol/request.ts';
import { ColdLoans } from './cold-loans.ts';
import { ColdUpkeep } from './cold-upkeep.ts';
import { End, Freeing } from './freeing.ts';
import { compressionModeOf } from './compression-mode.ts';
import { sweepAll } from './key-sweep.ts';
import { type Limit, Way } from './limit.ts';
import type { Limits } from './limits.ts';
import { needsMemory } from './queued-writes.ts';
import { RoomMaker } from './room-maker.ts';
import type { FreeingParts } from './shard-access.ts';

/** Holds 1 for the commands that put a key into a database which an argument names. */
const namesTarget = Uint8Array.from(rows, (row) => Number((row as ShardCommand).changesOtherDatabases === true));
/** Holds 1 for the commands that use no other database than their client's, as scripts and transactions may. */
const staysInDatabase = Uint8Array.from(flagsOf, (flags, id) => {
  const isPlain =
    (flags & (CommandFlag.write | CommandFlag.readonly)) !== 0 && (flags & CommandFlag.no_mandatory_keys) === 0;
  return Number(isPlain && namesTarget[id] === 0 && placeOf[id] !== Place.everyShard);
});
/** Holds 1 for the commands that use no other key than their first argument. */
const usesOneShard = Uint8Array.from(rows, (row, id) =>
  Number(singleKeyOf[id] === 1 && (flagsOf[id]! & followsLinks) === 0 && !('readsOtherKeys' in row)),
);
const selectId = rows.indexOf(select);
const growingWrite = CommandFlag.write | CommandFlag.denyoom;
const openScript = CommandFlag.no_mandatory_keys | CommandFlag.may_replicate;
const request = new Request();
/** A worker that has more to free keeps the job if it goes on within this time. */
const claimMs = 250;
const compressionStepMs = 0.5;

/** Returns the database whose memory a client's command may change, or `allDatabases`. */
export function databaseOf(id: number, db: number): number {
  return staysInDatabase[id] === 1 ? db : allDatabases;
}

export class MemoryGuard {
  readonly limits: Limits;
  readonly loans: ColdLoans;
  readonly room: RoomMaker;
  readonly #parts: FreeingParts;
  readonly #settings: Float64Array;
  readonly #freeing: Freeing;
  #selectedDb = -1;
  #fullDb = -1;
  #isJudgingParts = false;
  /** The end of this worker's last claim. */
  #claimedUntilMs = -Infinity;

  constructor(parts: FreeingParts) {
    this.#parts = parts;
    this.#settings = parts.control.settings;
    this.#freeing = new Freeing(parts);
    this.limits = this.#freeing.limits;
    this.room = new RoomMaker(this.#freeing, parts);
    this.loans = new ColdLoans(this.limits, parts.control);
    for (const { compressed } of parts.keyspaces) compressed.isMemoryShort = this.limits.isShort;
  }

  // With no lock held.

  /** Frees memory for a moment, for each exceeded limit of a database. Returns the highest End among them. */
  free(db: number = allDatabases, isWorker = false): End {
    const limits = this.limits.of(db);
    let highest: End = End.done;
    for (let i = 0; i < limits.length; i++) {
      if (highest < End.blocked && limits[i]!.awaitsProcess()) highest = End.blocked;
      if (!limits[i]!.isExceeded()) continue;
      const budgetMs = budgetMsOf(this.#settings[Setting.evictionTenacity]!);
      const end = !isWorker && limits[i]!.canAwaitWalk() ? End.blocked : this.#freeing.toLimit(limits[i]!, budgetMs);
      if (end > highest) highest = end;
    }
    return highest;
  }

  /**
   * Does what `free` does, and then compresses while memory is short, unless another worker is at it, which then goes
   * on to the end. A round samples all shards, so several workers would find each other's locks taken, and throw their
   * rounds away. If they took turns, V8 would compile the same code for each.
   */
  freeAsWorker(): End {
    const { memory } = this.#parts.control;
    const limits = this.limits.of(allDatabases);
    const isNeeded = limits.some((limit) => limit.isExceeded() || limit.wantsCompression());
    if (!isNeeded || !memory.tryBeginFreeing()) return End.done;
    try {
      const end = this.free(allDatabases, true);
      this.#claimedUntilMs = memory.claimedUntilMs[0] = end < End.blocked ? 0 : this.#parts.clock.uptimeMs() + claimMs;
      const short = end < End.blocked ? limits.find((limit) => limit.wantsCompression()) : undefined;
      return short === undefined ? end : this.#freeing.toGoal(short, short.shortBytes, Way.compress, compressionStepMs);
    } finally {
      memory.endFreeing();
    }
  }

  /** Whether `freeAsWorker` would find work. */
  hasWork(): boolean {
    const canFree = this.limits.of(allDatabases).some(hasWorkForWorker);
    return canFree && !this.#parts.control.memory.isWorkerFreeing && !this.isLeftToWorker();
  }

  /** Whether another thread, a worker, is in the middle of freeing more than one step can. */
  isLeftToWorker(): boolean {
    const { control, clock } = this.#parts;
    const untilMs = control.memory.claimedUntilMs[0]!;
    return untilMs !== 0 && untilMs !== this.#claimedUntilMs && untilMs > clock.uptimeMs();
  }

  // With the locks of a command.

  /** Whether maxmemory refuses a command that needs memory. A primary's commands are never refused. */
  refuses(call: Call): boolean {
    if (this.#isInAdmittedSteps(call)) return false;
    const isFull = this.limits.maxmemory?.refusesWrites(this.#isSingleCommand(call)) === true;
    return (isFull || (call.id === execId && !this.room.admitsTransaction(call))) && !this.#isFromPrimary(call);
  }

  /** Returns the database that a command would add to although it is full, or -1. Cold values count too. */
  fullDatabase(call: Call): number {
    if (!call.control.memory.isLimited || this.#isFromPrimary(call) || this.#isInAdmittedSteps(call)) return -1;
    if (call.id === execId) return this.#fullDatabaseOfParts(call);
    // A script may begin with a pop, and go on to add any amount.
    if (call.isMade && this.limits.maxmemory?.isBeyondProcess() === true) return call.db;
    const grows = (flagsOf[call.id]! & CommandFlag.denyoom) !== 0;
    if (!grows && this.#lacksRoomForColdValue(call)) return call.db;
    const db = namesTarget[call.id] === 1 ? targetOf(call) : grows ? call.db : -1;
    return db >= 0 && this.limits.isDatabaseFull(db, this.#isSingleCommand(call)) ? db : -1;
  }

  /** Asserts that the command just executed has not added to memory which this thread had left beyond the margin. */
  assertMargin(call: Call): void {
    const { id } = call;
    if ((flagsOf[id]! & growingWrite) !== growingWrite || call.failed || !this.#isSingleCommand(call)) return;
    for (const limit of this.limits.of(namesTarget[id] === 1 ? targetOf(call) : call.db)) {
      assert(!limit.isOverdrawn, 'beyond the margin, writes wait or are refused');
    }
  }

  /**
   * Reports a command's shards. If it has taken memory above the ceiling, frees as much. `id`, `db` and
   * `reservedBytes` are the command's, since the call may have served blocked clients after it.
   */
  afterCommand(call: Call, id: number, db: number, reservedBytes: number): void {
    const isRead = (flagsOf[id]! & CommandFlag.readonly) !== 0;
    if (isRead && this.#settings[Setting.mayHaveCold] === 0) return;
    const limits = this.#report(call, databaseOf(id, db));
    for (let i = 0; i < limits.length; i++) {
      const limit = limits[i]!;
      limit.grownBytes += limit.overdraftBytes;
      if (limit.isOwedMemory()) {
        const isOwed = this.#giveBack(call, limit, Way.evict) === End.blocked && this.#isSingleCommand(call);
        // The cold values of a read must not have writes refused that have their reservations.
        const owedBytes = isRead ? Math.min(limit.grownBytes, limit.overdraftBytes) : limit.grownBytes - reservedBytes;
        limit.setOverdraft(isOwed ? Math.max(0, owedBytes) : 0);
      }
      limit.grownBytes = 0;
    }
  }

  /** The same between the commands of a script or a transaction, where values may go cold but no key may go. */
  afterInnerCommand(call: Call): void {
    if (this.#settings[Setting.mayHaveCold] === 0) return;
    const db = databaseOf(call.id, call.db);
    const limits = this.limits.of(db);
    // A script, a transaction or a piece of a primary's stream may hold all shards.
    const shard = usesOneShard[call.id] === 1 ? call.slot % call.keyspaces.length : -1;
    if (call.participants.includes(shard)) this.limits.report(call.keyspaces[shard]!, db);
    else this.#report(call, db);
    for (let i = 0; i < limits.length; i++) {
      if (!limits[i]!.isOwedMemory()) continue;
      this.#report(call, db);
      this.#giveBack(call, limits[i]!, Way.move);
    }
  }

  /** Under DEBUG SET-ALL-COLD, compresses all values of a locked shard or moves them to disk. */
  makeAllCold(keyspace: Keyspace): void {
    if (this.#settings[Setting.allCold] !== 1) return;
    const mode = compressionModeOf(this.#parts.control, false);
    if (this.#settings[Setting.valueCompression] === 1) sweepAll(keyspace, mode);
    if (keyspace.cold !== undefined) new ColdUpkeep(keyspace).moveAll();
  }

  /** Returns the limits to which it has reported. */
  #report({ participants }: Call, db: number): readonly Limit[] {
    const { keyspaces } = this.#parts;
    const limits = this.limits.of(db);
    for (let i = 0; i < participants.length; i++) this.limits.report(keyspaces[participants[i]!]!, db);
    return limits;
  }

  #giveBack(call: Call, limit: Limit, lastWay: Way): End {
    const { access } = this.#parts;
    // Rare: a command takes memory beyond the margin.
    access.call = call;
    access.isUrgent = limit.overdraftBytes > 0;
    const end = this.#freeing.toCeiling(limit, lastWay);
    access.call = undefined;
    assert(end !== End.timedOut, 'a command stays above the ceiling only if nothing can be freed now');
    if (assertsAll) {
      const isReported = call.heldKeyspaces().every((held) => limit.covers(held));
      assert(isReported || !this.limits.isCurrent(limit), 'a shard reports all its memory');
    }
    return end;
  }

  /** Whether the command is neither replayed nor a step of a transaction, whose next ones must not be refused. */
  #isSingleCommand(call: Call): boolean {
    return call.nowMs !== 0 && this.#settings[Setting.loneTransaction] === 0;
  }

  /**
   * A write such as LPOP is not refused at the limit. But it keeps the values that it brings back, unlike a read, and
   * these may have no way to go cold again.
   */
  #lacksRoomForColdValue(call: Call): boolean {
    if ((flagsOf[call.id]! & (CommandFlag.write | leavesValues)) !== CommandFlag.write) return false;
    return this.#isSingleCommand(call) && this.limits.of(call.db).some(refusesColdValues) && namesStuckValue(call);
  }

  /** Whether the call is that of a script in a transaction in steps. */
  #isInAdmittedSteps(call: Call): boolean {
    return this.#settings[Setting.loneTransaction] !== 0 && call.id !== execId && !this.#isJudgingParts;
  }

  #isFromPrimary(call: Call): boolean {
    return call.nowMs === 0 && this.#settings[Setting.followsPrimary] === 1;
  }

  /** A transaction is checked before the door has executed its SELECTs, so they are followed here. */
  #fullDatabaseOfParts(exec: Call): number {
    this.#selectedDb = this.#fullDb = -1;
    this.#isJudgingParts = true;
    exec.sumOverParts(this.#checkPart);
    this.#isJudgingParts = false;
    return this.#fullDb < 0 && this.#mightRefuseHalfway(exec) ? exec.db : this.#fullDb;
  }

  /**
   * On a full node a script is refused if its first write needs memory, as in Redis. That must not happen beside other
   * writes of a transaction.
   */
  #mightRefuseHalfway(exec: Call): boolean {
    const limit = this.limits.maxmemory;
    if ((exec.planWord(planWord.flags) & CommandFlag.may_replicate) === 0 || limit?.isFull() !== true) return false;
    if (exec.sumOverParts(countOpenScript) === 0) return false;
    if (this.#settings[Setting.loneTransaction] !== 0 || limit.isBeyondProcess()) return true;
    return exec.sumOverParts(countWriter) > 1;
  }

  readonly #checkPart = (call: Call): number => {
    const { databaseCount } = this.#parts.keyspaces[0]!;
    if (call.id === selectId && call.int(1) >= 0 && call.int(1) < databaseCount) this.#selectedDb = call.int(1);
    if (this.#selectedDb >= 0) call.db = this.#selectedDb;
    const isRefusedScript = this.limits.isDatabaseFull(call.db, false) && needsMemory(flagsOfPart(call));
    this.#fullDb = Math.max(this.#fullDb, isRefusedScript ? call.db : this.fullDatabase(call));
    return 0;
  };
}

/** Returns the CommandFlag bits of a command in a transaction, with those that a script declares. */
function flagsOfPart(part: Call): number {
  const { flagsOfCall } = rows[part.id] as ShardCommand;
  if (flagsOfCall === undefined) return part.flags;
  part.showRequest(request);
  const flags = flagsOfCall(request, part.flags, part.control.scripts);
  request.release();
  return flags;
}

/** Returns 1 for a script that does not declare whether it writes. */
function countOpenScript(part: Call): number {
  return Number((flagsOfPart(part) & openScript) === openScript);
}

function countWriter(part: Call): number {
  return (flagsOfPart(part) & CommandFlag.write) === 0 ? countOpenScript(part) : 1;
}

function hasWorkForWorker(limit: Limit): boolean {
  return limit.isExceeded() ? limit.nextWay() !== Way.none : limit.wantsCompression();
}

function refusesColdValues(limit: Limit): boolean {
  return limit.refusesColdValues();
}

function namesStuckValue(call: Call): boolean {
  const isStuck = call.control.settings[Setting.valueCompression] === 1 ? isOnDisk : isCold;
  const keys = keysOf(call);
  return Array.from({ length: keys.length }, (_, i) => keys.at(i)).some((key) => {
    const keyspace = call.keyspaceOf(key);
    const entry = keyspace.find(call.db, call.slotOf(key), call.bytes, call.offset(key), call.length(key));
    return entry !== 0 && isStuck(keyspace.arena, entry);
  });
}

/** Translates maxmemory-eviction-tenacity as Redis does: half a millisecond at 10, two minutes at 99. */
function budgetMsOf(tenacity: number): number {
  if (tenacity <= 10) return tenacity * 0.05;
  return tenacity < 100 ? 0.5 * 1.15 ** (tenacity - 10) : Infinity;
}

/** Returns the database into which COPY or MOVE puts its key; NaN if the argument is no number. */
function targetOf(call: Call): number {
  const { databases } = rows[call.id] as ShardCommand;
  if (Array.isArray(databases)) return call.int(databases[0] as number);
  const { option } = databases as { readonly option: string };
  for (let i = call.argc - 2; i > 2; i--) if (call.latin1(i).toLowerCase() === option) return call.int(i + 1);
  return call.db;
}
