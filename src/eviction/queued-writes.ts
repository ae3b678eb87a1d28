/**
 * The memory that a door has reserved for its queued writes. Once queued, a write cannot wait for memory: its shard's
 * readers would wait behind it. So the queued writes of all doors have to fit into the second half of the margin.
 *
 * A lane without writes takes any one. A client thus waits only for its own shard's queue, which needs no memory to
 * drain, and a slow shard stops no writes to others.
 */
import type { MemoryReports } from '../channel/memory-reports.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { execId, flagsOf } from '../commands/table/table.ts';

/** Doors tell each other their reservations in these units, so that small writes seldom touch the shared word. */
const unitBytes = 4096;
const bytesPerArgument = 64;

/** Whether a call with these flags may need memory, as a script does that declares none. */
export function needsMemory(flags: number): boolean {
  const ofScript = CommandFlag.no_mandatory_keys | CommandFlag.may_replicate;
  return (flags & CommandFlag.denyoom) !== 0 || (flags & ofScript) === ofScript;
}

/** Returns a generous size for what a command stores of its arguments. SETRANGE, COPY or a script may add more. */
export function expectedGrowthBytes(requestBytes: number, argc: number): number {
  return Math.ceil(1.5 * requestBytes) + argc * bytesPerArgument;
}

/** Returns about what a door reserves for the command that a shard is about to execute. */
export function reservedBytesOf(call: Call): number {
  if (call.id === execId) return call.sumOverParts(reservedBytesOf);
  return needsMemory(flagsOf[call.id]!) ? expectedGrowthBytes(call.spanBytes, call.argc) : 0;
}

export class QueuedWrites {
  readonly #sharedUnits: Int32Array;
  readonly #bytesByShard: Float64Array;
  /** Holds 1 for each lane for which a write waits. It takes no others until it is empty, lest a large one starve. */
  readonly #isDraining: Uint8Array;
  #bytes = 0;
  #units = 0;

  constructor(memory: MemoryReports, shardCount: number) {
    this.#sharedUnits = memory.queuedUnits;
    this.#bytesByShard = new Float64Array(shardCount);
    this.#isDraining = new Uint8Array(shardCount);
  }

  /** The reservations of all doors. */
  get totalBytes(): number {
    return (this.#sharedUnits[0]! - this.#units) * unitBytes + this.#bytes;
  }

  /** Whether a write may be queued for a shard, if it leaves `othersBytesMax` for all other writes. */
  admits(shard: number, othersBytesMax: number): boolean {
    if (this.#bytesByShard[shard] === 0) this.#isDraining[shard] = 0;
    else if (this.totalBytes > othersBytesMax) this.#isDraining[shard] = 1;
    return this.#isDraining[shard] === 0;
  }

  /** Negative bytes end a reservation. */
  reserve(shard: number, bytes: number): void {
    this.#bytesByShard[shard]! += bytes;
    this.#bytes += bytes;
    const units = Math.ceil(this.#bytes / unitBytes);
    if (units !== this.#units) Atomics.add(this.#sharedUnits, 0, units - this.#units);
    this.#units = units;
  }
}
