/** Shards whose memory has a limit, without threads, in a time that moves when told to. */
import { Clock } from '../../../src/base/clock.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import { Counter, ShardStats } from '../../../src/channel/shard-stats.ts';
import { setAccessClock } from '../../../src/keyspace/entry.ts';
import { Eviction } from '../../../src/eviction/eviction.ts';
import { type BenchOptions, CommandBench } from '../commands/command-bench.ts';
import { effectText, RecordedEffects } from '../commands/recorded-effects.ts';

export class EvictionRig {
  readonly bench: CommandBench;
  readonly stats = ShardStats.create(1);
  readonly evictions: readonly Eviction[];
  /** The milliseconds that pass with each reading of the clock. */
  readingMs = 0;
  /** The shards that have been asked to free memory, and have not yet. */
  readonly asked = new Set<number>();
  readonly #effects = new RecordedEffects();

  constructor(policy: string, shards = 1, options: BenchOptions = {}) {
    this.bench = new CommandBench({ ...options, shards });
    const { bench, stats } = this;
    const { keyspaces, control } = bench;
    control.settings[Setting.evictionPolicy] = evictionPolicies.findIndex(({ name }) => name === policy);
    control.settings[Setting.evictionSamples] = 5;
    control.settings[Setting.evictionTenacity] = 10;
    control.settings[Setting.lfuLogFactor] = 10;
    control.settings[Setting.lfuDecayMinutes] = 1;
    const clock = new Clock();
    clock.now = () => (bench.nowMs += this.readingMs);
    const host = { control, stats, random: new Random(7), effects: this.#effects };
    const peers = { keyspaces, askToFree: (shard: number) => void this.asked.add(shard) };
    this.evictions = keyspaces.map((own) => new Eviction(host, peers, own, clock));
  }

  get usedBytes(): number {
    return this.bench.keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0);
  }

  set limitBytes(bytes: number) {
    this.bench.control.settings[Setting.maxmemory] = bytes;
  }

  get evictedCount(): number {
    return this.stats.get(Counter.evictedKeys);
  }

  /** Frees until nothing is left to do. */
  settle(): void {
    for (const shard of this.evictions.keys()) this.free(shard);
  }

  /** Frees as a write to a shard does, and then on the shards that are asked. Returns whether any were. */
  free(shard: number): boolean {
    this.evictions[shard]!.free();
    const hasAsked = this.asked.size > 0;
    for (const other of this.asked) {
      this.asked.delete(other);
      this.evictions[other]!.free();
    }
    return hasAsked;
  }

  /** The keys that evictions have left, by their effects. */
  takeEvicted(): string[] {
    return this.#effects.take().map(effectText).map((text) => /^DEL (.*)$/.exec(text)![1]!);
  }

  setClock(key: string, clock: number): void {
    const name = Buffer.from(key);
    const slot = keySlot(name, 0, name.length);
    const keyspace = this.bench.keyspaces[slot % this.bench.keyspaces.length]!;
    setAccessClock(keyspace.arena, keyspace.find(0, slot, name, 0, name.length), clock);
  }
}
