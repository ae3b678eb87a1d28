/**
 * The change feeds and snapshots that one thread knows, and into which it writes what its commands change. Whether one is open on a shard stands in
 * shared memory and changes only under that shard's lock, so all threads agree on it.
 *
 * The main thread announces each one to all doors and workers. A thread that meets one that it does not know
 * reads its announcements at once.
 * The main thread reads change feeds, so doors begin to write to one only while it has ample room. If their commands
 * fill it all the same, they wait as workers do, and the main thread makes room itself.
 */
import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { assert } from '../base/assert.ts';
import { noteDroppedRings } from '../base/system-memory.ts';
import type { Control } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import type { ShardCommand } from '../commands/table/command.ts';
import { rows } from '../commands/table/table.ts';
import type { ChangedKey } from '../effects/changed-key.ts';
import { bytesOfLogs, EffectLog, type LogReader } from '../effects/effect-log.ts';
import type { Effects } from '../effects/effects.ts';
import type { KeyEvent } from '../effects/key-events.ts';
import type { EffectReader, SharedEffects } from '../effects/shared-effects.ts';
import { SnapshotReader } from '../effects/snapshot-logs.ts';
import { doorAsReader, isTapOpen, isWorthReading, setTapOpen, type TapHandle } from '../effects/tap.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { keysOf } from '../commands/call/call-keys.ts';
import type { DeferredCalls } from './deferred-calls.ts';
import { SnapshotShare } from './snapshot-share.ts';
import { TapShare } from './tap-share.ts';

const emptyLogBytes = 64;

export type Share = TapShare | SnapshotShare;

export interface ThreadTapsParts {
  readonly control: Control;
  readonly keyspaces: readonly Keyspace[];
  readonly effectLogs: readonly EffectLog[];
  /** Has a worker take in the announcements that it has been sent. Absent in doors. */
  readonly readMail?: (() => void) | undefined;
  /** Empties the change feeds that are full. Only the thread that reads them has it. */
  readonly makeRoom?: (() => void) | undefined;
}

export class ThreadTaps implements EffectReader {
  /** Wakes the readers once the thread holds no lock. */
  deferred: Pick<DeferredCalls, 'call'> = { call: (wake) => wake() };
  readonly #parts: ThreadTapsParts;
  readonly #logs: readonly EffectLog[];
  #known: readonly KnownTap[] = [];
  #announced: readonly KnownTap[] = [];
  #port: MessagePort | undefined;
  /** V8 drops the compiled code of snapshots with the last object of their classes, so the thread keeps one of each. */
  #emptyCopy: KnownTap | undefined;

  constructor(parts: ThreadTapsParts) {
    this.#parts = parts;
    this.#logs = parts.effectLogs;
  }

  /** Takes the list of all that are open or about to be. */
  follow(handles: readonly TapHandle[]): void {
    this.#announced = handles.map((handle) => this.#learn(handle));
    this.#forgetUnused();
  }

  /** Has a door follow the lists that come through a port. */
  listenTo(port: MessagePort): void {
    this.#port = port.on('message', (handles: readonly TapHandle[]) => this.follow(handles));
  }

  announced(id: string): TapHandle {
    const tap = this.#announced.find(({ handle }) => handle.id === id);
    assert(tap !== undefined, 'a snapshot is announced before it is opened');
    return tap.handle;
  }

  // All that follows needs the locks of the shards.

  open(shard: number, handle: TapHandle): Share {
    const tap = this.#learn(handle);
    tap.setOpen(shard, true);
    return tap.shareOf(shard)!;
  }

  close(shard: number, id: string): void {
    this.#known.find(({ handle }) => handle.id === id)!.setOpen(shard, false);
    this.#forgetUnused();
  }

  /** Whether a door may execute on a shard: it knows all that is open there, and that has room. */
  admitDoor(shard: number): boolean {
    let count = 0;
    for (const tap of this.#known) if (tap.shareOf(shard)?.hasRoom === true) count++;
    if (count === this.#logs[shard]!.tapCount) return true;
    const next = this.#port && receiveMessageOnPort(this.#port);
    if (next === undefined) return false;
    this.follow(next.message as readonly TapHandle[]);
    return this.admitDoor(shard);
  }

  /** Returns how many bytes of large values all that is open on these shards takes without a wait. */
  roomToSave(shards: readonly number[]): number {
    let bytes = Infinity;
    for (const tap of this.#known) {
      for (const shard of shards) {
        const share = tap.shareOf(shard);
        if (share !== undefined) bytes = Math.min(bytes, share instanceof SnapshotShare ? share.overflowRoomBytes : 0);
      }
    }
    return bytes;
  }

  /** While any are, `keep` has to be called before commands that write. */
  areOpenOn(shards: readonly number[]): boolean {
    if (this.#known.length === 0 && this.#parts.readMail === undefined) return false;
    for (let i = 0; i < shards.length; i++) if (this.#logs[shards[i]!]!.tapCount > 0) return true;
    return false;
  }

  readAlong(effects: SharedEffects, shards: readonly number[]): void {
    if (this.#parts.readMail !== undefined && !this.#knowsAll(shards)) {
      this.#parts.readMail();
      assert(this.#knowsAll(shards), 'a snapshot is announced before it is opened');
    }
    effects.add(this);
    for (const tap of this.#known) if (!tap.isSnapshot) effects.add(tap);
  }

  /** Snapshots take no effects, so this object reads for them all. An idle shard's list of readers would keep their logs from being freed. */
  change(event: KeyEvent, key: ChangedKey): undefined {
    for (const tap of this.#known) if (tap.isSnapshot) tap.change(event, key);
  }

  /** Snapshots read their own views of the databases, which flushes and swaps leave alone. */
  changeDatabases(): void {}

  /** Whether a change feed takes the writes to a slot. */
  feeds(slot: number): boolean {
    for (const tap of this.#known) if (!tap.isSnapshot && tap.handle.slots[slot] === 1) return true;
    return false;
  }

  /** Whether the change feeds of key argument `i` take a short write to it without a wait. */
  feedsHaveRoom(call: Call, i: number): boolean {
    const slot = call.slotOf(i);
    for (const tap of this.#known) {
      const share = tap.shareOf(slot % this.#logs.length);
      if (share instanceof TapShare && !share.takesShortWrite(call.db, slot, call.bytes, call.offset(i), call.length(i))) return false;
    }
    return true;
  }

  /** Whether some snapshot has yet to save key argument `i`. */
  needsKey(call: Call, i: number): boolean {
    const slot = call.slotOf(i);
    for (const tap of this.#known) {
      const share = tap.shareOf(slot % this.#logs.length);
      if (share instanceof SnapshotShare && !share.isSaved(call.db, slot, call.bytes, call.offset(i), call.length(i))) return true;
    }
    return false;
  }

  /** Has snapshots and taps write what they still need of the keys of a command that is about to write. Throws UndeclaredKeyError. */
  keep(call: Call): void {
    const keys = keysOf(call);
    for (let i = 0; i < keys.length; i++) this.#keepKey(call, keys.at(i));
  }

  /** Hands what was written of these shards to the readers. That has to be done before their locks are given up. */
  publish(shards: readonly number[]): void {
    const known = this.#known;
    for (let tap = 0; tap < known.length; tap++) for (let i = 0; i < shards.length; i++) known[tap]!.shareOf(shards[i]!)?.publish();
  }

  #keepKey(call: Call, i: number): void {
    const { databaseCount, shard } = call.keyspaceOf(i);
    const slot = call.slotOf(i);
    // Bug switch snapshot-has-a-later-write: false.
    const isInOthers = (rows[call.id] as ShardCommand).changesOtherDatabases === true;
    const last = isInOthers ? databaseCount - 1 : call.db;
    for (let db = isInOthers ? 0 : call.db; db <= last; db++) {
      for (const tap of this.#known) tap.shareOf(shard)?.keep(db, slot, call.bytes, call.offset(i), call.length(i));
    }
  }

  #knowsAll(shards: readonly number[]): boolean {
    let unknownCount = 0;
    for (const shard of shards) {
      unknownCount += this.#logs[shard]!.tapCount;
      for (const tap of this.#known) if (tap.shareOf(shard) !== undefined) unknownCount--;
    }
    return unknownCount === 0;
  }

  #learn(handle: TapHandle): KnownTap {
    const known = this.#known.find((tap) => tap.handle.id === handle.id);
    if (known === undefined) this.#known = [...this.#known, new KnownTap(handle, this.#parts, this.deferred)];
    return known ?? this.#known.at(-1)!;
  }

  /** The logs are freed only when every thread that has seen them has collected its garbage. */
  #forgetUnused(): void {
    const used = this.#known.filter((tap) => tap.openedCount > 0 || this.#announced.includes(tap));
    for (const tap of this.#known) {
      if (used.includes(tap)) continue;
      noteDroppedRings(bytesOfLogs(tap.handle.logs));
      if (tap.isSnapshot && this.#emptyCopy === undefined) this.#emptyCopy = tap.emptyCopy(this.deferred);
    }
    this.#known = used;
  }
}

/** A change feed or a snapshot. Its share of a shard is made when the thread first needs it. */
class KnownTap implements EffectReader {
  readonly handle: TapHandle;
  readonly isSnapshot: boolean;
  /** The number of shards on which this thread has opened it, and not closed it yet. */
  openedCount = 0;
  readonly #parts: ThreadTapsParts;
  readonly #logs: readonly EffectLog[];
  readonly #overflowLogs: readonly EffectLog[];
  readonly #shares: (Share | undefined)[];

  constructor(handle: TapHandle, parts: ThreadTapsParts, deferred: ThreadTaps['deferred']) {
    const reader: LogReader =
      'reader' in handle ? new SnapshotReader(handle.reader) : doorAsReader(parts.control, handle.mayFallBehind);
    const wake = (): void => reader.published(this.#logs[0]!);
    const deferredReader = {
      published: (log: EffectLog) => (this.isSnapshot || isWorthReading(log) ? deferred.call(wake) : undefined),
      interrupt: () => reader.interrupt(),
      mayFallBehind: reader.mayFallBehind === true,
      isDoor: reader.isDoor === true,
    };
    this.handle = handle;
    this.isSnapshot = 'reader' in handle;
    this.#parts = parts;
    this.#logs = EffectLog.attachAll(handle.logs, deferredReader);
    const overflowLogs = 'reader' in handle ? handle.overflowLogs : undefined;
    this.#overflowLogs = overflowLogs === undefined ? [] : EffectLog.attachAll(overflowLogs, deferredReader);
    this.#shares = this.#logs.map(() => undefined);
  }

  setOpen(shard: number, isOpen: boolean): void {
    setTapOpen(this.#logs[shard]!, isOpen);
    this.#parts.effectLogs[shard]!.tapCount += isOpen ? 1 : -1;
    this.openedCount += isOpen ? 1 : -1;
  }

  /** Returns undefined unless it is open on that shard. */
  shareOf(shard: number): Share | undefined {
    return isTapOpen(this.#logs[shard]!) ? (this.#shares[shard] ??= this.#makeShare(shard)) : undefined;
  }

  change(event: KeyEvent, key: ChangedKey): Effects | undefined {
    return this.shareOf(key.slot % this.#logs.length)?.change(event, key);
  }

  changeDatabases(): void {
    for (const shard of this.#logs.keys()) {
      const share = this.shareOf(shard);
      if (share instanceof TapShare) share.changeDatabases();
    }
  }

  /** Returns a snapshot like this one that is never opened, and holds next to no memory. */
  emptyCopy(deferred: ThreadTaps['deferred']): KnownTap {
    const logs = [EffectLog.create(emptyLogBytes, this.#logs[0]!.control).handle];
    const copy = new KnownTap(structuredClone({ ...this.handle, logs, overflowLogs: logs }), this.#parts, deferred);
    copy.#shares[0] = copy.#makeShare(0);
    return copy;
  }

  #makeShare(shard: number): Share {
    const { handle } = this;
    const keyspace = this.#parts.keyspaces[shard]!;
    const log = this.#logs[shard]!;
    const isDoor = this.#parts.readMail === undefined;
    if (!('reader' in handle)) {
      log.onFull = this.#parts.makeRoom;
      return new TapShare(keyspace, log, handle);
    }
    const reader = new SnapshotReader(handle.reader);
    const overflow = this.#overflowLogs[shard];
    if (isDoor) log.onFull = () => reader.awaitRoomOrLose(log);
    if (isDoor && overflow !== undefined) overflow.onFull = () => reader.awaitRoomOrLose(overflow);
    return new SnapshotShare(keyspace, log, handle, overflow);
  }
}
