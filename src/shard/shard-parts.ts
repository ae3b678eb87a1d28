/** What a shard is made of in one thread, and whom it tells what. */
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import type { Control } from '../channel/control.ts';
import type { BigRequest } from '../channel/records.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import type { EffectWriter } from '../effects/effect-writer.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { LargeCommand } from './command-reports.ts';
import type { Defect } from './defects.ts';
import type { DeferredCalls } from './deferred-calls.ts';
import type { Lane } from './shard-queue.ts';
import type { ThreadScripts } from './shard-scripts.ts';
import type { StreamOutput } from './stream-output.ts';
import type { ThreadTaps } from './thread-taps.ts';

/** What only a worker can do. */
export interface WorkerParts {
  /** Returns the next big request of a door, in the order of the runs that announce them. */
  takeBig(door: number): BigRequest;
  /** Takes the place of `takeBig` for one that the worker has been sent before. */
  skipBig(): void;
  /** Carries out the next order. */
  executeOrder(): void;
}

/** What is not `readonly` here changes when a door's object moves to another shard (`Shard.moveTo`). */
export interface ShardParts {
  index: number;
  readonly control: Control;
  /** The lane of each door. */
  lanes: readonly Lane[];
  /** All shards' keyspaces, attached by this thread. */
  readonly keyspaces: readonly Keyspace[];
  /** All shards' effect logs, for commands over several. */
  readonly effectWriters: readonly EffectWriter[];
  readonly taps: ThreadTaps;
  /** What replicas are sent; absent where there are none. */
  stream?: StreamOutput | undefined;
  stats: ShardStats;
  /** Where calls and their times are counted instead: a door has its own figures, which no other core writes. */
  readonly callStats?: ShardStats | undefined;
  readonly clock: Clock;
  readonly random: Random;
  /** Absent in doors. */
  readonly worker?: WorkerParts;
  readonly deferred: DeferredCalls;
  /** Called in a door when a reply ring of a shard is full. */
  readonly onFullReplies?: () => void;
  /** What the shards of one thread share, so that it compiles each script once. Without it the shard has scripts of its own. */
  readonly scripts?: ThreadScripts;
  /** Called for each command slower than the slow log's threshold, or the latency monitor's. */
  readonly onSlow: (call: Call, us: number) => void;
  /** Called for each command whose request or reply has reached the size from which on it is logged. */
  readonly onLarge?: (command: LargeCommand) => void;
  /** Called for `CommandHost.noteChange`, if a client has sent the command. */
  readonly onChange?: (call: Call, details: readonly string[]) => void;
  /** Called when a command met a defect of ours and the data is whole. Without it every defect ends the thread. */
  readonly onDefect?: (defect: Defect) => void;
}
