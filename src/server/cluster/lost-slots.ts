/** Removes the keys of slots that another node owns now. */
import { dropSlots } from './drop-slots.ts';
import type { Host } from '../host.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'logger' | 'cluster' | 'pool' | 'order'>;

export class LostSlots {
  readonly #host: Surroundings;
  /** Resolves when everything is removed that has been lost so far. */
  removed: Promise<unknown> = Promise.resolve();

  constructor(host: Surroundings) {
    this.#host = host;
  }

  async remove(slots: readonly number[]): Promise<void> {
    this.#host.logger.notice(`Deleting keys in slots that were lost: ${slots.join(' ')}`);
    const removing = dropSlots(this.#host, slots.map((slot) => ({ start: slot, end: slot })));
    this.removed = Promise.allSettled([this.removed, removing]);
    await removing;
  }
}
