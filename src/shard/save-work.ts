/** The work that snapshots and change feeds add to a command, in the elements of work-bound.ts: its keys are saved before they change or expire. */
import { shortElements } from '../base/capacities.ts';
import { empty } from '../base/empty.ts';
import type { Call } from '../commands/call/call.ts';
import { UndeclaredKeyError } from '../commands/call/undeclared-key.ts';
import { mayWrite, type ShardCommand } from '../commands/table/command.ts';
import { execId, flagsOf, Place, placeOf, rows, singleKeyOf } from '../commands/table/table.ts';
import { expiryFlag, expiryMs, fieldExpiryFlag } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { Request } from '../protocol/request.ts';
import { keysOf } from '../commands/call/call-keys.ts';
import { bytesToSave } from './key-walk.ts';
import type { ThreadTaps } from './thread-taps.ts';
import { isScript } from './work-bound.ts';

/** Short work may save 256 KB, for which a snapshot's log always has room (snapshot-share.ts). */
const savedBytesPerElementMin = 8;
/**
 * Each command saves up to so much while there is room. That takes some milliseconds, once for each key. A worker would
 * take as long, and commands over several shards would wait for it all the same.
 */
const savedBytesMax = 4 * 2 ** 20;
/** Keys that expire within this time may be over when the command is executed. */
const soonMs = 100;
/** A smaller key counts for each command that writes it, which keeps the list of the others short. */
const listedBytesMin = 16 * 1024;

export class SaveWork {
  readonly #taps: ThreadTaps;
  readonly #request = new Request();
  /** The shard and the entry of each large key that has been counted. A snapshot saves a key only once. */
  readonly #counted: number[] = [];
  readonly #oneShard = [0];

  constructor(taps: ThreadTaps) {
    this.#taps = taps;
  }

  /** Returns the bound for the command that the call points at; Infinity if there is none. Nothing changes. */
  of(call: Call): number {
    this.begin();
    return this.ofNext(call);
  }

  /** Begins commands that are executed together. */
  begin(): void {
    empty(this.#counted);
  }

  /** Returns what `of` does, less the keys of the commands since `begin`. */
  ofNext(call: Call): number {
    return this.#taps.areOpenOn(call.participants) ? this.#ofCommand(call) : 0;
  }

  /** Whether a door may evict a key of a shard that has a snapshot open, which saves the key first. */
  admitsEviction(keyspace: Keyspace, entry: number): boolean {
    if (!this.#taps.admitDoor(keyspace.shard)) return false;
    this.#oneShard[0] = keyspace.shard;
    return this.#elementsFor(bytesToSave(keyspace, entry), this.#oneShard) <= shortElements;
  }

  readonly #ofCommand = (call: Call): number => {
    if (call.id === execId) return call.sumOverParts(this.#ofCommand);
    const writes = (flagsOf[call.id]! & mayWrite) !== 0;
    if (writes && this.#mayChangeOtherKeys(call)) return Infinity;
    const keys = keysOf(call);
    let bytes = 0;
    try {
      for (let i = 0; i < keys.length; i++) bytes += this.#bytesOfKey(call, keys.at(i), writes);
    } catch (error) {
      if (!(error instanceof UndeclaredKeyError)) throw error;
      return Infinity;
    }
    return this.#elementsFor(bytes, call.participants);
  };

  /** The one limit: short work saves as much as the logs have room for, within the bounds above. */
  #elementsFor(bytes: number, shards: readonly number[]): number {
    if (bytes === 0) return 0;
    if (bytes > savedBytesMax) return Infinity;
    const roomPerElement = Math.floor(this.#taps.roomToSave(shards) / shortElements);
    return Math.ceil(bytes / Math.max(savedBytesPerElementMin, roomPerElement));
  }

  #mayChangeOtherKeys(call: Call): boolean {
    const { changesOtherDatabases, readsOtherKeys } = rows[call.id] as ShardCommand;
    if (placeOf[call.id] === Place.everyShard || changesOtherDatabases === true) return true;
    // Each command of a script is counted when it is called.
    if (readsOtherKeys === undefined || isScript(call.id)) return false;
    call.showRequest(this.#request);
    const readsOthers = readsOtherKeys(this.#request, call.control.scripts);
    this.#request.release();
    return readsOthers;
  }

  #bytesOfKey(call: Call, i: number, writes: boolean): number {
    const isFed = this.#taps.feeds(call.slotOf(i));
    const isNeeded = this.#taps.needsKey(call, i);
    if (!isFed && !isNeeded) return 0;
    const keyspace = call.keyspaceOf(i);
    const entry = keyspace.find(call.db, call.slotOf(i), call.bytes, call.offset(i), call.length(i));
    if (!writes && (entry === 0 || !mayExpire(keyspace, entry, call.nowMs))) return 0;
    if (isFed && !this.#taps.feedsHaveRoom(call, i)) return Infinity;
    if (entry === 0) return 0;
    // A change feed gets all of a value that goes to another key.
    if (isFed && singleKeyOf[call.id] === 0) return bytesToSave(keyspace, entry);
    return isNeeded ? this.#countOnce(keyspace, entry) : 0;
  }

  #countOnce(keyspace: Keyspace, entry: number): number {
    const counted = this.#counted;
    const bytes = bytesToSave(keyspace, entry);
    if (bytes < listedBytesMin) return bytes;
    for (let i = 0; i < counted.length; i += 2) if (counted[i] === keyspace.shard && counted[i + 1] === entry) return 0;
    counted.push(keyspace.shard, entry);
    return bytes;
  }
}

function mayExpire({ arena }: Keyspace, entry: number, nowMs: number): boolean {
  const head = arena.i32[entry * 2]!;
  return (head & fieldExpiryFlag) !== 0 || ((head & expiryFlag) !== 0 && expiryMs(arena, entry) <= nowMs + soonMs);
}
