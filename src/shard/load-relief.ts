/**
 * Keeps a shard that loads files within the memory limits. Its worker does no background work meanwhile, also for its
 * other shards. So the load itself compresses, compacts and returns pages, in each shard that it can lock.
 */
import { trimAllocator } from '../base/large-garbage.ts';
import { shrinkHeap } from '../base/thread-start.ts';
import { scavenge } from '../base/young-garbage.ts';
import { Pressure } from '../channel/process-memory.ts';
import type { Call } from '../commands/call/call.ts';
import type { RoomMaker } from '../eviction/room-maker.ts';
import type { Relief } from '../keyspace/disposable-request.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { allowance } from '../memory/growth.ts';

/** A load that waits for other shards to compress tries again after this time, once for each megabyte it needs. */
const [pauseMs, bytesPerPause] = [1, 2 ** 20];
/** While the process is short of memory, a load gives memory back each time that it has added so much. */
const bytesPerReturn = 2 ** 20;
/** In the reserve it collects all garbage, which takes tens of milliseconds, when the process has grown by so much. */
const bytesPerCollection = 8 * 2 ** 20;
/** Effects that add nothing leave garbage too. While memory is short, a load looks at it after so many. */
const effectsPerLook = 16;
const neverWoken = new Int32Array(new SharedArrayBuffer(4));

export class LoadRelief implements Relief {
  readonly #keyspace: Keyspace;
  readonly #call: Call;
  readonly #room: RoomMaker;
  #addedBytes = 0;
  #shortEffectCount = 0;
  /** The most that the process had left since the last collection. */
  #leftBytesMax = -Infinity;

  constructor(keyspace: Keyspace, call: Call, room: RoomMaker) {
    this.#keyspace = keyspace;
    this.#call = call;
    this.#room = room;
  }

  /** Has to be called after each key or effect. */
  afterEach(): void {
    const { arena, unlinked } = this.#keyspace;
    const isShort = this.#call.control.memory.process.pressure >= Pressure.short;
    if (isShort && ++this.#shortEffectCount % effectsPerLook === 0) this.#collectInReserve();
    if (!arena.hasOutgrown) return;
    unlinked.freeForGrowth();
    this.#addedBytes += arena.grownBytes;
    this.makeRoom(0);
    arena.forgetGrowth();
  }

  mayRefuse(bytes: number): boolean {
    return allowance.pages >= 0 && !this.#call.control.memory.process.fits(bytes);
  }

  withAllRoom(store: () => number): number | undefined {
    this.#room.allowAllRoom();
    try {
      return store();
    } catch (error) {
      if (error instanceof ArenaFullError) return undefined;
      throw error;
    }
  }

  /** Has to be called while a large value is stored, which is in no table yet. Other entries may move. */
  readonly makeRoom = (bytes: number): void => {
    const call = this.#call;
    const { isLimited, process } = call.control.memory;
    if (!isLimited) return;
    const open = this.#keyspace.arena.open(0);
    for (let left = bytes; !this.#room.forLoad(call, bytes) && left >= 0; left -= bytesPerPause) {
      Atomics.wait(neverWoken, 0, 0, pauseMs);
    }
    this.#addedBytes += bytes;
    if (this.#addedBytes > bytesPerReturn) {
      this.#addedBytes = 0;
      if (process.pressure >= Pressure.short || !process.fits(bytes)) {
        scavenge();
        this.#room.giveBack(call);
      }
      this.#collectInReserve();
    }
    this.#keyspace.arena.open(open);
  };

  /** It asks the system for the resident size, since a load can use up the reserve between two looks at the limit. */
  #collectInReserve(): void {
    const { process } = this.#call.control.memory;
    if (process.limitBytes === 0) return;
    const leftBytes = process.leftBytes();
    this.#leftBytesMax = Math.max(this.#leftBytesMax, leftBytes);
    if (this.#leftBytesMax - leftBytes < bytesPerCollection || !process.exceeds('goalBytes')) return;
    shrinkHeap();
    trimAllocator();
    this.#leftBytesMax = process.leftBytes();
  }
}
