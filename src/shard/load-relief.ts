/** Keeps a shard that loads files within the memory limits. No background work runs on it meanwhile. */
import type { Call } from '../commands/call/call.ts';
import type { MemoryGuard } from '../eviction/memory-guard.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

export interface LoadParts {
  readonly memory: MemoryGuard;
  /** Compacts the shard and returns its free pages, if the process is short of memory. */
  readonly giveBack: () => void;
}

/** A load that waits for other shards to compress tries again after this time, once for each megabyte it needs. */
const [pauseMs, bytesPerPause] = [1, 2 ** 20];
const neverWoken = new Int32Array(new SharedArrayBuffer(4));

export class LoadRelief {
  readonly #keyspace: Keyspace;
  readonly #call: Call;
  readonly #parts: LoadParts;

  constructor(keyspace: Keyspace, call: Call, parts: LoadParts) {
    this.#keyspace = keyspace;
    this.#call = call;
    this.#parts = parts;
  }

  /** Has to be called after each key or effect. */
  afterEach(): void {
    const { arena, unlinked } = this.#keyspace;
    if (!arena.hasOutgrown) return;
    unlinked.freeForGrowth();
    this.makeRoom(0);
    arena.forgetGrowth();
  }

  /** Has to be called while a large value is stored, which is in no table yet. Other entries may move. */
  readonly makeRoom = (bytes: number): void => {
    const { memory, giveBack } = this.#parts;
    if (!this.#call.control.memory.isLimited) return;
    const open = this.#keyspace.arena.open(0);
    for (let left = bytes; !memory.relieveLoad(this.#call, bytes) && left >= 0; left -= bytesPerPause) {
      Atomics.wait(neverWoken, 0, 0, pauseMs);
    }
    giveBack();
    this.#keyspace.arena.open(open);
  };
}
