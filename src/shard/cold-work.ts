/** Tells what it takes to bring back the cold values of a command before it is executed, in the elements of work-bound.ts. */
import { unseenArgumentsMax } from '../base/capacities.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { ColdPlace } from '../cold/cold-record.ts';
import type { Call } from '../commands/call/call.ts';
import { leavesValues, type ShardCommand } from '../commands/table/command.ts';
import { flagsOf, rows, singleKeyOf } from '../commands/table/table.ts';
import { isCold, isCompressed, isOnDisk, readColdPlace } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { hasSlowValues, hasValuesOnDisk } from '../keyspace/read-cold.ts';
import { Request } from '../protocol/request.ts';
import { keysOf } from '../commands/call/call-keys.ts';

/** It takes as long to bring so many bytes back as to read an element. */
const bytesPerElement = 16;

const place: ColdPlace = { segment: 0, offset: 0, length: 0 };
const request = new Request();

/** Whether an entry, which may be 0, has its value on disk and not in the system's page cache. */
export function needsDisk({ settings }: Control, { arena, cold }: Keyspace, entry: number): boolean {
  return entry !== 0 && isOnDisk(arena, entry) && (settings[Setting.allCold] === 1 || !cold!.isAtHand(readColdPlace(arena, entry, place)));
}

/** `isEarly` says that few commands have passed before this one without a look at their keys. */
export function meetsSlowValues({ id, participants, keyspaces }: Call, isEarly = true): boolean {
  const hasOneKey = isEarly && singleKeyOf[id] !== 0;
  for (let i = 0; i < participants.length; i++) if (hasSlowValues(keyspaces[participants[i]!]!, hasOneKey)) return true;
  return false;
}

export class ColdWork {
  /** Whether the values of the next commands have been read from disk before (door/prefetch.ts). */
  isPrefetched = false;
  #argumentCount = 0;

  /** Begins commands that are executed together. */
  begin(): void {
    this.#argumentCount = 0;
  }

  /** Returns the work for the command that the call points at. It is infinite if that may need the disk. */
  of(call: Call): number {
    if ((flagsOf[call.id]! & leavesValues) !== 0) return 0;
    const held = call.heldKeyspaces();
    this.#argumentCount += call.argc - 1;
    const mayBeSlow = meetsSlowValues(call, this.#argumentCount <= unseenArgumentsMax / 8);
    if (!mayBeSlow && (this.#argumentCount <= unseenArgumentsMax || !held.some(hasCompressed))) return 0;
    if (readsOtherKeys(call) && held.some(hasValuesOnDisk)) return Infinity;
    const keys = keysOf(call);
    let bytes = 0;
    for (let i = 0; i < keys.length; i++) bytes += this.#bytesOf(call, keys.at(i));
    return Math.floor(bytes / bytesPerElement);
  }

  #bytesOf(call: Call, key: number): number {
    const keyspace = call.keyspaceOf(key);
    const { arena } = keyspace;
    const entry = call.findToWeigh(key);
    if (entry === 0 || !isCold(arena, entry)) return 0;
    if (isCompressed(arena, entry)) return keyspace.compressed.plainBytes(entry);
    return !this.isPrefetched && needsDisk(call.control, keyspace, entry) ? Infinity : readColdPlace(arena, entry, place).length;
  }
}

function hasCompressed({ compressed }: Keyspace): boolean {
  return compressed.count > 0;
}

function readsOtherKeys(call: Call): boolean {
  const reads = (rows[call.id] as ShardCommand).readsOtherKeys;
  if (reads === undefined) return false;
  call.showRequest(request);
  const result = reads(request, call.control.scripts);
  request.release();
  return result;
}
