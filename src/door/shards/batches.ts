/**
 * All batches of a door, from the first command until they are used again, and the room that they take in its lanes.
 *
 * A lane takes commands while less than a quarter of it is taken, and records of a few words up to three eighths. So whatever has been accepted
 * fits, wherever the ring begins anew. A full lane stops the commands for its shard and nobody else.
 */
import { assert } from '../../base/assert.ts';
import { maxLaneParts, pooledBatchesMax } from '../../base/capacities.ts';
import { empty } from '../../base/empty.ts';
import type { Control } from '../../channel/control.ts';
import { PartState, requestWord, Trait } from '../../channel/records.ts';
import type { Ring } from '../../channel/ring.ts';
import { QueuedWrites } from '../../eviction/queued-writes.ts';
import { Batch } from './batch.ts';
import { endBigRequest } from './big-request.ts';
import { PartBuilder } from './part-builder.ts';
import { PartReplies } from './part-replies.ts';

/** The traits that the empty parts of a multi-shard batch take from the coordinator's. */
const sharedTraits = Trait.slow | Trait.behindLong | Trait.behindLongWrites;

export class Batches {
  /** The batches that have a place and are not done with, in the order of their places. */
  readonly queued: Batch[] = [];
  /** Holds 1 for each shard that has been given parts, until somebody has seen to them. */
  readonly unattended: Uint8Array;
  hasUnattended = false;
  /** The bytes from which on a part takes no further run. */
  readonly partBytesMax: number = 0;
  readonly writes: QueuedWrites;

  readonly #door: number = 0;
  readonly #control: Control;
  readonly #rings: readonly Ring[];
  readonly #takenBytes: Int32Array;
  /** Holds 1 for each shard that a command of an open batch needs. */
  readonly #hasOpenRuns: Uint8Array;
  readonly #laneBytes: number = 0;
  /** What a part counts as beside its runs, so that a lane never has more than `maxLaneParts`. */
  readonly #partBytes: number = 0;
  readonly #byNumber: (Batch | undefined)[] = [];
  readonly #freeNumbers: number[] = [];
  readonly #freeBatches: Batch[] = [];
  readonly #freeBuilders: PartBuilder[] = [];
  readonly #freeReplies: PartReplies[] = [];
  /** The shards that the records of the batch in hand name. */
  readonly #listed: number[] = [];

  /** `rings` carry the door's requests to each shard. */
  constructor(door: number, control: Control, rings: readonly Ring[]) {
    this.#door = door;
    this.#control = control;
    this.#rings = rings;
    this.writes = new QueuedWrites(control.memory, rings.length);
    this.#takenBytes = new Int32Array(rings.length);
    this.#hasOpenRuns = new Uint8Array(rings.length);
    this.unattended = new Uint8Array(rings.length);
    this.#laneBytes = rings[0]!.capacityBytes;
    this.#partBytes = Math.max(128, this.#laneBytes / 2 / maxLaneParts);
    this.partBytesMax = this.#laneBytes / 16;
  }

  hasRoom(shard: number): boolean {
    return this.#takenBytes[shard]! < this.#laneBytes >> 2;
  }

  /** Whether a record of a few words fits. */
  takesWords(shard: number): boolean {
    return this.#takenBytes[shard]! < (this.#laneBytes >> 3) * 3;
  }

  get takesWordsEverywhere(): boolean {
    for (let shard = 0; shard < this.#rings.length; shard++) if (!this.takesWords(shard)) return false;
    return true;
  }

  /** Whether there is room for a command of these shards, whose bytes go to the first. */
  admits(shards: readonly number[]): boolean {
    for (let i = 1; i < shards.length; i++) if (!this.takesWords(shards[i]!)) return false;
    return this.hasRoom(shards[0]!);
  }

  /** Whether a direct command of these shards would overtake one that was read before it, or waits for room. */
  hasOpenRuns(shards: readonly number[]): boolean {
    for (let i = 0; i < shards.length; i++) if (this.hasOpenRunsIn(shards[i]!)) return true;
    return false;
  }

  hasOpenRunsIn(shard: number): boolean {
    return this.#hasOpenRuns[shard] === 1 || !this.hasRoom(shard);
  }

  open(): Batch {
    const batch = this.#freeBatches.pop() ?? new Batch(this.#freeNumbers.pop() ?? this.#byNumber.length, this.#rings.length);
    return (this.#byNumber[batch.number] = batch);
  }

  at(number: number): Batch {
    return this.#byNumber[number]!;
  }

  /** Returns a shard's part of an open batch, which is added if there is none. */
  partOf(batch: Batch, shard: number): PartBuilder {
    return batch.builders[shard] ?? this.#addPart(batch, shard);
  }

  /** The same for a command that needs the shard. */
  partForRun(batch: Batch, shard: number): PartBuilder {
    this.#hasOpenRuns[shard] = 1;
    return this.partOf(batch, shard);
  }

  /** Has a shard rank the current client's replies among messages, at that client's first run. */
  addListener(batch: Batch, shard: number, run: number): void {
    this.partOf(batch, shard).traits |= Trait.listener;
    batch.addListener(shard, run);
  }

  /** Notes that a shard's part of a batch has grown. */
  take(batch: Batch, shard: number, bytes: number): void {
    batch.replies[shard]!.roomBytes += bytes;
    this.#takenBytes[shard]! += bytes;
  }

  /** Gives an open batch the next place in the sequence, and puts its parts into their shards' queues. */
  enqueue(batch: Batch): void {
    const { sequence } = this.#control;
    const { shards } = batch;
    for (let i = 0; i < shards.length; i++) this.#hasOpenRuns[shards[i]!] = 0;
    this.#close(batch);
    // No shard may answer, and the door has to judge the replies in any case.
    if (batch.isDirty) this.#control.wakeDoor(this.#door);

    batch.place = sequence.begin(this.#door, batch.isCrossed, batch.writesAcross);
    try {
      for (let i = 0; i < shards.length; i++) {
        const shard = shards[i]!;
        this.#publish(batch, shard);
        sequence.push(shard, this.#door);
        this.attend(shard);
      }
    } finally {
      sequence.end();
    }
  }

  /** Queues a batch ahead of all others, at the place of a direct command whose locks the door still holds. */
  enqueueFirst(batch: Batch, place: number): void {
    this.#close(batch);
    batch.place = place;
    for (const shard of batch.shards) {
      this.#publish(batch, shard);
      this.#control.sequence.pushFirst(shard, this.#door, place);
    }
    // A shard may have parked for the old place of one of these.
    this.#control.locks.resumeParked();
  }

  #close(batch: Batch): void {
    const { shards } = batch;
    batch.current = -1;
    batch.unanswered = shards.length;
    batch.isDirty = shards.length === 0;
    this.#list(batch);
    if (batch.isMultiShard) this.#write(batch, batch.coordinator);
    for (let i = 0; i < shards.length; i++) if (shards[i] !== batch.coordinator) this.#write(batch, shards[i]!);
    this.queued.push(batch);
  }

  #publish({ replies, place }: Batch, shard: number): void {
    const ring = this.#rings[shard]!;
    ring.f64[(replies[shard]!.record + requestWord.place) >> 1] = place;
    ring.publish();
  }

  /** Has the door see to a shard's queue in this turn. */
  attend(shard: number): void {
    this.unattended[shard] = 1;
    this.hasUnattended = true;
  }

  /** Notes that a shard has done with its part. */
  answered(batch: Batch, shard: number): void {
    const part = batch.replies[shard]!;
    assert(!part.isAnswered, 'a part is answered once');
    part.isAnswered = true;
    this.#takenBytes[shard]! -= part.roomBytes;
    if (part.reservedBytes > 0) this.writes.reserve(shard, -part.reservedBytes);
    batch.unanswered--;
    if (part.isMarked) batch.unansweredMarked--;
    if (part.isSlow) this.#control.locks.countSlow(shard, -1);
  }

  /** Takes the batches back that everybody has done with. */
  retire(): void {
    const { queued } = this;
    let count = 0;
    for (let i = 0; i < queued.length; i++) {
      const batch = queued[i]!;
      if (batch.unanswered > 0 || batch.clientsLeft > 0 || (batch.writesAcross && !batch.isSaved)) queued[count++] = batch;
      else this.#free(batch);
    }
    while (queued.length > count) queued.pop();
  }

  #addPart(batch: Batch, shard: number): PartBuilder {
    const builder = this.#freeBuilders.pop() ?? new PartBuilder();
    batch.replies[shard] = this.#freeReplies.pop() ?? new PartReplies();
    batch.builders[shard] = builder;
    batch.shards.push(shard);
    this.take(batch, shard, this.#partBytes);
    return builder;
  }

  /** Lists all shards of a multi-shard batch, or those that may write in a marked one. */
  #list(batch: Batch): void {
    empty(this.#listed);
    if (!batch.isMultiShard && !batch.writesAcross) return;
    for (let shard = 0; shard < batch.builders.length; shard++) {
      const builder = batch.builders[shard];
      if (builder === undefined) continue;
      if (batch.isMultiShard || (builder.traits & Trait.writes) !== 0) this.#listed.push(shard);
    }
  }

  /** Writes a shard's part into its lane, but for the place. */
  #write(batch: Batch, shard: number): void {
    const builder = batch.builders[shard]!;
    const ring = this.#rings[shard]!;
    const listed = this.#listed;
    const { i32 } = ring;
    const { isMultiShard } = batch;
    const headWords = (requestWord.shards + listed.length + 1) & ~1;
    ring.startOver();
    const at = ring.reserve(headWords * 4 + builder.size + 4);
    assert(at >= 0, 'a lane has room: the door looks before it adds a command');
    const bytesAt = builder.writeTo(ring, at + headWords);
    // Bug switch half-a-batch-after-a-crash: false.
    const isMarked = batch.writesAcross && (isMultiShard || (builder.traits & Trait.writes) !== 0);
    const traits = builder.traits | (isMultiShard ? Trait.multiShard | (batch.traits & sharedTraits) : 0);
    const part = batch.replies[shard]!;
    part.record = at;
    part.isMarked = isMarked;
    if (isMarked) batch.unansweredMarked++;
    const holdsAll = isMultiShard && listed.length === this.#rings.length;
    part.isSlow = (builder.traits & (Trait.slow | Trait.long | Trait.order | Trait.routed)) === Trait.slow && !holdsAll;
    if (part.isSlow) this.#control.locks.countSlow(shard, 1);
    i32[at + requestWord.state] = PartState.queued;
    i32[at + requestWord.traits] = traits | (isMarked ? Trait.marked : 0) | (batch.isCrossed ? Trait.crossed : 0);
    i32[at + requestWord.batch] = batch.number;
    i32[at + requestWord.runs] = builder.runs;
    i32[at + requestWord.bytesOffset] = bytesAt - at * 4;
    i32[at + requestWord.firstRun] = headWords;
    i32[at + requestWord.coordinator] = batch.coordinator;
    i32[at + requestWord.coordinatorRecord] = isMultiShard ? batch.replies[batch.coordinator]!.record : 0;
    i32[at + requestWord.arrivals] = 0;
    i32[at + requestWord.shardCount] = listed.length;
    for (let i = 0; i < listed.length; i++) i32[at + requestWord.shards + i] = listed[i]!;
    ring.commit(at, bytesAt - at * 4 + builder.byteCount);
    this.take(batch, shard, listed.length * 4);
    this.#dropBuilder(batch, shard);
  }

  #dropBuilder(batch: Batch, shard: number): void {
    const builder = batch.builders[shard]!;
    batch.builders[shard] = undefined;
    if (builder.clear() && this.#isWanted(this.#freeBuilders)) this.#freeBuilders.push(builder);
  }

  #free(batch: Batch): void {
    for (let i = 0; i < batch.shards.length; i++) {
      const part = batch.replies[batch.shards[i]!]!;
      batch.replies[batch.shards[i]!] = undefined;
      part.clear();
      if (this.#isWanted(this.#freeReplies)) this.#freeReplies.push(part);
    }
    if (batch.lent !== undefined) endBigRequest(batch.lent);
    batch.clear();
    this.#byNumber[batch.number] = undefined;
    if (this.#isWanted(this.#freeBatches)) this.#freeBatches.push(batch);
    else this.#freeNumbers.push(batch.number);
  }

  #isWanted(pool: readonly unknown[]): boolean {
    return pool.length < pooledBatchesMax + this.#rings.length * 2;
  }
}
