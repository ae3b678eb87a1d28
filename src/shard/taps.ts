/**
 * The taps and snapshots that are open on a shard, as its thread writes into them. All shards open and close each at one place
 * among the commands.
 */
import type { Clock } from '../base/clock.ts';
import { noteGarbage } from '../base/large-garbage.ts';
import type { Control } from '../channel/control.ts';
import { bytesOfLogs, EffectLog } from '../effects/effect-log.ts';
import type { EffectReader, SharedEffects } from '../effects/shared-effects.ts';
import { SnapshotReader } from '../effects/snapshot-logs.ts';
import { doorAsReader, type TapHandle } from '../effects/tap.ts';
import type { Call } from '../commands/call/call.ts';
import type { ShardCommand } from '../commands/table/command.ts';
import { Place, placeOf, rows } from '../commands/table/table.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { keysOf } from './call-keys.ts';
import { SnapshotShare } from './snapshot-share.ts';
import type { StreamOutput } from './stream-output.ts';
import { TapShare } from './tap-share.ts';

/**
 * The walks for snapshots take so long at a time, or half as long as the commands before it if that is more, but never so long that
 * clients feel it.
 */
const walkMs = 0.5;
const walkMsMax = 4;

/** A change feed or a snapshot. The thread walks through its own shard's share, and writes what changes into that of each shard it holds. */
interface OpenTap extends EffectReader {
  readonly handle: TapHandle;
  readonly shares: readonly (TapShare | SnapshotShare)[];
  readonly own: TapShare | SnapshotShare;
}

export class Taps {
  /** The keyspaces of all shards. */
  readonly #keyspaces: readonly Keyspace[];
  readonly #own: number;
  readonly #log: EffectLog;
  readonly #control: Control;
  /** What replicas are sent. */
  readonly stream: StreamOutput;
  #taps: readonly OpenTap[] = [];
  /** Whether the last step went through keys for a snapshot. */
  isSaving = false;

  /** `log` is that of the shard `own`; it tells the door that there are taps. */
  constructor(keyspaces: readonly Keyspace[], own: number, log: EffectLog, control: Control, stream: StreamOutput) {
    this.#keyspaces = keyspaces;
    this.#own = own;
    this.#log = log;
    this.stream = stream;
    this.#control = control;
  }

  /** While any are, `keep` has to be called before commands that write. */
  get areOpen(): boolean {
    return this.#taps.length > 0;
  }

  open(handle: TapHandle): void {
    const shares = this.#sharesOf(handle);
    this.#set([...this.#taps, {
      handle, shares, own: shares[this.#own]!,
      change: (event, key) => shares[key.slot % shares.length]!.change(event, key),
      changeDatabases: () => shares.forEach((share) => share.changeDatabases()),
    }]);
  }

  /** What has been written can still be read. The logs are freed only when every thread that has seen them has collected its garbage. */
  close(id: string): void {
    const closed = this.#taps.find(({ handle }) => handle.id === id);
    if (closed === undefined) return;
    noteGarbage(bytesOfLogs(closed.handle.logs));
    if (closed.own instanceof SnapshotShare) closed.own.close();
    this.#set(this.#taps.filter((tap) => tap !== closed));
  }

  /** Has each walk go on a little, after a batch of commands that began at `fromMs`. False if none has anything to do, or room for it. */
  step(clock: Clock, fromMs: number): boolean {
    let hasWorked = false;
    for (const { own } of this.#taps) if (own instanceof TapShare && own.step()) hasWorked = true;
    this.isSaving = this.areOpen && this.#save(clock, fromMs);
    return hasWorked || this.isSaving;
  }

  /** Has snapshots and taps write what they still need of the keys of a command that is about to write. Throws UndeclaredKeyError. */
  keep(call: Call): void {
    if (placeOf[call.id] === Place.everyShard) {
      for (const { shares } of this.#taps) SnapshotShare.keepAll(shares.filter((share) => share instanceof SnapshotShare));
      return;
    }
    const keys = keysOf(call);
    for (let i = 0; i < keys.length; i++) this.#keepKey(call, keys.at(i));
  }

  /** Tells readers that all databases have changed, of which no command has told. */
  changeDatabases(): void {
    for (const tap of this.#taps) tap.changeDatabases(true);
  }

  readAlong(effects: SharedEffects): void {
    for (const tap of this.#taps) effects.add(tap);
  }

  /** Hands what was written of these shards to the readers. */
  publish(shards: readonly number[]): void {
    for (const { shares } of this.#taps) for (const shard of shards) shares[shard]!.publish();
  }

  #sharesOf(handle: TapHandle): OpenTap['shares'] {
    const keyspaces = this.#keyspaces;
    if (!('reader' in handle)) return handle.logs.map((log, shard) => new TapShare(keyspaces[shard]!, EffectLog.attach(log, doorAsReader(this.#control, handle.mayFallBehind)), handle));
    const reader = new SnapshotReader(handle.reader);
    const shares = handle.logs.map((log, shard) => new SnapshotShare(keyspaces[shard]!, EffectLog.attach(log, reader), reader, handle));
    if (this.#own === 0 && handle.slots[0] === 1) shares[0]!.saveNodeWide(this.#control);
    return shares;
  }

  /** Has the walks of snapshots go on by turns. */
  #save(clock: Clock, fromMs: number): boolean {
    const startMs = clock.now();
    const endMs = startMs + Math.min(walkMsMax, Math.max(walkMs, (startMs - fromMs) / 2));
    let hasWorked = false;
    for (let goesOn = true; goesOn && clock.now() < endMs; hasWorked ||= goesOn) {
      goesOn = false;
      for (const { own } of this.#taps) if (own instanceof SnapshotShare && own.step()) goesOn = true;
    }
    if (hasWorked) this.publish([this.#own]);
    return hasWorked;
  }

  #keepKey(call: Call, i: number): void {
    const { databaseCount } = call.keyspaceOf(i);
    const slot = call.slotOf(i);
    const isInOthers = (rows[call.id] as ShardCommand).changesOtherDatabases === true;
    const [first, last] = isInOthers ? [0, databaseCount - 1] : [call.db, call.db];
    for (let db = first; db <= last; db++) for (const { shares } of this.#taps) shares[slot % shares.length]!.keep(db, slot, call.bytes, call.offset(i), call.length(i));
  }

  #set(taps: readonly OpenTap[]): void {
    this.#taps = taps;
    this.#log.setTapped(this.areOpen);
  }
}
