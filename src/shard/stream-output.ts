/**
 * What a thread writes for replicas on a shard. The stream is opened and closed by an order, at one place among the commands of all
 * shards; while it is closed, commands do not know of it. A thread that takes the shard over finds in the shard's log whether it is open.
 */
import type { Control } from '../channel/control.ts';
import type { EffectLog } from '../effects/effect-log.ts';
import { EffectWriter } from '../effects/effect-writer.ts';
import type { Effects } from '../effects/effects.ts';
import { doorAsStreamReader, StreamLog, type StreamLogHandle } from '../effects/stream-log.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { LeftMarks } from './held-marks.ts';
import { StreamEffects } from './stream-effects.ts';

export interface StreamHandle {
  /** Above 0, and another one for each stream. */
  readonly number: number;
  /** The logs of all shards, in order. */
  readonly logs: readonly StreamLogHandle[];
}

export class StreamOutput {
  readonly #own: number;
  readonly #shardLog: EffectLog;
  readonly #control: Control;
  readonly #effects: StreamEffects;
  /** The newest stream that this thread knows. */
  #number = -1;
  #logs: readonly StreamLog[] = [];
  #isOpen = false;

  /** `keyspaces` are those of all shards, `shardLog` is the log of the shard `own`. */
  constructor(keyspaces: readonly Keyspace[], own: number, shardLog: EffectLog, control: Control) {
    this.#effects = new StreamEffects(keyspaces);
    this.#own = own;
    this.#shardLog = shardLog;
    this.#control = control;
  }

  /** Gets to know a stream that may be opened later, by another thread. `makeRoom`: for a log that is full, if this thread reads it as well. */
  prepare({ number, logs }: StreamHandle, makeRoom?: () => void): void {
    this.#number = number;
    this.#logs = logs.map((handle) => StreamLog.attach(handle, doorAsStreamReader(this.#control)));
    this.#logs[this.#own]!.log.onFull = makeRoom;
    this.#effects.writeTo(new EffectWriter(this.#logs[this.#own]!.log));
  }

  open(handle: StreamHandle): void {
    this.prepare(handle);
    this.#shardLog.streamNumber = handle.number;
    this.takeOver();
  }

  close(): void {
    this.#shardLog.streamNumber = 0;
    this.takeOver();
  }

  /** Another thread has had the shard. */
  takeOver(): void {
    this.#isOpen = this.#shardLog.streamNumber === this.#number;
  }

  /** Uses the log from its beginning again if the door has read all of it. */
  startOver(): void {
    if (this.#isOpen) this.#logs[this.#own]!.log.startOver();
  }

  /** Whether so many bytes of effects can be written without waiting for the door. */
  hasRoom(bytes: number): boolean {
    return this.#shardLog.streamNumber === 0 || this.#logs[this.#own]!.hasRoom(bytes);
  }

  /** `effects`, and the stream if it is open. */
  along(effects: Effects): Effects {
    return this.#isOpen ? this.#effects.along(effects) : effects;
  }

  /** Keeps what commands change from replicas, or no more. */
  withhold(isWithheld: boolean): void {
    this.#effects.withhold(isWithheld);
  }

  /** Lets the door have what was written; false if that is nothing. To be called between commands. */
  publish(): boolean {
    return this.#isOpen && this.#logs[this.#own]!.mark();
  }

  /** Leaves the transaction in hand to the shard's own thread. Returns what that needs to go on with it; undefined while the stream is closed. */
  leaveTransaction(): LeftMarks | undefined {
    return this.#isOpen ? this.#effects.leaveTransaction() : undefined;
  }

  goOnWith(marks: LeftMarks, isJoint: boolean): void {
    this.#effects.goOnWith(marks, isJoint);
  }

  /** What is written until `endRun` may happen on several shards at once, and is one transaction. */
  beginJoint(): void {
    if (this.#isOpen) this.#effects.beginJoint();
  }

  /**
   * Marks the end of the commands in hand, before they are answered. `shards` are held by this thread; `joint` is a number that no
   * others of this time have.
   */
  endRun(shards: readonly number[], joint: number): void {
    if (!this.#isOpen) return;
    this.#effects.endJoint();
    if (shards.length === 1) return void this.#logs[this.#own]!.mark();
    if (!this.#logs[this.#own]!.hasNews) return;
    for (const shard of shards) this.#logs[shard]!.markJointly((joint & 0x3fff_ffff) + 1, shards.length);
  }

  /** Marks a moment that every shard marks with the same number, below 0. */
  markMoment(joint: number): void {
    if (this.#isOpen) this.#logs[this.#own]!.markJointly(joint, this.#logs.length);
  }
}
