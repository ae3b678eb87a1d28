/**
 * The taps and snapshots that are open on a shard, as its thread writes into them. All shards open and close each at one place
 * among the commands.
 */
import type { Clock } from '../base/clock.ts';
import { noteGarbage } from '../base/large-garbage.ts';
import type { Control } from '../channel/control.ts';
import { bytesOfLogs, type EffectLog } from '../effects/effect-log.ts';
import type { SharedEffects } from '../effects/shared-effects.ts';
import { doorAsReader, type TapHandle } from '../effects/tap.ts';
import type { Call } from '../commands/call/call.ts';
import type { ShardCommand } from '../commands/table/command.ts';
import { Place, placeOf, rows } from '../commands/table/table.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { keysOf } from './call-keys.ts';
import { OpenSnapshot } from './open-snapshot.ts';
import { OpenTap } from './open-tap.ts';
import type { StreamOutput } from './stream-output.ts';

/**
 * The walks for snapshots take so long at a time, or half as long as the commands before it if that is more, but never so long that
 * clients feel it.
 */
const walkMs = 0.5;
const walkMsMax = 4;

export class Taps {
  /** The keyspaces of all shards. */
  readonly #keyspaces: readonly Keyspace[];
  readonly #own: number;
  readonly #log: EffectLog;
  readonly #control: Control;
  /** What replicas are sent. */
  readonly stream: StreamOutput;
  #taps: readonly OpenTap[] = [];
  #snapshots: readonly OpenSnapshot[] = [];
  /** The size of the logs of each, by its id. They are freed only when every thread that has seen them has collected its garbage. */
  readonly #logBytes = new Map<string, number>();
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
    return this.#taps.length > 0 || this.#snapshots.length > 0;
  }

  open(handle: TapHandle): void {
    this.#logBytes.set(handle.id, bytesOfLogs(handle.logs));
    if ('reader' in handle) {
      const snapshot = new OpenSnapshot(handle, this.#keyspaces, this.#own, this.#control);
      this.#set(this.#taps, [...this.#snapshots, snapshot]);
    } else {
      const tap = new OpenTap(handle, this.#keyspaces, this.#own, doorAsReader(this.#control, handle.mayFallBehind));
      this.#set([...this.#taps, tap], this.#snapshots);
    }
  }

  /** What has been written can still be read. */
  close(id: string): void {
    noteGarbage(this.#logBytes.get(id) ?? 0);
    this.#logBytes.delete(id);
    this.#snapshots.find((snapshot) => snapshot.id === id)?.own.close();
    this.#set(this.#taps.filter((tap) => tap.id !== id), this.#snapshots.filter((snapshot) => snapshot.id !== id));
  }

  /** Has each walk go on a little, after a batch of commands that began at `fromMs`. False if none has anything to do, or room for it. */
  step(clock: Clock, fromMs: number): boolean {
    let hasWorked = false;
    for (const { walk } of this.#taps) if (walk.step()) hasWorked = true;
    this.isSaving = this.#snapshots.length > 0 && this.#walk(clock, fromMs);
    return hasWorked || this.isSaving;
  }

  /** Has snapshots and taps write what they still need of the keys of a command that is about to write. Throws UndeclaredKeyError. */
  keep(call: Call): void {
    if (placeOf[call.id] === Place.everyShard) {
      for (const snapshot of this.#snapshots) snapshot.keepAll();
      return;
    }
    const keys = keysOf(call);
    for (let i = 0; i < keys.length; i++) this.#keepKey(call, keys.at(i));
  }

  /** Tells readers that all databases have changed, of which no command has told. */
  changeDatabases(): void {
    for (const reader of [...this.#taps, ...this.#snapshots]) reader.changeDatabases();
  }

  readAlong(effects: SharedEffects): void {
    for (const tap of this.#taps) effects.add(tap);
    for (const snapshot of this.#snapshots) effects.add(snapshot);
  }

  /** Hands what was written of these shards to the readers. */
  publish(shards: readonly number[]): void {
    for (const shard of shards) {
      for (const tap of this.#taps) tap.publish(shard);
      for (const snapshot of this.#snapshots) snapshot.publish(shard);
    }
  }

  #walk(clock: Clock, fromMs: number): boolean {
    const startMs = clock.now();
    const endMs = startMs + Math.min(walkMsMax, Math.max(walkMs, (startMs - fromMs) / 2));
    let hasWorked = false;
    for (let canWalk = true; canWalk && clock.now() < endMs;) {
      canWalk = false;
      for (const { own } of this.#snapshots) {
        if (!own.canWalk) continue;
        own.walk();
        canWalk = true;
        hasWorked = true;
      }
    }
    if (hasWorked) for (const snapshot of this.#snapshots) snapshot.publish(this.#own);
    return hasWorked;
  }

  #keepKey(call: Call, i: number): void {
    call.keyspaceOf(i);
    const slot = call.slotOf(i);
    const isInOthers = (rows[call.id] as ShardCommand).changesOtherDatabases === true;
    const [first, last] = isInOthers ? [0, this.#keyspaces[0]!.databaseCount - 1] : [call.db, call.db];
    for (let db = first; db <= last; db++) {
      for (const snapshot of this.#snapshots) snapshot.keep(db, slot, call.bytes, call.offset(i), call.length(i));
      for (const tap of this.#taps) tap.keep(db, slot, call.bytes, call.offset(i), call.length(i));
    }
  }

  #set(taps: readonly OpenTap[], snapshots: readonly OpenSnapshot[]): void {
    this.#taps = taps;
    this.#snapshots = snapshots;
    this.#log.setTapped(this.areOpen);
  }
}
