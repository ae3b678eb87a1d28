/**
 * The logs through which shards write a snapshot, and how they and its reader wait for each other. The reader is a thread of
 * its own. Beside the words that a tap has (tap.ts):
 *
 *   44   address of the table of keys that were saved out of turn     45   its places     46   how many are taken
 *   47   why the snapshot is lost (SnapshotLoss)     54   1 while the walk has to wait: only what is about to change is written
 *
 * The reader's own words:
 *
 *   0   signal, on which it sleeps     1   1 while it sleeps
 */
import { Sleep, sleep } from '../base/sleep.ts';
import { type EffectLog, type EffectLogHandle, type LogReader, LogWord } from './effect-log.ts';

export const SnapshotWord = { savedTable: 44, savedPlaces: 45, savedCount: 46, loss: 47, isHeld: 54 } as const;

/** Why a snapshot is given up. */
export const SnapshotLoss = { none: 0, cancelled: 1, noMemory: 2, keyMissed: 3, valueUnreadable: 4, stuck: 5 } as const;
export type SnapshotLoss = (typeof SnapshotLoss)[keyof typeof SnapshotLoss];

const signalWord = 0;
const sleepingWord = 1;
/** The longest that a door waits for room in a log. */
const doorWaitMsMax = 5000;

/** What a snapshot tells of how much keys are used. */
export interface UseNotes {
  /** The use that is told is what the policy of eviction goes by: when a key was used last, or how often. */
  readonly kind: 'none' | 'idle' | 'frequency';
  readonly nowMs: number;
  readonly decayMinutes: number;
}

/** What the shards need to take part; plain data and shared memory. */
export interface SnapshotHandle {
  readonly id: string;
  readonly notes: UseNotes;
  /** The notes for the first databases, some of which have policies of their own. */
  readonly databaseNotes?: readonly UseNotes[];
  /** Holds 1 for each slot that is saved. */
  readonly slots: Uint8Array;
  /** Holds 1 for each database that is saved. */
  readonly databases: Uint8Array;
  /** The state of the shards' views (keyspace/database-view.ts): for each shard an Int32 per database. */
  readonly views: SharedArrayBuffer;
  /** Long strings are left for the reader to compress. */
  readonly compresses: boolean;
  /** Whose newer types are written. */
  readonly dialect: 'redis' | 'valkey';
  /** Keys are written as the commands that make them. */
  readonly isCommands: boolean;
  /** The logs of all shards, in order. */
  readonly logs: readonly EffectLogHandle[];
  /** Their second logs, which take whole values that find no room in the first. Without them writers wait for room. */
  readonly overflowLogs?: readonly EffectLogHandle[];
  readonly reader: SharedArrayBuffer;
}

export class SnapshotReader implements LogReader {
  readonly buffer: SharedArrayBuffer;
  readonly #words: Int32Array;

  constructor(buffer: SharedArrayBuffer = new SharedArrayBuffer(16)) {
    this.buffer = buffer;
    this.#words = new Int32Array(buffer);
  }

  // Shards.

  published(): void {
    if (Atomics.load(this.#words, sleepingWord) === 1) this.interrupt();
  }

  interrupt(): void {
    Atomics.add(this.#words, signalWord, 1);
    Atomics.notify(this.#words, signalWord);
  }

  /** Waits for room in a door, which has met a large key that no command named. Its clients count for more than a snapshot whose thread hangs. */
  awaitRoomOrLose(log: EffectLog): void {
    this.interrupt();
    for (let waitedMs = 0; log.freeBytes <= 0 && !log.isLost; waitedMs++) {
      if (waitedMs === doorWaitMsMax) loseSnapshot(log, SnapshotLoss.stuck);
      else sleep(Sleep.logRoom, log.words, LogWord.consumed, log.consumed, 1);
    }
  }

  // The reader.

  /** Resolves when something is published, or after `timeoutMs`, unless `hasWork` says otherwise once the sleep is announced. */
  async sleep(timeoutMs: number, hasWork: () => boolean): Promise<void> {
    const seen = Atomics.load(this.#words, signalWord);
    Atomics.store(this.#words, sleepingWord, 1);
    if (!hasWork()) {
      const outcome = Atomics.waitAsync(this.#words, signalWord, seen, timeoutMs);
      if (outcome.async) await outcome.value;
    }
    Atomics.store(this.#words, sleepingWord, 0);
  }
}

/** Nobody writes or waits for room from here on. The first reason counts. */
export function loseSnapshot(log: EffectLog, loss: SnapshotLoss): void {
  Atomics.compareExchange(log.words, SnapshotWord.loss, SnapshotLoss.none, loss);
  log.lose();
}
