/** Shards whose memory has a limit, without threads, in a time that moves when told to. */
import { Clock } from '../../../src/base/clock.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import { Counter, ShardStats } from '../../../src/channel/shard-stats.ts';
import { End, Freeing } from '../../../src/eviction/freeing.ts';
import { type Limit, Way } from '../../../src/eviction/limit.ts';
import { applyLimits } from '../../../src/eviction/limits.ts';
import { MemoryGuard } from '../../../src/eviction/memory-guard.ts';
import type { FreeingParts, ShardAccess } from '../../../src/eviction/shard-access.ts';
import { allDatabases } from '../../../src/keyspace/candidates.ts';
import { setAccessClock } from '../../../src/keyspace/entry.ts';
import { type BenchOptions, CommandBench, type CommandLine } from '../commands/command-bench.ts';
import { effectText, RecordedEffects } from '../commands/recorded-effects.ts';

export class EvictionRig {
  readonly bench: CommandBench;
  readonly stats = ShardStats.create(1);
  /** The milliseconds that pass with each reading of the clock. */
  readingMs = 0;
  /** The shards that cannot be locked. */
  readonly busy = new Set<number>();
  lockCount = 0;
  /** Stands for what other threads do between two steps. */
  onUnlock: () => void = () => undefined;
  readonly #parts: FreeingParts;
  readonly #guard: MemoryGuard;
  readonly #effects = new RecordedEffects();

  /** The limit is far away at first. */
  constructor(policy: string, shards = 1, options: BenchOptions = {}) {
    const bench = (this.bench = new CommandBench({ ...options, shards }));
    const { keyspaces, control } = bench;
    control.settings[Setting.evictionSamples] = 5;
    control.settings[Setting.evictionTenacity] = 10;
    control.settings[Setting.lfuLogFactor] = 10;
    control.settings[Setting.lfuDecayMinutes] = 1;
    control.settings[Setting.maxmemory] = 2 ** 40;
    const clock = new Clock();
    clock.now = () => (bench.nowMs += this.readingMs);
    clock.uptimeMs = () => bench.nowMs;
    const access: ShardAccess = {
      call: undefined,
      lock: (shard) => !this.busy.has(shard),
      sinkFor: () => ({ stats: this.stats, effects: this.#effects }),
      unlock: () => {
        this.lockCount++;
        this.onUnlock();
      },
    };
    this.#parts = { control, keyspaces, clock, access, random: new Random(7) };
    this.#guard = new MemoryGuard(this.#parts);
    this.policy = policy;
  }

  /** Returns the view of a further thread. */
  newGuard(): MemoryGuard {
    return new MemoryGuard(this.#parts);
  }

  get usedBytes(): number {
    return this.bench.keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0);
  }

  set limitBytes(bytes: number) {
    this.bench.control.settings[Setting.maxmemory] = bytes;
    this.applySettings();
  }

  set policy(policy: string) {
    this.bench.control.settings[Setting.evictionPolicy] = evictionPolicies.findIndex(({ name }) => name === policy);
    this.applySettings();
  }

  /** The first limit of a database, or else maxmemory. */
  get limit(): Limit {
    this.#report();
    return this.#guard.limits.of(allDatabases)[0]!;
  }

  get hasRoom(): boolean {
    return !this.limit.isFull();
  }

  get evictedCount(): number {
    return this.stats.get(Counter.evictedKeys);
  }

  applySettings(): void {
    applyLimits(this.#parts);
    this.#report();
  }

  /** Frees memory for a moment. */
  free(): End {
    this.#report();
    return this.#guard.free();
  }

  /** Frees until nothing is left to do. */
  settle(): void {
    while (this.free() === End.timedOut);
  }

  /** Admits and executes a write as a door does. Returns false if it is refused. */
  write(line: CommandLine): boolean {
    const limits = this.#guard.limits.of(allDatabases);
    do this.free();
    while (limits.some((limit) => limit.delaysWrites()));
    if (limits.some((limit) => limit.isFull())) return false;
    this.bench.run(line);
    this.bench.takeEffects();
    return true;
  }

  /** Executes a command that cannot wait, and frees what it has added above the ceiling. */
  runQueued(line: CommandLine): void {
    const freeing = new Freeing(this.#parts);
    this.bench.run(line);
    for (const keyspace of this.bench.keyspaces) freeing.limits.report(keyspace);
    freeing.toCeiling(freeing.limits.maxmemory!, Way.evict);
  }

  /** The keys that evictions have left, by their effects. */
  takeEvicted(): string[] {
    return this.#effects.take().map((effect) => /DEL (.*)$/.exec(effectText(effect))![1]!);
  }

  setClock(key: string, clock: number): void {
    const name = Buffer.from(key);
    const slot = keySlot(name, 0, name.length);
    const keyspace = this.bench.keyspaces[slot % this.bench.keyspaces.length]!;
    setAccessClock(keyspace.arena, keyspace.find(0, slot, name, 0, name.length), clock);
  }

  #report(): void {
    for (const keyspace of this.bench.keyspaces) this.#guard.limits.report(keyspace);
  }
}
