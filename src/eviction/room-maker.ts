/**
 * Makes room at once, for a load or for one large write, which cannot wait for the workers. It frees memory without
 * evicting, in the shards that the call holds and those that it can lock. Entries may move.
 */
import { commandBytesMin } from '../channel/process-memory.ts';
import type { Call } from '../commands/call/call.ts';
import type { ShardCommand } from '../commands/table/command.ts';
import { rows } from '../commands/table/table.ts';
import { allDatabases } from '../keyspace/candidates.ts';
import { changeMark } from '../keyspace/change-mark.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { PAGE_BYTES } from '../memory/layout.ts';
import { allowance, endAllowance } from '../memory/growth.ts';
import { End, type Freeing } from './freeing.ts';
import { Way } from './limit.ts';
import { reservedBytesOf } from './queued-writes.ts';
import type { FreeingParts } from './shard-access.ts';

/** A write also needs a slab for each size of its small blocks. */
const bytesPerStep = 2 ** 20;

export class RoomMaker {
  readonly #freeing: Freeing;
  readonly #parts: FreeingParts;

  constructor(freeing: Freeing, parts: FreeingParts) {
    this.#freeing = freeing;
    this.#parts = parts;
  }

  /** Keeps all limits, with room for `wantedBytes` more. Returns false if that has to wait for shards that are busy. */
  forLoad(call: Call, wantedBytes: number): boolean {
    const freeing = this.#freeing;
    let isBlocked = false;
    this.#begin(call);
    for (const limit of freeing.limits.of(allDatabases)) {
      const roomBytes = limit.db === allDatabases ? wantedBytes : 0;
      freeing.toGoal(limit, limit.shortBytes - roomBytes, Way.compress, Infinity);
      const end = freeing.toGoal(limit, limit.bytes - roomBytes, Way.move, Infinity);
      isBlocked ||= end === End.blocked && limit.usedBytes + roomBytes > limit.bytes + limit.halfMarginBytes;
      limit.grownBytes = 0;
    }
    this.#parts.access.call = undefined;
    return !isBlocked;
  }

  /**
   * Compresses values for a write that its allowance has refused a block of `lackedBytes`, and adds what that saves to
   * the allowance. Returns whether the write is worth another try.
   */
  widenAllowance(call: Call, lackedBytes: number): boolean {
    const { pages } = allowance;
    if (pages < 0) return false;
    const lackingBytes = Math.max(lackedBytes, expectedBytesOf(call)) - pages * PAGE_BYTES;
    // A write of many small blocks may need any multiple of what it has had.
    const wantedBytes =
      lackingBytes > 0 ? lackingBytes + bytesPerStep : Math.max(bytesPerStep, (pages * PAGE_BYTES) / 4);
    endAllowance();
    const savedPages = Math.floor(this.#compress(call, wantedBytes) / PAGE_BYTES);
    allowance.mayRefuse = true;
    allowance.pages = pages + savedPages;
    return savedPages > 0;
  }

  /** Does the work of `assureProcessRoom`. The command's allowance keeps only what the process has left then. */
  readonly assure = (bytes: number): void => {
    if (bytes <= commandBytesMin || !allowance.mayRefuse || allowance.isReserved || changeMark.isSet) return;
    const leftBytes = this.#parts.control.memory.process.leftBytes() - bytes;
    if (leftBytes < 0) throw new ArenaFullError(bytes);
    allowance.pages = Math.min(allowance.pages, Math.floor(leftBytes / PAGE_BYTES));
  };

  /** Allows a write all that the process leaves for the data, since the write gives up its request meanwhile. */
  allowAllRoom(): void {
    const { roomBytes, goalBytes, criticalBytes } = this.#parts.control.memory.process;
    const usedBytes = this.#freeing.limits.maxmemory?.liveBytes() ?? Infinity;
    const leftBytes = roomBytes[0]! + criticalBytes - goalBytes - usedBytes;
    allowance.pages = Math.max(allowance.pages, Math.floor(leftBytes / PAGE_BYTES));
  }

  /** Whether the process has the memory that a client's transaction is known to need, or compression can gain it. */
  admitsTransaction(exec: Call): boolean {
    const { commandBytes } = exec.control.memory.process;
    if (commandBytes === 0 || exec.nowMs === 0) return true;
    const lackingBytes = exec.sumOverParts(expectedBytesOf) - commandBytes;
    return lackingBytes <= 0 || this.#compress(exec, lackingBytes) >= lackingBytes;
  }

  /** Compacts the shards, and returns their free pages to the system. */
  giveBack(call: Call): void {
    const { access, keyspaces } = this.#parts;
    this.#begin(call);
    for (const { shard } of keyspaces) {
      if (!access.lock(shard)) continue;
      access.giveBack?.(shard);
      access.unlock(shard);
    }
    access.call = undefined;
  }

  /** Returns the bytes that it has saved. It does nothing if the values that are left cannot be enough. */
  #compress(call: Call, wantedBytes: number): number {
    const limit = this.#freeing.limits.maxmemory;
    if (limit === undefined || limit.plainBytes() < wantedBytes) return 0;
    const bytes = limit.liveBytes();
    this.#begin(call);
    this.#freeing.toGoal(limit, bytes - wantedBytes, Way.compress, Infinity);
    this.giveBack(call);
    return Math.max(0, bytes - limit.liveBytes());
  }

  #begin(call: Call): void {
    const { access } = this.#parts;
    for (const keyspace of call.heldKeyspaces()) this.#freeing.limits.report(keyspace);
    access.call = call;
    access.isUrgent = false;
  }
}

function expectedBytesOf(call: Call): number {
  return reservedBytesOf(call) + ((rows[call.id] as ShardCommand).addedBytes?.(call) ?? 0);
}
