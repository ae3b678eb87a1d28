/**
 * What a thread writes for replicas on a shard. The stream is opened and closed by an order, at one place among the commands of all
 * shards; while it is closed, commands do not know of it. A thread that takes the shard over finds in the shard's log whether it is open.
 */
import { assert } from '../base/assert.ts';
import { noteGarbage } from '../base/large-garbage.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import { bytesOfLogs, type EffectLog } from '../effects/effect-log.ts';
import { EffectWriter } from '../effects/effect-writer.ts';
import type { Effects } from '../effects/effects.ts';
import { doorAsStreamReader, StreamLog, type StreamLogHandle } from '../effects/stream-log.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { StreamEffects } from './stream-effects.ts';

export interface StreamHandle {
  /** Above 0, and another one for each stream. */
  readonly number: number;
  /** The logs of all shards, and of all doors. */
  readonly logs: readonly StreamLogHandle[];
  readonly doorLogs: readonly StreamLogHandle[];
}

export class StreamOutput {
  readonly effects: StreamEffects;
  isOpen = false;
  readonly #own: number;
  readonly #shardLog: EffectLog;
  readonly #control: Control;
  /** The newest stream that this thread knows, and the shard's log in it. */
  #handle: StreamHandle | undefined;
  #log: StreamLog | undefined;

  /** `keyspaces` are those of all shards, `shardLog` is the log of the shard `own`. */
  constructor(keyspaces: readonly Keyspace[], own: number, shardLog: EffectLog, control: Control) {
    this.effects = new StreamEffects(keyspaces);
    this.#own = own;
    this.#shardLog = shardLog;
    this.#control = control;
  }

  /** Gets to know a stream that may be opened later, by another thread. `makeRoom`: for a log that is full, if this thread reads it as well. */
  prepare(handle: StreamHandle, makeRoom?: () => void): void {
    if (this.#handle !== undefined && this.#handle.number !== handle.number) noteGarbage(bytesOfLogs(this.#handle.logs.map(({ log }) => log)));
    this.#handle = handle;
    this.#log = StreamLog.attach(handle.logs[this.#own]!, doorAsStreamReader(this.#control));
    // Bug switch door-waits-for-itself: skip.
    this.#log.log.onFull = makeRoom;
    this.effects.writeTo(new EffectWriter(this.#log.log));
  }

  open(number: number): void {
    assert(number === this.#handle?.number, 'a stream is prepared before it is opened');
    this.#shardLog.streamNumber = number;
    this.takeOver();
  }

  /** Ends the stream with a last moment. */
  close(moment: number): void {
    this.markMoment(moment);
    this.#shardLog.streamNumber = 0;
    this.takeOver();
  }

  /** Another thread has had the shard. The log is used from its beginning again if the door has read all of it. */
  takeOver(): void {
    this.isOpen = this.#shardLog.streamNumber === this.#handle?.number;
    if (this.isOpen) this.#log!.log.startOver();
  }

  /** Whether a part with so many bytes of effects can be written without waiting for the door. */
  hasRoom(bytes: number): boolean {
    const number = this.#shardLog.streamNumber;
    return number === 0 || (number === this.#handle?.number && this.#log!.hasRoom(bytes));
  }

  /** The shard's log in the newest stream, if there has been one. */
  get log(): EffectLog | undefined {
    return this.#log?.log;
  }

  /** `effects`, and the stream if it is open. */
  along(effects: Effects): Effects {
    return this.isOpen ? this.effects.along(effects) : effects;
  }

  /** Adds the message that a command publishes. In a cluster, messages go over the bus instead. */
  publish(call: Call, isSharded: boolean): void {
    if (this.isOpen && this.#control.settings[Setting.clusterEnabled] !== 1) this.effects.publish(call, isSharded ? 'SPUBLISH' : 'PUBLISH');
  }

  /** Lets the door have what was written up to the end of a run, at a place in the sequence. Returns false if that is nothing. */
  mark(place: number, run: number): boolean {
    return this.isOpen && this.#log!.mark(place, run);
  }

  /** Whether the reader has to be woken for new marks. For a crossed batch its door does that, once it is whole. */
  needsWakeUp(isCrossed: boolean): boolean {
    return (!isCrossed && !this.#log!.log.control.isStreamPolled) || this.#log!.isFilling;
  }

  /** Marks a moment that every shard marks with the same number, below 0. */
  markMoment(moment: number): void {
    if (this.isOpen) this.#log!.markMoment(this.#control.sequence.placeBetween(this.#own), moment);
  }
}
