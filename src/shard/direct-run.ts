/**
 * What a door executes directly: consecutive short steps of one client, whatever their shards. A step is a command, or
 * a transaction as one EXEC. They have been parsed and judged, and commands stay in the bytes in which they came.
 */
import { directRunCommandsMax, maxRingCommandBytes } from '../base/capacities.ts';
import { empty } from '../base/empty.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { execId, flagsOf } from '../commands/table/table.ts';
import { knownArgumentsMax } from '../keyspace/keys-ahead.ts';
import { Request } from '../protocol/request.ts';
import { addCarriedKeys, addKeysAhead } from './look-ahead.ts';
import type { Commands } from './run-loop.ts';

export class Step {
  /** The command as it was parsed from the client's bytes. For a transaction that is MULTI. */
  readonly parsed = new Request();
  /** What is executed. */
  request = this.parsed;
  /** The step's only shard; -1 if it has those of `several`. */
  shard = 0;
  readonly several: number[] = [];
  /** Whether it may need more than a lock, whatever its shard is like (plain-hold.ts). */
  needsHold = false;
  /** Whether it may block its client, which ends the run. */
  mayWait = false;
  /** For a transaction whose MULTI has not been answered, the number of its commands; else -1. */
  queuedCount = -1;

  constructor() {
    this.parsed.keySlots = new Int32Array(knownArgumentsMax);
  }
}

export class DirectRun implements Commands {
  readonly steps = Array.from({ length: directRunCommandsMax }, () => new Step());
  /** The number of steps, and of those that have been executed. */
  count = 0;
  next = 0;
  db = 0;
  /** The bytes of all steps that have been parsed for the run. */
  byteCount = 0;
  /** The step that the call was last pointed at. */
  inHand = this.steps[0]!;
  /** By shard: the list of it alone. */
  readonly alone: readonly (readonly number[])[];

  constructor(shardCount: number) {
    this.alone = Array.from({ length: shardCount }, (_, shard) => [shard]);
  }

  get isOver(): boolean {
    return this.next === this.count;
  }

  get isFull(): boolean {
    return this.count === directRunCommandsMax || this.byteCount > maxRingCommandBytes;
  }

  /** Whether some step writes, and each is a plain command for a single shard. */
  get writesShardByShard(): boolean {
    let writes = false;
    for (let i = 0; i < this.count; i++) {
      const { shard, request, needsHold } = this.steps[i]!;
      if (shard < 0 || needsHold || request.id === execId) return false;
      writes ||= (flagsOf[request.id]! & CommandFlag.write) !== 0;
    }
    return writes;
  }

  /** The place of a further step, which `add` makes a part of the run. */
  get free(): Step {
    return this.steps[this.count]!;
  }

  /** Adds the step in `free`, which is for one shard, or with -1 for `shards`. */
  add(step: Step, shard: number, shards: readonly number[]): void {
    step.shard = shard < 0 && shards.length === 1 ? shards[0]! : shard;
    this.count++;
    if (step.shard >= 0) return;
    empty(step.several);
    for (let i = 0; i < shards.length; i++) step.several.push(shards[i]!);
  }

  /** Forgets the steps, and the bytes in which they lie. */
  clear(): void {
    for (let i = Math.min(this.count, directRunCommandsMax - 1); i >= 0; i--) {
      const step = this.steps[i]!;
      step.parsed.release();
      if (step.request !== step.parsed) step.request = step.parsed;
      step.needsHold = step.mayWait = false;
      step.queuedCount = -1;
    }
    this.count = this.next = this.byteCount = 0;
  }

  shardsOf({ shard, several }: Step): readonly number[] {
    return shard < 0 ? several : this.alone[shard]!;
  }

  lookAhead(call: Call): void {
    const { ahead } = call;
    for (let i = this.next; i < this.count && !ahead.isFull; i++) {
      const { request } = this.steps[i]!;
      ahead.db = this.db;
      if (request.id === execId) addCarriedKeys(call, request);
      else addKeysAhead(ahead, request, request.keySlots);
    }
  }

  load(call: Call): void {
    call.pointAt((this.inHand = this.steps[this.next]!).request);
  }

  pass(): void {
    this.next++;
  }
}
