/** Returns the memory of clients' large requests and replies to the system once they are over. */
import { LargeGarbage, noteGarbage } from '../base/large-garbage.ts';
import { clientBytes } from '../commands/connection/client-line.ts';
import type { Door } from '../door/door.ts';
import { dropUnusedMemory } from '../socket/input-memory.ts';

export class ClientMemory {
  readonly #door: Pick<Door, 'sessions'>;
  readonly #garbage = new LargeGarbage();
  /** What all clients took a second ago. */
  #takenBytes = 0;

  constructor(door: Pick<Door, 'sessions'>) {
    this.#door = door;
  }

  everySecond(): void {
    let takenBytes = 0;
    for (const session of this.#door.sessions) takenBytes += clientBytes(session);
    noteGarbage(Math.max(0, this.#takenBytes - takenBytes));
    this.#takenBytes = takenBytes;
    dropUnusedMemory();
    this.#garbage.everySecond();
  }
}
