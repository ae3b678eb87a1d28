/** Returns the memory of clients' large requests and replies to the system once they are over. */
import { doorHeap, LargeGarbage } from '../../base/large-garbage.ts';
import { dropSpareMemory, dropUnusedMemory, spareSeconds } from '../../base/spare-memory.ts';
import { ringShrinkSeconds } from '../../base/system-memory.ts';
import { clientBytes } from '../../commands/connection/client-line.ts';
import type { Door } from '../../door/door.ts';

/** About what a session with its connection takes of the heap, and what a client's claim on a tracked key does. */
const [sessionBytes, trackedItemBytes] = [2048, 100];

export class ClientMemory {
  readonly #node: { readonly door: Pick<Door, 'sessions' | 'links'> };
  readonly #tracking: { readonly itemCount: number };
  readonly #garbage = new LargeGarbage(doorHeap);
  /** What all clients took a second ago. */
  #takenBytes = 0;
  #seconds = 0;
  #secondsSinceShrink = 0;

  constructor(node: { readonly door: Pick<Door, 'sessions' | 'links'> }, tracking: { readonly itemCount: number }) {
    this.#tracking = tracking;
    this.#node = node;
  }

  everySecond(): void {
    let takenBytes = 0;
    let objectBytes = this.#tracking.itemCount * trackedItemBytes;
    for (const session of this.#node.door.sessions) {
      session.parser.shrink();
      takenBytes += clientBytes(session);
      objectBytes += sessionBytes;
    }
    if (++this.#seconds % spareSeconds === 0) dropUnusedMemory();
    this.#garbage.everySecond(Math.max(0, this.#takenBytes - takenBytes), takenBytes + objectBytes);
    this.#takenBytes = takenBytes;
    if (++this.#secondsSinceShrink >= ringShrinkSeconds) this.#shrinkRequestRings();
  }

  /** Does the door's part of `ThreadKeeper.giveBack`. */
  giveBack(): void {
    for (const { connection } of this.#node.door.sessions) connection.input.releaseIfEmpty();
    dropSpareMemory();
    this.#shrinkRequestRings();
    this.#garbage.giveBack();
  }

  #shrinkRequestRings(): void {
    const { links } = this.#node.door;
    // The door may still look at a part that its shard has released, until it has read the replies.
    if (links.batches.queued.length > 0) return;
    this.#secondsSinceShrink = 0;
    for (let shard = 0; shard < links.count; shard++) links.linkOf(shard).requests.shrink();
  }
}
