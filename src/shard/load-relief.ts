/**
 * Keeps a shard that loads files within the memory limits. Its worker does no background work meanwhile, also for its
 * other shards. So the load itself compresses, compacts and returns pages, in each shard that it can lock.
 */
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
const neverWoken = new Int32Array(new SharedArrayBuffer(4));

export class LoadRelief implements Relief {
  readonly #keyspace: Keyspace;
  readonly #call: Call;
  readonly #room: RoomMaker;
  #addedBytes = 0;

  constructor(keyspace: Keyspace, call: Call, room: RoomMaker) {
    this.#keyspace = keyspace;
    this.#call = call;
    this.#room = room;
  }

  /** Has to be called after each key or effect. */
  afterEach(): void {
    const { arena, unlinked } = this.#keyspace;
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
    if (this.#addedBytes > bytesPerReturn && (process.pressure >= Pressure.short || !process.fits(bytes))) {
      this.#addedBytes = 0;
      scavenge();
      this.#room.giveBack(call);
    }
    this.#keyspace.arena.open(open);
  };
}
