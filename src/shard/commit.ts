/**
 * The one commit step. All work under exclusive locks ends here, before the locks are released: its effects go to the
 * AOF, replicas, snapshots and slot migrations, and then its messages to the doors. Messages are what subscribers,
 * caching clients, monitors and blocked clients get.
 */
import { Trait } from '../channel/records.ts';
import { Counter } from '../channel/shard-stats.ts';
import { entryOfShard } from '../channel/slot-changes.ts';
import type { Call } from '../commands/call/call.ts';
import { LogWord } from '../effects/effect-log.ts';
import type { MemoryGuard } from '../eviction/memory-guard.ts';
import type { ReplyStream } from './reply-stream.ts';
import type { ShardParts } from './shard-parts.ts';

/** Background work is expiry, eviction, and the serving of clients that these unblock. */
export const Work = { direct: 0, part: 1, background: 2 } as const;
export type Work = (typeof Work)[keyof typeof Work];

/** The main thread reads the replication stream. */
const mainDoor = 0;

export class Commit {
  readonly #shard: ShardParts;
  readonly #call: Call;
  readonly #replies: ReplyStream;
  readonly #memory: MemoryGuard;

  constructor(shard: ShardParts, call: Call, replies: ReplyStream, memory: MemoryGuard) {
    this.#shard = shard;
    this.#call = call;
    this.#replies = replies;
    this.#memory = memory;
  }

  /** Ends what a hold has written into the logs of its shards with a checksum. The door writes them in this turn. */
  sealLogs(shards: readonly number[]): void {
    const { effectWriters, deferred } = this.#shard;
    for (let i = 0; i < shards.length; i++) deferred.seal(effectWriters[shards[i]!]!.log);
  }

  /** Commits the work of the call's shards. `traits` are bits of Trait. */
  run(work: Work, position: { readonly place: number }, traits: number): void {
    const { control, keyspaces, effectWriters, index, stats, taps, deferred } = this.#shard;
    const { participants, reply, shortTime } = this.#call;
    for (let i = 0; i < participants.length; i++) control.locks.advanceTime(participants[i]!, shortTime);
    // A hold has sealed all its logs, and each of its commands has reported its own memory.
    if (work !== Work.direct) {
      deferred.seal(effectWriters[index]!.log);
      if (control.memory.isLimited) this.#memory.limits.report(keyspaces[index]!);
    }
    for (let i = 0; i < participants.length; i++)
      effectWriters[participants[i]!]!.noteCommit(position, control.sequence);
    this.#replicate(work, position, traits);
    taps.publish(participants);
    // What a direct command has unlinked, workers find at their next tick.
    if (participants.length > 1 && work !== Work.direct) this.#callWorkersToFree();
    if (work === Work.part) {
      stats.f64[Counter.batches]! += 1;
      this.#replies.end(reply);
    } else if (this.#replies.hasMessages || (traits & Trait.listener) !== 0) {
      this.#replies.sendMessages(position.place);
    }
  }

  #replicate(work: Work, position: { readonly place: number }, traits: number): void {
    const { control, stream, deferred } = this.#shard;
    const { participants } = this.#call;
    const isStreamed = stream?.isOpen === true && stream.mark(position.place, 0);
    if (control.rounds.isOn && (isStreamed || (traits & (Trait.writes | Trait.order)) !== 0)) {
      for (let i = 0; i < participants.length; i++) control.rounds.noteChange(participants[i]!);
      this.#noteSlots(work, position);
    }
    if (stream !== undefined) stream.effects.changedSlotCount = 0;
    if (isStreamed && stream.needsWakeUp((traits & Trait.crossed) !== 0)) deferred.wake(mainDoor);
  }

  /** The stream was told of all that a direct command or background work changes. A part may have begun elsewhere. */
  #noteSlots(work: Work, position: { readonly place: number }): void {
    const { stream, keyspaces } = this.#shard;
    const { participants } = this.#call;
    const count = work !== Work.part && stream?.isOpen === true ? stream.effects.changedSlotCount : -1;
    for (let i = 0; i < count; i++) {
      const slot = stream!.effects.changedSlots[i]!;
      const shard = slot % keyspaces.length;
      // A script that was handed over leaves its slots behind.
      if (participants.includes(shard)) this.#noteEntry(slot, shard, position);
    }
    if (count >= 0) return;
    for (let i = 0; i < participants.length; i++)
      this.#noteEntry(entryOfShard(participants[i]!), participants[i]!, position);
  }

  #noteEntry(entry: number, shard: number, position: { readonly place: number }): void {
    const {
      control: { rounds },
      effectWriters,
    } = this.#shard;
    rounds.slots.set(entry, rounds.changeCountOf(shard), effectWriters[shard]!.log.words[LogWord.head]!, position);
  }

  /** Only a shard's own worker frees unlinked values, and it may be asleep. */
  #callWorkersToFree(): void {
    const { deferred, keyspaces } = this.#shard;
    for (const shard of this.#call.participants) if (keyspaces[shard]!.unlinked.hasAny) deferred.wakeShard(shard);
  }
}
