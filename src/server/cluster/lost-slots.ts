/** Removes the keys of slots that another node owns now. */
import { isPrimary } from '../../cluster/node-info.ts';
import { dropSlots } from './drop-slots.ts';
import type { Host } from '../host.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'logger' | 'cluster' | 'door'>;

export class LostSlots {
  readonly #host: Surroundings;
  /** Resolves when everything is removed that has been lost so far. */
  removed: Promise<unknown> = Promise.resolve();

  constructor(host: Surroundings) {
    this.#host = host;
  }

  async remove(slots: readonly number[]): Promise<void> {
    const { logger, cluster, door } = this.#host;
    logger.notice(`Deleting keys in slots that were lost: ${slots.join(' ')}`);
    const isLost = (slot: number): boolean => cluster !== undefined && isPrimary(cluster.myself) && cluster.state.owners.at(slot) !== cluster.state.myId;
    const removing = dropSlots(door, slots, isLost);
    this.removed = Promise.allSettled([this.removed, removing]);
    await removing;
  }
}
