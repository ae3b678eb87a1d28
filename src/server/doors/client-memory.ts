/** Returns the memory of clients' large requests and replies to the system once they are over. */
import { doorHeap, LargeGarbage } from '../../base/large-garbage.ts';
import { ringShrinkSeconds } from '../../base/system-memory.ts';
import { clientBytes } from '../../commands/connection/client-line.ts';
import type { Door } from '../../door/door.ts';
import { dropUnusedMemory } from '../../socket/input-memory.ts';

export class ClientMemory {
  readonly #node: { readonly door: Pick<Door, 'sessions' | 'links'> };
  readonly #garbage = new LargeGarbage(doorHeap);
  /** What all clients took a second ago. */
  #takenBytes = 0;
  #secondsSinceShrink = 0;

  constructor(node: { readonly door: Pick<Door, 'sessions' | 'links'> }) {
    this.#node = node;
  }

  everySecond(): void {
    let takenBytes = 0;
    for (const session of this.#node.door.sessions) takenBytes += clientBytes(session);
    dropUnusedMemory();
    this.#garbage.everySecond(Math.max(0, this.#takenBytes - takenBytes));
    this.#takenBytes = takenBytes;
    if (++this.#secondsSinceShrink >= ringShrinkSeconds) this.#shrinkRequestRings();
  }

  #shrinkRequestRings(): void {
    const { links } = this.#node.door;
    // The door may still look at a part that its shard has released, until it has read the replies.
    if (links.batches.queued.length > 0) return;
    this.#secondsSinceShrink = 0;
    for (let shard = 0; shard < links.count; shard++) links.linkOf(shard).requests.shrink();
  }
}
