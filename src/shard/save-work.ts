/** The work that snapshots add to a command, in the elements of work-bound.ts: its keys are saved before they change or expire. */
import type { Call } from '../commands/call/call.ts';
import { UndeclaredKeyError } from '../commands/call/undeclared-key.ts';
import { mayWrite, type ShardCommand } from '../commands/table/command.ts';
import { execId, flagsOf, Place, placeOf, rows } from '../commands/table/table.ts';
import { expiryFlag, expiryMs, fieldExpiryFlag, isCold, typeOf, ValueType } from '../keyspace/entry.ts';
import { expandedBytes } from '../keyspace/expanded-bytes.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { Request } from '../protocol/request.ts';
import { keysOf } from '../commands/call/call-keys.ts';
import type { ThreadTaps } from './thread-taps.ts';
import { isScript } from './work-bound.ts';

/** With this, short work saves 256 KB at most, for which a snapshot's log has room (snapshot-share.ts). */
const savedBytesPerElement = 8;
/** A collection of more blocks is not even measured. */
const measuredBlocks = 4096;
/** The largest key that a door evicts during a snapshot, beside the work of its command. */
const evictedBytesMax = 32 * 1024;
/** Keys that expire within this time may be over when the command is executed. */
const soonMs = 100;

export class SaveWork {
  readonly #taps: ThreadTaps;
  readonly #request = new Request();

  constructor(taps: ThreadTaps) {
    this.#taps = taps;
  }

  /** Returns the bound for the command that the call points at; Infinity if there is none. Nothing changes. */
  of(call: Call): number {
    return this.#taps.areOpenOn(call.participants) ? this.#ofCommand(call) : 0;
  }

  /** Whether a door may evict a key of a shard that has a snapshot open, which saves the key first. */
  admitsEviction(keyspace: Keyspace, entry: number): boolean {
    return bytesToSave(keyspace, entry) <= evictedBytesMax && this.#taps.admitDoor(keyspace.shard);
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
    return Math.ceil(bytes / savedBytesPerElement);
  };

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
    const keyspace = call.keyspaceOf(i);
    const entry = keyspace.find(call.db, call.slotOf(i), call.bytes, call.offset(i), call.length(i));
    if (!writes && (entry === 0 || !mayExpire(keyspace, entry, call.nowMs))) return 0;
    if (this.#taps.feeds(call.slotOf(i))) return Infinity;
    return entry !== 0 && this.#taps.needsKey(call, i) ? bytesToSave(keyspace, entry) : 0;
  }
}

function bytesToSave(keyspace: Keyspace, entry: number): number {
  if (isCold(keyspace.arena, entry)) return Infinity;
  const isMeasured = typeOf(keyspace.arena, entry) === ValueType.string || keyspace.kindOf(entry).blockCount(entry) <= measuredBlocks;
  return isMeasured ? expandedBytes(keyspace, entry) : Infinity;
}

function mayExpire({ arena }: Keyspace, entry: number, nowMs: number): boolean {
  const head = arena.i32[entry * 2]!;
  return (head & fieldExpiryFlag) !== 0 || ((head & expiryFlag) !== 0 && expiryMs(arena, entry) <= nowMs + soonMs);
}
