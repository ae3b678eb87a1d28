/**
 * Decides which replies and messages may leave: those whose effects are in the file, where no end of the process can take them away, and under
 * `appendfsync always` on the disk. Recovery drops all that follows a marked batch which is not whole, so nothing leaves
 * behind the horizon of such batches either.
 *
 * What cannot be saved has been executed all the same. Its reply never leaves; replies to reads do, once a restart would no longer count on the files.
 *
 * Under synchronous replication all that may depend on uncommitted writes also waits for its round (channel/rounds.ts).
 */
import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/clock.ts';
import type { Control } from '../../channel/control.ts';
import { Trait } from '../../channel/records.ts';
import { Horizon } from '../../channel/sequence.ts';
import { entryOfShard } from '../../channel/slot-changes.ts';
import { CommandFlag, followsLinks } from '../../commands/table/command.ts';
import { flagsOf, keyStepOf, rows, singleKeyOf } from '../../commands/table/table.ts';
import { LogWord } from '../../effects/effect-log.ts';
import type { LogControl } from '../../effects/log-control.ts';
import { knownArgumentsMax } from '../../keyspace/keys-ahead.ts';
import type { Request } from '../../protocol/request.ts';
import type { DirectCommand } from '../../shard/direct-command.ts';
import type { ReplyMark } from '../clients/reply-mark.ts';
import type { Batch } from './batch.ts';
import type { ReplyMarks } from './reply-marks.ts';
import type { ShardMessage } from './reply-rings.ts';
import { Verdict } from './reply-verdict.ts';
import type { ShardLink } from './shard-link.ts';

/** Holds 1 for each read whose reply depends on no other keys than its only one, or than all its arguments. */
const readsOnlyItsKeys = Uint8Array.from(rows, (row, id) => {
  const hasPlainKeys = singleKeyOf[id] !== 0 || keyStepOf[id] === 1;
  const isPlainRead = (flagsOf[id]! & (CommandFlag.readonly | followsLinks)) === CommandFlag.readonly;
  return Number(hasPlainKeys && isPlainRead && !('readsOtherKeys' in row));
});

export class ReplyGate {
  /** Called with a crossed batch that may have written, just before the horizon passes it. */
  onWhole: ((batch: Batch) => void) | undefined;
  wakeMain: () => void = () => this.#control.wakeDoor();
  /** What `countKept` has found: 1 for each shard whose part is in its file. */
  readonly keptShards: Uint8Array;
  readonly #door: number = 0;
  readonly #links: readonly ShardLink[];
  readonly #control: Control;
  readonly #logControl: LogControl | undefined;
  readonly #clock: Pick<Clock, 'uptimeMs'>;
  /** Whether `moveHorizons` has to wake the main thread. */
  #owesWakeUp = false;

  constructor(
    door: number,
    links: readonly ShardLink[],
    control: Control,
    logControl: LogControl | undefined,
    clock: Pick<Clock, 'uptimeMs'>,
  ) {
    this.#clock = clock;
    this.keptShards = new Uint8Array(links.length);
    this.#door = door;
    this.#links = links;
    this.#control = control;
    this.#logControl = logControl;
  }

  /** Whether the reply to a command that has just been executed directly has nothing to wait for. */
  letsLeave(command: DirectCommand, shards: readonly number[]): boolean {
    const { place, logged, loggedPlace, isMarked, isLogged, hasMessages } = command;
    const { sequence, rounds } = this.#control;
    if (isLogged && (isMarked || logged.length > 0 || !sequence.isSavedUpTo(loggedPlace))) return false;
    // Rare: the messages of a direct command wait for half a batch.
    if (hasMessages && place >= sequence.horizon(Horizon.executed)) return false;
    return !rounds.isOn || (rounds.roundOfRead(shards, this.#clock) !== 0 && !rounds.isVoid(place));
  }

  /** Whether such a command is a read that can have seen only changes which are committed and saved. */
  seesOnlyCommitted({ hasMessages, isLogged, place }: DirectCommand, request: Request): boolean {
    const { rounds } = this.#control;
    const { id, argc, keySlots } = request;
    if (hasMessages || readsOnlyItsKeys[id] === 0) return false;
    // `unsavedSlots` counts a change as saved once it is written.
    const areKnown = rounds.isOn ? rounds.trustsSlots(this.#clock) : isLogged && this.#logControl?.policy !== 'always';
    if (!areKnown) return false;
    if (singleKeyOf[id] !== 0) return this.#isSlotSettled(request.slot, isLogged) && !rounds.isVoid(place);
    if (argc > knownArgumentsMax) return false;
    for (let key = 1; key < argc; key++) if (!this.#isSlotSettled(keySlots![key]!, isLogged)) return false;
    return !rounds.isVoid(place);
  }

  #isSlotSettled(slot: number, isLogged: boolean): boolean {
    const shard = slot % this.#links.length;
    if (!this.#control.rounds.isOn) return this.#control.unsavedSlots[shard]!.isSaved(slot);
    return this.#isSettled(slot, shard, isLogged) && this.#isSettled(entryOfShard(shard), shard, isLogged);
  }

  #isSettled(entry: number, shard: number, isLogged: boolean): boolean {
    const { rounds, sequence } = this.#control;
    if (!rounds.isCommitted(entry, shard)) return false;
    if (!isLogged) return true;
    return this.#isKept(shard, rounds.slots.logPositionOf(entry)) && sequence.isSavedUpTo(rounds.slots.placeOf(entry));
  }

  /** Closes the open marks, and stamps those that wait for replicas. `moveHorizons` has to follow. */
  closeMarks(marks: ReplyMarks): void {
    const { all } = marks;
    const { rounds } = this.#control;
    const { isOn } = rounds;
    let round = 0;
    for (let i = marks.firstOpen; i < all.length; i++) {
      const mark = all[i]!;
      mark.isOpen = false;
      // Replicas may be waiting for the node's own commands.
      if (isOn && mark.isGated && !mark.session!.who.isInternal) mark.round = round ||= rounds.stamp();
    }
    marks.firstOpen = all.length;
    this.#owesWakeUp ||= round !== 0;
  }

  /** Judges the replies behind a closed mark. */
  ofMark(mark: ReplyMark): Verdict {
    const { messagePlace } = mark;
    if (messagePlace >= 0 && messagePlace >= this.#control.sequence.horizon(Horizon.executed)) return Verdict.later;
    mark.isSaved ||= this.#areLogsKept(mark) && this.#isBeforeHorizon(mark.loggedPlace);
    const verdict = mark.isSaved ? Verdict.leaves : this.#ofUnsaved(mark.hasWritten);
    return mark.round === 0 ? verdict : this.ofRound(mark.round, mark.firstPlace, verdict);
  }

  /** Whether a mark still holds the horizon, although its logs are saved. */
  isNewlyWhole(mark: ReplyMark): boolean {
    return mark.markedPlace !== Infinity && !mark.isOpen && this.#areLogsKept(mark);
  }

  #areLogsKept({ shards, positions }: ReplyMark): boolean {
    for (let i = 0; i < shards.length; i++) if (!this.#isKept(shards[i]!, positions[i]!)) return false;
    return true;
  }

  /** Judges replies that depend on effects which the files lack. */
  #ofUnsaved(writes: boolean): Verdict {
    if (this.#logControl!.error === 0) return Verdict.waits;
    if (!writes) return this.#logControl!.areFilesTrusted ? Verdict.waits : Verdict.leaves;
    // Rare: replies depend on writes that the disk has refused.
    return Verdict.unsaved;
  }

  /** Judges what has come of a batch. Messages from `newsHorizon` on have to wait. */
  ofBatch(batch: Batch, newsHorizon: number): Verdict {
    if (batch.awaitedNews > 0 || (batch.hasNews && batch.place >= newsHorizon)) return Verdict.later;
    const writes = (batch.traits & Trait.writes) !== 0;
    // Rare: a door sees only some parts of a multi-shard batch answered, with an AOF.
    if (batch.isMultiShard && batch.unanswered > 0 && this.isLogging()) return Verdict.later;
    if (this.#arePartsKept(batch) && this.#isBeforeHorizon(batch.place)) return Verdict.leaves;
    // BUSY tells nothing of the data, and the script that it is about may hold the horizon.
    if (this.#control.scripts.hasHeldUp && !hasBegunAnywhere(batch)) return Verdict.leaves;
    const verdict = this.#ofUnsaved(writes);
    return verdict === Verdict.unsaved && batch.unanswered > 0 ? Verdict.later : verdict;
  }

  /** Counts the parts of a batch that are in their files. Returns -1 if its clients may have more to wait for than the files of their own shards. */
  countKept({ shards, replies, unanswered, hasNews, awaitedNews, isMultiShard, place }: Batch): number {
    if (unanswered > 0 || hasNews || awaitedNews > 0 || isMultiShard) return -1;
    if (this.#control.rounds.isOn || !this.#isBeforeHorizon(place)) return -1;
    let count = 0;
    for (let i = 0; i < shards.length; i++) {
      const shard = shards[i]!;
      count += this.keptShards[shard] = Number(this.#isKept(shard, replies[shard]!.effectPosition));
    }
    return count;
  }

  ofMessage({ place, shard, effectPosition }: ShardMessage): Verdict {
    if (this.#isKept(shard, effectPosition) && this.#isBeforeHorizon(place)) return Verdict.leaves;
    return this.#logControl!.error === 0 ? Verdict.waits : Verdict.unsaved;
  }

  /** Stamps what has come of a batch, unless a shard is in the middle of it: what that has written is not in the stream yet. */
  stampBatch(batch: Batch): void {
    if (batch.round !== 0 || isMidway(batch)) return;
    const isRead = (batch.traits & Trait.writes) === 0;
    batch.round = (isRead ? this.#control.rounds.roundOfRead(batch.shards, this.#clock) : 0) || this.#stamp();
  }

  stampMessages(messages: readonly ShardMessage[]): void {
    let round = 0;
    for (let i = 0; i < messages.length; i++)
      if (messages[i]!.round === 0) messages[i]!.round = round ||= this.#stamp();
  }

  /** Judges by its round what was executed from `place` on, and what the files let leave with `verdict`. */
  ofRound(round: number, place: number, verdict: Verdict): Verdict {
    const { rounds } = this.#control;
    if (verdict === Verdict.waits || verdict === Verdict.later) return verdict;
    if (!rounds.isReleased(round)) return Verdict.uncommitted;
    return rounds.isVoid(place) ? Verdict.void : verdict;
  }

  /**
   * Moves this door's horizons behind those of its batches and marks that are executed, and saved. Only then does it
   * wake the main thread, which so takes the stream and closes the round in one turn.
   */
  moveHorizons(queued: readonly Batch[], marks: readonly ReplyMark[]): void {
    this.#moveHorizons(queued, marks);
    if (this.#owesWakeUp) this.#wakeMain();
    this.#owesWakeUp = false;
  }

  #moveHorizons(queued: readonly Batch[], marks: readonly ReplyMark[]): void {
    let executed = Infinity;
    let saved = Infinity;
    for (let i = 0; i < marks.length; i++) {
      const mark = marks[i]!;
      if (this.isNewlyWhole(mark)) mark.markedPlace = Infinity;
      saved = Math.min(saved, mark.markedPlace);
    }
    for (let i = queued.length - 1; i >= 0; i--) {
      const batch = queued[i]!;
      if (batch.isCrossed && batch.unanswered > 0) executed = batch.place;
      if (!batch.writesAcross || batch.isSaved) continue;
      batch.isSaved = this.#isWhole(batch);
      if (!batch.isSaved) saved = Math.min(saved, batch.place);
    }
    const { sequence, doorCount, rounds } = this.#control;
    const door = this.#door;
    const before = sequence.horizonOf(door, Horizon.executed);
    if (executed === before && saved === sequence.horizonOf(door, Horizon.saved)) return;
    assert(executed >= before, 'a batch that was whole stays so');
    let isStamped = false;
    for (let i = 0; i < queued.length && queued[i]!.place < executed; i++) {
      const batch = queued[i]!;
      if (batch.place < before || !batch.isCrossed || (batch.traits & Trait.writes) === 0) continue;
      this.onWhole?.(batch);
      // A private batch may be the node's own, which needs no round.
      if (rounds.isOn && batch.round === 0 && !batch.isPrivate) isStamped = (batch.round = rounds.stamp()) !== 0;
    }
    if (executed !== before) sequence.setHorizon(door, Horizon.executed, executed);
    sequence.setHorizon(door, Horizon.saved, saved);
    if (doorCount > 1) this.#control.wakeGatedDoors();
    this.#owesWakeUp ||= isStamped || (door !== 0 && this.#links[0]!.effects?.streamNumber !== 0);
  }

  /** Whether the files have all that the replies of a batch so far depend on. It is for assertions, and does not ask the policy, which may change. */
  isWritten({ shards, replies }: Batch): boolean {
    return (
      this.#logControl === undefined ||
      shards.every((shard) => {
        const { hasBegun, effectPosition } = replies[shard]!;
        return !hasBegun || this.#links[shard]!.effects?.progress.isConsumed(effectPosition) !== false;
      })
    );
  }

  /** Whether a batch has been saved since `moveHorizons` was called. */
  isNewlySaved(batch: Batch): boolean {
    return batch.writesAcross && !batch.isSaved && this.#isWhole(batch);
  }

  #stamp(): number {
    const round = this.#control.rounds.stamp();
    this.#wakeMain();
    return round;
  }

  #wakeMain(): void {
    if (this.#logControl?.isStreamPolled !== true) this.wakeMain();
  }

  #isWhole(batch: Batch): boolean {
    return batch.unansweredMarked === 0 && this.#arePartsKept(batch);
  }

  #arePartsKept({ shards, replies }: Batch): boolean {
    for (let i = 0; i < shards.length; i++) {
      const { hasBegun, effectPosition } = replies[shards[i]!]!;
      if (hasBegun && !this.#isKept(shards[i]!, effectPosition)) return false;
    }
    return true;
  }

  #isKept(shard: number, position: number): boolean {
    const log = this.#links[shard]!.effects;
    if (this.#logControl === undefined || log === undefined) return true;
    // Bug switch reply-before-the-aof-has-the-write: true.
    return log.progress.isSaved(position);
  }

  #isBeforeHorizon(place: number): boolean {
    return this.#control.sequence.isSavedUpTo(place) || !this.isLogging();
  }

  /** Whether effects go into files. Shards begin and end with that each at its own time. */
  isLogging(): boolean {
    if (this.#logControl === undefined) return false;
    for (let shard = 0; shard < this.#links.length; shard++)
      if (this.#links[shard]!.effects?.words[LogWord.enabled] === 1) return true;
    return false;
  }
}

function hasBegunAnywhere({ shards, replies }: Batch): boolean {
  return shards.some((shard) => replies[shard]!.hasBegun);
}

/** Whether a shard is in the middle of its part. */
function isMidway({ shards, replies }: Batch): boolean {
  for (let i = 0; i < shards.length; i++) {
    const { hasBegun, isAnswered } = replies[shards[i]!]!;
    if (hasBegun && !isAnswered) return true;
  }
  return false;
}
