/**
 * The one loop that frees memory, for maxmemory and for the limits of databases (docs/eviction.md).
 *
 * Each step takes the first way that any shard reports (limit.ts), in the shard that has the best victims
 * (victims.ts). If that way is only in busy shards, the loop never evicts instead.
 */
import { assert } from '../base/assert.ts';
import { freedBlocksPerStep, movedBytesPerStep } from '../base/capacities.ts';
import { Setting } from '../channel/control.ts';
import { ChangedKey } from '../effects/changed-key.ts';
import { KeyEvent } from '../effects/key-events.ts';
import { allDatabases } from '../keyspace/candidates.ts';
import { isBlessed, isOnDisk, keyLength, keyOffset } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { shrinkKey } from '../persistence/compress-value.ts';
import { ColdUpkeep } from './cold-upkeep.ts';
import { compressionModeOf } from './compression-mode.ts';
import { sweepSmallKeys } from './key-sweep.ts';
import { keepsKeys, type Limit, listOf, losslessWays, Way } from './limit.ts';
import { Limits } from './limits.ts';
import type { FreeingParts } from './shard-access.ts';
import { Victims } from './victims.ts';

/** Why the loop has ended: at its goal, with nothing left to free, at a passing obstacle, or at its deadline. */
export const End = { done: 0, exhausted: 1, blocked: 2, timedOut: 3 } as const;
export type End = (typeof End)[keyof typeof End];

/** A step goes on to this share of the limit below its goal, so that the next writes find room. */
const spareShare = 1 / 512;
/** Whatever the deadline, one step may choose victims and one take them. */
const stepsMin = 2;
/** A step compresses so many nodes of a list or a stream, which usually have 4 to 8 KB each. */
const nodesPerStep = 16;

export class Freeing {
  readonly limits: Limits;
  readonly #parts: FreeingParts;
  /** By list. */
  readonly #victims = new WeakMap<Limit, (Victims | undefined)[]>();
  readonly #changed = new ChangedKey();

  constructor(parts: FreeingParts) {
    this.limits = new Limits(parts);
    this.#parts = parts;
  }

  /** Frees memory down to the limit, for about `budgetMs` at most. */
  toLimit(limit: Limit, budgetMs: number): End {
    return this.#run(limit, false, Way.evict, this.#parts.clock.now() + budgetMs);
  }

  /**
   * Frees memory down to the ceiling, but no more than this thread has added. A cold value that wants room counts as
   * added, so that it can stay after its next read. It takes no way behind `lastWay`.
   */
  toCeiling(limit: Limit, lastWay: Way): End {
    limit.grownBytes += limit.wantedRoomBytes;
    const end = this.#run(limit, true, lastWay, Infinity);
    limit.grownBytes = Math.max(0, limit.grownBytes - limit.wantedRoomBytes);
    if (end === End.done || lastWay === Way.evict) limit.wantedRoomBytes = 0;
    return end;
  }

  /** Frees memory down to `goalBytes`, for about `budgetMs` at most. It takes no way behind `lastWay`, and no key. */
  toGoal(limit: Limit, goalBytes: number, lastWay: Way, budgetMs: number): End {
    const deadlineMs = this.#parts.clock.now() + budgetMs;
    for (let steps = 0; ; steps++) {
      limit.isExceeded();
      if (limit.usedBytes <= goalBytes) return End.done;
      const way = limit.nextWay();
      if (way === Way.none || way > lastWay) return End.exhausted;
      if (steps >= stepsMin && this.#parts.clock.now() >= deadlineMs) return End.timedOut;
      if (!this.limits.isCurrent(limit) || !this.step(limit, way, limit.usedBytes - goalBytes, true))
        return End.blocked;
    }
  }

  #run(limit: Limit, stopsAtCeiling: boolean, lastWay: Way, deadlineMs: number): End {
    // Room is made below the limit, since other commands may take half of the margin before the next read.
    const roomBytes = stopsAtCeiling && limit.wantedRoomBytes > 0 ? limit.wantedRoomBytes + limit.halfMarginBytes : 0;
    for (let steps = 0; ; steps++) {
      if (!limit.isExceeded() && roomBytes === 0) break;
      if (!this.limits.isCurrent(limit)) return End.blocked;
      const beyondBytes = limit.usedBytes + roomBytes - limit.ceilingBytes;
      const wantedBytes = stopsAtCeiling ? Math.min(beyondBytes, limit.grownBytes) : limit.usedBytes - limit.bytes;
      if (wantedBytes <= 0) break;
      const way = limit.nextWay();
      if (way === Way.none && keepsKeys(this.#parts)) limit.inherit();
      if (way === Way.none && limit.awaitsTrimming()) return End.blocked;
      if (way === Way.none || way > lastWay) return End.exhausted;
      if (way === Way.evict && this.#isMidTransaction()) return End.blocked;
      if (steps >= stepsMin && this.#parts.clock.now() >= deadlineMs) return End.timedOut;
      if (this.step(limit, way, wantedBytes, beyondBytes > 0)) continue;
      if (!stopsAtCeiling || !this.#stepAside(limit, way, wantedBytes)) return End.blocked;
    }
    return End.done;
  }

  /** Commands such as LPOP do not wait for memory, so their cold values have to go again by any open way. */
  #stepAside(limit: Limit, blockedWay: Way, wantedBytes: number): boolean {
    const isOpen = (way: Way): boolean => this.#parts.keyspaces.some((keyspace) => limit.offers(keyspace, way));
    const ways = losslessWays.filter((way) => way !== blockedWay && way !== Way.walk && isOpen(way));
    return ways.some((way) => this.step(limit, way, wantedBytes, true));
  }

  /** Does a bounded amount of work. Returns false at busy shards. If it `insists`, it takes victims from the others. */
  step(limit: Limit, way: Way, wantedBytes: number, insists: boolean): boolean {
    const { keyspaces, access } = this.#parts;
    const sweeps = way === Way.compress && limit.needsSweep() && limit.areOnlyHotValuesLeft();
    if (way < Way.compress || sweeps) return this.#tidyAnyShard(limit, way);
    const victims = this.#victimsOf(limit, way);
    if (victims.nextShard < 0) return victims.choose(insists);
    const keyspace = keyspaces[victims.nextShard]!;
    if (!limit.offers(keyspace, way) || !access.lock(keyspace.shard)) {
      victims.skipShard();
      return true;
    }
    this.limits.updateRules(keyspace);
    const goalBytes = limit.bytesIn(keyspace) - wantedBytes - Math.floor(limit.bytes * spareShare);
    const isDone = this.#takeVictims(limit, way, keyspace, goalBytes);
    this.limits.report(keyspace, limit.db);
    access.unlock(keyspace.shard);
    return isDone;
  }

  #tidyAnyShard(limit: Limit, way: Way): boolean {
    const { keyspaces, access, random, control } = this.#parts;
    const first = random.below(keyspaces.length);
    for (let i = 0; i < keyspaces.length; i++) {
      const keyspace = keyspaces[(first + i) % keyspaces.length]!;
      if (way === Way.compress && !keyspace.candidates.needsSweep) continue;
      if (!limit.offers(keyspace, way) || !access.lock(keyspace.shard)) continue;
      this.limits.updateRules(keyspace);
      if (way === Way.compress) sweepSmallKeys(keyspace, compressionModeOf(control), limit.mayEvict());
      else if (way === Way.walk) keyspace.candidates.walkOn();
      else if (limit.db === allDatabases) keyspace.unlinked.freeSome(freedBlocksPerStep);
      else keyspace.unlinked.freeSomeOf(limit.db, freedBlocksPerStep);
      this.limits.report(keyspace);
      access.unlock(keyspace.shard);
      return true;
    }
    return false;
  }

  /** Takes victims until a shard is down to `goalBytes`. Returns false at one that this thread must not evict. */
  #takeVictims(limit: Limit, way: Way, keyspace: Keyspace, goalBytes: number): boolean {
    const { clock } = this.#parts;
    const victims = this.#victimsOf(limit, way);
    let movedBytes = 0;
    victims.readClock();
    do {
      const entry = victims.take(keyspace);
      const { db, slot } = victims;
      if (entry === 0) break;
      if (way === Way.evict) {
        const wasOnDisk = isOnDisk(keyspace.arena, entry);
        if (!this.#evict(keyspace, db, slot, entry)) return false;
        // That frees hardly any memory, but may have made room for another value.
        if (wasOnDisk && limit.nextWay() !== Way.evict) break;
        continue;
      }
      movedBytes += keyspace.entryBytes(entry);
      if (way === Way.compress) this.#compress(keyspace, db, slot, entry);
      else if (!new ColdUpkeep(keyspace).store(db, slot, entry, clock)) break;
    } while (limit.bytesIn(keyspace) > goalBytes && movedBytes < movedBytesPerStep && !keyspace.unlinked.hasAny);
    return true;
  }

  /** A list or a stream with further plain nodes stays a candidate. */
  #compress(keyspace: Keyspace, db: number, slot: number, entry: number): void {
    const mode = compressionModeOf(this.#parts.control);
    for (let left = nodesPerStep; left > 0 && shrinkKey(keyspace, db, slot, entry, mode); left--);
  }

  #evict(keyspace: Keyspace, db: number, slot: number, entry: number): boolean {
    // A pause, a change of role and a transaction in steps rely on this check under the lock.
    if (keepsKeys(this.#parts) || this.#isMidTransaction()) return false;
    const sink = this.#parts.access.sinkFor(keyspace.shard, slot, entry);
    if (sink === undefined) return false;
    const { arena } = keyspace;
    const { effects, stats } = sink;
    const offset = keyOffset(arena, entry);
    const length = keyLength(arena, entry);
    assert(db < keyspace.databaseCount && !isBlessed(arena, entry), 'an evicted key is visible and not blessed');
    effects.change(KeyEvent.evicted, this.#changed.at(db, slot, arena.u8, offset, length));
    // Bug switch eviction-is-not-logged: skip.
    effects.command(db, 'DEL', 1);
    // Bug switch eviction-is-not-logged: skip.
    effects.bytes(arena.u8, offset, length);
    stats.countEviction(db);
    keyspace.remove(db, slot, entry);
    return true;
  }

  /** A transaction with commands about the node holds no locks between its steps. */
  #isMidTransaction(): boolean {
    return this.#parts.control.settings[Setting.loneTransaction] === 1;
  }

  #victimsOf(limit: Limit, way: Way): Victims {
    let byList = this.#victims.get(limit);
    if (byList === undefined) this.#victims.set(limit, (byList = [undefined, undefined, undefined]));
    return (byList[listOf(way)] ??= new Victims(this.#parts, this.limits, limit, way));
  }
}
