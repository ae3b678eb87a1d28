/** The shards as one door executes on them while it holds their locks. */
import type { Clock } from '../../base/clock.ts';
import { Random } from '../../base/random.ts';
import { systemRandom } from '../../base/system-random.ts';
import { EffectWriter } from '../../effects/effect-writer.ts';
import { type LargeCommand, slowCommand, type SlowCommand } from '../../shard/command-reports.ts';
import type { Defect } from '../../shard/defects.ts';
import type { AttachedShards } from '../../shard/shard-memory.ts';
import { attachLanes } from '../../shard/shard-queue.ts';
import { type ScriptLine, scriptsOf, type ThreadScripts } from '../../shard/shard-scripts.ts';
import { Shard } from '../../shard/shard.ts';
import { tellOfUnreadable } from '../../shard/shared-cold.ts';
import { type StreamHandle, StreamOutput } from '../../shard/stream-output.ts';

export type DoorReport = SlowCommand | LargeCommand | Defect | ScriptLine;

export class DoorShards {
  readonly #shards: AttachedShards;
  readonly #clock: Clock;
  readonly #onReport: (report: DoorReport) => void;
  readonly #effectWriters: readonly EffectWriter[];
  readonly #streams: readonly StreamOutput[];
  readonly #scripts: ThreadScripts;
  readonly #random = new Random(systemRandom(4).readInt32LE());

  constructor(shards: AttachedShards, clock: Clock, onReport: (report: DoorReport) => void) {
    const { control, keyspaces, effectLogs } = shards;
    this.#shards = shards;
    this.#clock = clock;
    this.#onReport = onReport;
    this.#effectWriters = effectLogs.map((log) => new EffectWriter(log));
    this.#streams = effectLogs.map((log, index) => new StreamOutput(keyspaces, index, log, control));
    this.#scripts = scriptsOf({ clock, control, onLog: onReport });
    tellOfUnreadable(keyspaces, onReport);
  }

  readonly make = (index: number, onFullReplies: () => void): Shard => {
    const { control, keyspaces, stats, lanes } = this.#shards;
    return new Shard({
      index, control, keyspaces, onFullReplies,
      effectWriters: this.#effectWriters,
      clock: this.#clock,
      random: this.#random,
      scripts: this.#scripts,
      lanes: attachLanes(lanes[index]!),
      stream: this.#streams[index]!,
      stats: stats[index]!,
      hotKeys: control.hotKeysOf(index),
      onSlow: (call, us) => this.#onReport(slowCommand(call, us)),
      onLarge: this.#onReport,
      onDefect: this.#onReport,
    });
  };

  /** Gets to know the replication stream before shards open it. The thread that reads it gives `makeRoom`, for a shard's log that is full. */
  prepareStream(stream: StreamHandle, makeRoom?: (shard: number) => void): void {
    for (const [shard, output] of this.#streams.entries()) output.prepare(stream, makeRoom && (() => makeRoom(shard)));
  }
}
