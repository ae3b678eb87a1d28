/** The memory of all shards as another thread is given it, and how that attaches to it. */
import type { Clock } from '../base/clock.ts';
import { Control, Setting } from '../channel/control.ts';
import { ShardStats } from '../channel/shard-stats.ts';
import { Dictionaries } from '../cold/dictionaries.ts';
import { DictionaryTrainer } from '../cold/dictionary-trainer.ts';
import { EffectLog, type EffectLogHandle } from '../effects/effect-log.ts';
import { renameForClients, rows } from '../commands/table/table.ts';
import { FileOutput } from '../effects/file-output.ts';
import { LogControl } from '../effects/log-control.ts';
import { KeyDigests } from '../keyspace/key-digests.ts';
import { Keyspace } from '../keyspace/keyspace.ts';
import { Arena } from '../memory/arena.ts';
import type { WasmMemory } from '../memory/wasm-memory.ts';
import { KeyHash } from '../structures/key-hash.ts';
import type { LaneMemory } from './shard-queue.ts';
import { type ColdPlaces, sharedCold } from './shared-cold.ts';
import { sharedLimits } from './shared-limits.ts';

/** Plain data and shared memory. Lists are in the order of the shards. */
export interface ShardMemory {
  readonly shardCount: number;
  readonly databaseCount: number;
  /** What rename-command calls commands, which holds in scripts, too. */
  readonly commandNames: ReadonlyMap<string, string>;
  readonly hashSeeds: readonly [number, number];
  readonly control: SharedArrayBuffer;
  /** For each shard, the lane of each door. */
  readonly lanes: readonly (readonly LaneMemory[])[];
  readonly arenas: readonly WasmMemory[];
  readonly effectLogs: readonly EffectLogHandle[];
  readonly stats: readonly SharedArrayBuffer[];
  /** Where values lie that are not in memory; absent where all are. */
  readonly cold: ColdPlaces | undefined;
  readonly dictionaries: SharedArrayBuffer;
}

/** All shards, as one thread has attached to them. */
export interface AttachedShards extends Pick<ShardMemory, 'lanes'> {
  readonly control: Control;
  readonly keyspaces: readonly Keyspace[];
  readonly effectLogs: readonly EffectLog[];
  readonly stats: readonly ShardStats[];
}

export function attachShards(memory: ShardMemory, clock: Clock): AttachedShards {
  const { shardCount, databaseCount, cold, lanes } = memory;
  renameForClients(memory.commandNames);
  const control = Control.attach(memory.control, shardCount);
  const hash = new KeyHash(...memory.hashSeeds);
  const limits = sharedLimits(control);
  const keyspaces = memory.arenas.map((arena, shard) =>
    new Keyspace(Arena.attach(arena), hash, { shard, shardCount, databaseCount }, limits, sharedCold(cold, shard, control, clock)));
  for (const keyspace of keyspaces) keyspace.onLinkAcrossSlots = () => { control.settings[Setting.linksCrossSlots] = 1; };
  for (const keyspace of keyspaces) keyspace.digests = new KeyDigests(keyspace, control.keyDigests);
  const trainer = new DictionaryTrainer(new Dictionaries(memory.dictionaries));
  for (const { compressed } of keyspaces) compressed.trainer = trainer;
  const stats = memory.stats.map((buffer) => new ShardStats(buffer, rows.length, databaseCount));
  const output = new FileOutput(new LogControl(memory.effectLogs[0]!.control));
  output.onWrittenForOthers = () => control.wakeGatedDoors();
  return { control, keyspaces, lanes, stats, effectLogs: EffectLog.attachAll(memory.effectLogs, output) };
}
