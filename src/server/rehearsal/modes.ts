/**
 * What can be switched on in a scratch node. This file stands in for the threads that read what commands leave: it
 * throws that away.
 */
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { doorLogBytes, snapshotLogBytes } from '../../base/capacities.ts';
import { SLOT_COUNT } from '../../base/crc16.ts';
import { evictionPolicies } from '../../base/eviction-policy.ts';
import { Setting } from '../../channel/control.ts';
import { Horizon } from '../../channel/sequence.ts';
import { EffectLog } from '../../effects/effect-log.ts';
import { writeOut } from '../../effects/file-output.ts';
import { type SnapshotHandle, SnapshotReader } from '../../effects/snapshot-logs.ts';
import { doorAsStreamReader, StreamLog } from '../../effects/stream-log.ts';
import { compressionModeOf } from '../../eviction/compression-mode.ts';
import { sweepAll } from '../../eviction/key-sweep.ts';
import { applyLimits } from '../../eviction/limits.ts';
import { cachedKeys } from '../../keyspace/keys-ahead.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { StreamMerger } from '../../replication/stream-merger.ts';
import { databaseCount, logBytes, type ScratchNode } from './scratch-node.ts';

/** Switching takes effect once the node's orders are done. */
export interface Mode {
  begin(): void;
  /** Called in each turn while the mode is on. */
  tend(): void;
  end(): void;
}

export class Snapshot implements Mode {
  readonly #node: ScratchNode;
  #logs: readonly EffectLog[] = [];
  #count = 0;
  #turns = 0;

  constructor(node: ScratchNode) {
    this.#node = node;
  }

  begin(): void {
    const { pool, logControl, clock } = this.#node;
    const reader = new SnapshotReader();
    const create = (): EffectLog[] => pool.links.map(() => EffectLog.create(snapshotLogBytes, logControl, reader));
    const [logs, overflowLogs] = [create(), create()];
    this.#logs = [...logs, ...overflowLogs];
    // The fields are in the order of persistence/snapshots.ts. Another hidden class would deoptimize the request path.
    const tap: SnapshotHandle = {
      id: `snapshot-${++this.#count}`,
      notes: { kind: 'none', nowMs: clock.now(), decayMinutes: 1 },
      databaseNotes: [],
      slots: new Uint8Array(SLOT_COUNT).fill(1),
      databases: new Uint8Array(databaseCount).fill(1),
      dialect: 'redis',
      compresses: true,
      isCommands: false,
      views: new SharedArrayBuffer(logs.length * databaseCount * 4),
      logs: logs.map((log) => log.handle),
      reader: reader.buffer,
      overflowLogs: overflowLogs.map((log) => log.handle),
    };
    this.#turns = 0;
    // The walks would be over before a command has met them.
    pool.control.settings[Setting.pausedWalks] = logs.length;
    this.#node.announce(tap);
    this.#node.order({ order: 'open-tap', id: tap.id });
  }

  tend(): void {
    const { control } = this.#node.pool;
    if (++this.#turns % 8 === 0 && control.settings[Setting.pausedWalks]! > 0)
      control.wakeShard(--control.settings[Setting.pausedWalks]!);
    for (const log of this.#logs) log.setConsumed(log.written);
  }

  end(): void {
    this.#node.order({ order: 'close-tap', id: `snapshot-${this.#count}` });
  }
}

export class AppendOnly implements Mode {
  readonly #node: ScratchNode;
  readonly #file = openSync(devNull, 'w');
  #turns = 0;

  constructor(node: ScratchNode) {
    this.#node = node;
    for (const log of node.pool.effectLogs) log.setFile(this.#file);
  }

  begin(): void {
    this.#node.order({ order: 'log-to', generation: 1, sequence: 1 });
  }

  /** The log thread has the files for some of the turns, as it has during a sync. */
  tend(): void {
    const { pool, logControl } = this.#node;
    for (const log of pool.effectLogs) {
      writeOut(log, skip);
      log.setDurable(log.consumed);
      log.setSwitched();
    }
    pool.control.wakeGatedDoors();
    if (++this.#turns % 16 < 4) logControl.keeper.take();
    else logControl.keeper.lend();
  }

  end(): void {
    this.#node.order({ order: 'log-to', generation: 0, sequence: 0 });
  }

  close(): void {
    for (const log of this.#node.pool.effectLogs) log.setFile(-1);
    closeSync(this.#file);
  }
}

const skip = (_file: number, _source: Uint8Array, _offset: number, length: number): number => length;

export class Replica implements Mode {
  readonly #node: ScratchNode;
  #merger: StreamMerger | undefined;
  #count = 0;

  constructor(node: ScratchNode) {
    this.#node = node;
  }

  begin(): void {
    const { pool, logControl } = this.#node;
    const create = (bytes: number): StreamLog => StreamLog.create(bytes, logControl, doorAsStreamReader(pool.control));
    const logs = pool.links.map(() => create(logBytes()));
    const doorLogs = Array.from({ length: pool.control.doorCount }, () => create(doorLogBytes));
    const stream = {
      number: ++this.#count,
      logs: logs.map((log) => log.handle),
      doorLogs: doorLogs.map((log) => log.handle),
    };
    this.#merger = new StreamMerger(logs, doorLogs, { db: -1, append() {}, moment() {} });
    this.#node.tellAll({ kind: 'stream', stream });
    this.#node.order({ order: 'open-stream', streamNumber: stream.number });
  }

  tend(): void {
    const { logControl } = this.#node;
    logControl.setStreamPolled(!logControl.isStreamPolled);
    this.#merger!.pump(this.#horizon);
  }

  end(): void {
    this.#node.order({ order: 'close-stream', moment: -1 });
  }

  readonly #horizon = (): number => this.#node.pool.control.sequence.horizon(Horizon.executed);
}

/** Replies wait for rounds, as under synchronous replication. That cannot be switched off again. */
export class Rounds implements Mode {
  readonly #node: ScratchNode;

  constructor(node: ScratchNode) {
    this.#node = node;
  }

  begin(): void {
    const { rounds } = this.#node.pool.control;
    rounds.turnOn();
    rounds.setLease(Infinity);
  }

  tend(): void {
    const { control } = this.#node.pool;
    const round = control.rounds.close();
    if (round === 0) return;
    control.rounds.commit(control.rounds.changeCounts());
    control.rounds.release(round);
    control.wakeDoors();
  }

  end(): void {}
}

export class FullMemory implements Mode {
  readonly #node: ScratchNode;

  constructor(node: ScratchNode) {
    this.#node = node;
  }

  begin(): void {
    const { settings } = this.#node.pool.control;
    // Keys without an expiry stay, since later commands need them.
    const name = this.#node.pool.control.countsUses(0) ? 'volatile-lfu' : 'volatile-lru';
    settings[Setting.evictionPolicy] = evictionPolicies.findIndex((policy) => policy.name === name);
    // Writes expand the compressed values that are left, not all of which can be evicted.
    const { usedBytes, keyspaces } = this.#node.pool;
    this.#limit(keyspaces.reduce((sum, { compressed }) => sum + compressed.figure('savedBytes'), usedBytes));
  }

  tend(): void {}

  end(): void {
    this.#limit(0);
  }

  #limit(bytes: number): void {
    const { pool, clock } = this.#node;
    pool.control.settings[Setting.maxmemory] = bytes;
    applyLimits({ control: pool.control, keyspaces: pool.keyspaces, clock });
  }
}

/** Values are compressed and keys have prefixes, as when they have been idle. Commands expand the values again. */
export class Compressed implements Mode {
  readonly #node: ScratchNode;

  constructor(node: ScratchNode) {
    this.#node = node;
  }

  begin(): void {
    const { pool } = this.#node;
    pool.control.settings[Setting.valueCompression] = 1;
    for (const keyspace of pool.keyspaces) this.#compress(keyspace);
  }

  tend(): void {}

  /** Otherwise a full memory would evict nothing. */
  end(): void {
    this.#node.pool.control.settings[Setting.valueCompression] = 0;
  }

  #compress(keyspace: Keyspace): void {
    const { control } = this.#node.pool;
    if (!control.locks.tryLock(keyspace.shard)) return;
    keyspace.arena.refresh();
    sweepAll(keyspace, compressionModeOf(control, false));
    control.locks.unlock(keyspace.shard);
  }
}

/** Keys are fetched ahead, as those of a large database are. */
export class ManyKeys implements Mode {
  readonly #countMax = cachedKeys.countMax;

  begin(): void {
    cachedKeys.countMax = 0;
  }

  tend(): void {}

  end(): void {
    cachedKeys.countMax = this.#countMax;
  }
}

/** Another thread has a shard's lock in some of the turns. */
export class TakenLock implements Mode {
  readonly #node: ScratchNode;
  #isOn = false;
  #isHeld = false;
  #turns = 0;

  constructor(node: ScratchNode) {
    this.#node = node;
  }

  begin(): void {
    this.#isOn = true;
  }

  tend(): void {
    const { locks } = this.#node.pool.control;
    if (++this.#turns % 16 === 0 && this.#isOn) this.#isHeld = locks.tryLock(0);
    else if (this.#turns % 16 === 2) this.#unlock();
  }

  end(): void {
    this.#isOn = false;
    this.#unlock();
  }

  #unlock(): void {
    if (!this.#isHeld) return;
    const { control } = this.#node.pool;
    this.#isHeld = false;
    control.locks.unlock(0);
    control.wakeShard(0);
  }
}
