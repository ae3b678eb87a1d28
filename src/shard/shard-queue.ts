/** A shard's queue, as the thread that holds the shard's lock reads it. */
import type { MemoryRange } from '../base/system-memory.ts';
import { Sleep, sleep } from '../base/sleep.ts';
import type { Control } from '../channel/control.ts';
import { PartState, requestWord } from '../channel/records.ts';
import { Ring } from '../channel/ring.ts';

/** A shard sleeps so long before it looks again whether a door still edits a part. */
const editingMs = 0.1;

/** The shard's sides of the rings between it and one door. */
export interface Lane {
  readonly requests: Ring;
  readonly replies: Ring;
}

/** The memory of a lane, by which other threads attach to it. */
export interface LaneMemory {
  readonly requests: MemoryRange;
  readonly replies: MemoryRange;
}

export function attachLanes(lanes: readonly LaneMemory[]): Lane[] {
  return lanes.map(({ requests, replies }) => ({ requests: new Ring(requests, 'consumer'), replies: new Ring(replies, 'producer') }));
}

/** A shard's part of a batch: the request record at `index` (channel/records.ts). */
export class Part {
  door = 0;
  i32: Int32Array = new Int32Array(0);
  u8: Uint8Array = new Uint8Array(0);
  index = 0;
  place = 0;
  traits = 0;

  word(word: number): number {
    return this.i32[this.index + word]!;
  }

  get firstRun(): number {
    return this.index + this.word(requestWord.firstRun);
  }

  /** The offset of the argument bytes in `u8`. */
  get bytesOffset(): number {
    return this.index * 4 + this.word(requestWord.bytesOffset);
  }

  /** Returns a copy that stays valid when the part has left its ring. */
  copy(): Part {
    const u8 = this.u8.slice(this.index * 4, this.index * 4 + this.word(0));
    return Object.assign(new Part(), this, { u8, i32: new Int32Array(u8.buffer), index: 0 });
  }
}

/** The shard whose queue it is at the moment. */
interface Shard {
  readonly index: number;
  readonly lanes: readonly Lane[];
}

export class ShardQueue {
  /** The first part, once `peek` has found one. */
  readonly first = new Part();
  readonly #shard: Shard;
  readonly #sequence: Control['sequence'];

  constructor(shard: Shard, { sequence }: Control) {
    this.#shard = shard;
    this.#sequence = sequence;
  }

  get lanes(): readonly Lane[] {
    return this.#shard.lanes;
  }

  /** Whether the queue is empty. This can be asked without the lock. */
  get isEmpty(): boolean {
    return this.#sequence.first(this.#shard.index) < 0;
  }

  /** Points `first` at the first part. Returns false if there is none. */
  peek(): boolean {
    const door = this.#sequence.first(this.#shard.index);
    if (door < 0) return false;
    const { requests } = this.lanes[door]!;
    const { first } = this;
    requests.takeOver();
    first.door = door;
    first.i32 = requests.i32;
    first.u8 = requests.u8;
    first.index = requests.next();
    first.place = requests.f64[(first.index + requestWord.place) >> 1]!;
    first.traits = first.word(requestWord.traits);
    return true;
  }

  /** Begins with the first part, so that its door can no longer reject runs in it. */
  take(): void {
    const { i32, index, place } = this.first;
    const state = index + requestWord.state;
    while (Atomics.compareExchange(i32, state, PartState.queued, PartState.taken) === PartState.editing) {
      sleep(Sleep.shortLock, i32, state, PartState.editing, editingMs);
    }
    this.#sequence.notePlace(this.#shard.index, place);
  }

  pop(): void {
    const { requests } = this.lanes[this.first.door]!;
    requests.advance(this.first.index);
    requests.release();
    this.#sequence.pop(this.#shard.index);
  }
}
