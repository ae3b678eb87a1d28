/** What a shard is made of, and whom it tells what. */
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import type { Control } from '../channel/control.ts';
import type { HotKeys } from '../channel/hot-keys.ts';
import type { Question } from '../channel/question.ts';
import type { BigRequest } from '../channel/records.ts';
import type { Ring } from '../channel/ring.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import type { EffectWriter } from '../effects/effect-writer.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { BegunRun } from './begun-run.ts';
import type { LargeCommand } from './command-reports.ts';
import type { Defect } from './defects.ts';
import type { ShardRings } from './held-shards.ts';
import type { RunsAside } from './runs-aside.ts';
import type { ScriptLine, ThreadScripts } from './shard-scripts.ts';
import type { StreamOutput } from './stream-output.ts';
import type { Taps } from './taps.ts';

export interface ShardParts {
  readonly index: number;
  readonly control: Control;
  readonly requests: Ring;
  readonly replies: Ring;
  readonly aside: RunsAside;
  /** The rings of all shards, attached by this thread. Absent where there are no leases. */
  readonly rings?: readonly ShardRings[];
  /** All shards' keyspaces, attached by this thread. */
  readonly keyspaces: readonly Keyspace[];
  /** All shards' effect logs, for commands under a lease. */
  readonly effectWriters: readonly EffectWriter[];
  /** Absent in the door, which executes on no shard that has taps. */
  readonly taps?: Taps;
  /** What replicas are sent; absent where there are none. */
  readonly stream?: StreamOutput;
  readonly stats: ShardStats;
  /** Where hot keys are counted, in the order of `hotKeyUsers`. Absent where clients' commands are not executed. */
  readonly hotKeys?: readonly HotKeys[];
  readonly clock: Clock;
  readonly random: Random;
  /** The next big request, in the order of the records that announce them. */
  readonly takeBig: () => BigRequest;
  /** Carries out the next order. */
  readonly onOrder: () => void;
  /** Called for each command slower than the slow log's threshold, or the latency monitor's. */
  readonly onSlow: (call: Call, us: number) => void;
  /** Called for each command whose request or reply has reached the size from which on it is logged. */
  readonly onLarge?: (command: LargeCommand) => void;
  /** Called when a command met a defect of ours and the data is whole. Without it every defect ends the thread. */
  readonly onDefect?: (defect: Defect) => void;
  /** Asks the door for what a script wants of it (channel/question.ts). Absent in the door, which executes no such script. */
  readonly askDoor?: (question: Question) => void;
  /** The number of commands after which a script is left to the shard's own thread. Absent in that, which `takeBegun` tells of such a run. */
  readonly leavesScriptsAfter?: number;
  /** What the shards of one thread share, so that it compiles each script once. Without it the shard has scripts of its own. */
  readonly scripts?: ThreadScripts;
  /** Called with a run that is left in the middle; absent in the shard's own thread. */
  readonly onBegun?: (run: BegunRun) => void;
  readonly takeBegun?: () => BegunRun;
  /** Called with what a script says to the log. */
  readonly onLog?: (line: ScriptLine) => void;
}
