/** The shards as one thread, a door or a worker, executes on them while it holds their locks. */
import type { Clock } from '../base/clock.ts';
import { Random } from '../base/random.ts';
import { systemRandom } from '../base/system-random.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import { EffectWriter } from '../effects/effect-writer.ts';
import { type ChangeReport, type LargeCommand, slowCommand, type SlowCommand } from './command-reports.ts';
import type { Defect } from './defects.ts';
import { DeferredCalls } from './deferred-calls.ts';
import type { AttachedShards } from './shard-memory.ts';
import type { ShardParts } from './shard-parts.ts';
import { attachLanes } from './shard-queue.ts';
import { type ScriptLine, scriptsOf, type ThreadScripts, type WorkerScripts } from './shard-scripts.ts';
import { tellOfUnreadable } from './shared-cold.ts';
import { type StreamHandle, StreamOutput } from './stream-output.ts';
import { ThreadTaps, type ThreadTapsParts } from './thread-taps.ts';

export type CommandReport = SlowCommand | LargeCommand | ChangeReport | Defect | ScriptLine;

interface WorkerHooks extends WorkerScripts {
  readonly readMail: () => void;
}

/** The main thread reads the change feeds. */
type MainHooks = Pick<ThreadTapsParts, 'makeRoom'>;

export class ThreadShards {
  readonly streams: readonly StreamOutput[];
  readonly taps: ThreadTaps;
  /** A worker's. A door has its own (door/shards/shard-links.ts). */
  readonly deferred: DeferredCalls;
  readonly random = new Random(systemRandom(4).readInt32LE());
  readonly #shards: AttachedShards;
  readonly #clock: Clock;
  readonly #onReport: (report: CommandReport) => void;
  readonly #effectWriters: readonly EffectWriter[];
  readonly #scripts: ThreadScripts;

  constructor(
    shards: AttachedShards, clock: Clock, onReport: (report: CommandReport) => void,
    worker?: WorkerHooks, main?: MainHooks,
  ) {
    const { control, keyspaces, effectLogs } = shards;
    this.#shards = shards;
    this.#clock = clock;
    this.#onReport = onReport;
    this.deferred = new DeferredCalls(control);
    this.#effectWriters = effectLogs.map((log, shard) => new EffectWriter(log, control.unsavedSlots[shard]));
    this.streams = effectLogs.map((log, index) => new StreamOutput(keyspaces, index, log, control));
    this.taps = new ThreadTaps({ control, keyspaces, effectLogs, readMail: worker?.readMail, ...main });
    this.taps.deferred = this.deferred;
    this.#scripts = scriptsOf({ clock, control, onLog: onReport, ...worker });
    tellOfUnreadable(keyspaces, onReport);
  }

  partsOf(index: number, callStats?: ShardStats): ShardParts {
    const { control, keyspaces, stats, lanes } = this.#shards;
    return {
      index, control, keyspaces, callStats,
      effectWriters: this.#effectWriters,
      clock: this.#clock,
      random: this.random,
      scripts: this.#scripts,
      taps: this.taps,
      deferred: this.deferred,
      lanes: attachLanes(lanes[index]!),
      stream: this.streams[index]!,
      stats: stats[index]!,
      onSlow: (call, us) => this.#onReport(slowCommand(call, us)),
      onChange: ({ id, connection }, details) => {
        this.#onReport({ kind: 'change', id, connection, details, number: control.audit.takeChangeNumber() });
      },
      onLarge: this.#onReport,
      onDefect: this.#onReport,
    };
  }

  /** Gets to know the replication stream before shards open it. The thread that reads it gives `makeRoom`, for a shard's log that is full. */
  prepareStream(stream: StreamHandle, makeRoom?: (shard: number) => void): void {
    for (const [shard, output] of this.streams.entries()) output.prepare(stream, makeRoom && (() => makeRoom(shard)));
  }
}
