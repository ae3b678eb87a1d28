/**
 * A run that a door executes directly: consecutive short commands of one read, whatever their shards. They have been
 * parsed and judged, and stay in the bytes in which they came.
 */
import { directRunCommandsMax, maxRingCommandBytes } from '../base/capacities.ts';
import { empty } from '../base/empty.ts';
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf } from '../commands/table/table.ts';
import { knownArgumentsMax } from '../keyspace/keys-ahead.ts';
import { Request } from '../protocol/request.ts';
import { addKeysAhead } from './look-ahead.ts';
import type { Commands } from './run-loop.ts';

export class RunCommand {
  readonly request = new Request();
  /** The command's only shard; -1 if it has those of `several`. */
  shard = 0;
  readonly several: number[] = [];

  constructor() {
    this.request.keySlots = new Int32Array(knownArgumentsMax);
  }
}

export class DirectRun implements Commands {
  readonly commands = Array.from({ length: directRunCommandsMax }, () => new RunCommand());
  /** The number of commands, and of those that have been executed. */
  count = 0;
  next = 0;
  db = 0;
  /** The bytes of all commands. */
  byteCount = 0;
  /** The command that the call was last pointed at. */
  inHand = this.commands[0]!;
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

  /** Whether some command writes, and each has a single shard. */
  get writesShardByShard(): boolean {
    let writes = false;
    for (let i = 0; i < this.count; i++) {
      const { shard, request } = this.commands[i]!;
      if (shard < 0) return false;
      writes ||= (flagsOf[request.id]! & CommandFlag.write) !== 0;
    }
    return writes;
  }

  /** The place of a further command, which `add` makes a part of the run. */
  get free(): RunCommand {
    return this.commands[this.count]!;
  }

  /** Adds the command in `free`, which is for one shard. */
  add(command: RunCommand, shard: number): void {
    command.shard = shard;
    this.byteCount += command.request.next - command.request.at;
    this.count++;
  }

  addForShards(command: RunCommand, shards: readonly number[]): void {
    empty(command.several);
    for (let i = 0; i < shards.length; i++) command.several.push(shards[i]!);
    this.add(command, shards.length === 1 ? shards[0]! : -1);
  }

  /** Forgets the commands, and the bytes in which they lie. */
  clear(): void {
    for (let i = Math.min(this.count, directRunCommandsMax - 1); i >= 0; i--) this.commands[i]!.request.release();
    this.count = this.next = this.byteCount = 0;
  }

  shardsOf({ shard, several }: RunCommand): readonly number[] {
    return shard < 0 ? several : this.alone[shard]!;
  }

  lookAhead({ ahead }: Call): void {
    ahead.db = this.db;
    for (let i = this.next; i < this.count && !ahead.isFull; i++) {
      const { request } = this.commands[i]!;
      addKeysAhead(ahead, request, request.keySlots);
    }
  }

  load(call: Call): void {
    call.pointAt((this.inHand = this.commands[this.next]!).request);
  }

  pass(): void {
    this.next++;
  }
}
