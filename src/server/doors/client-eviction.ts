/**
 * Enforces maxmemory-clients: when clients' commands, replies, watched keys, subscriptions and tracked prefixes take more memory than that,
 * the clients that take the most are closed. The memory of clients that CLIENT NO-EVICT protects counts too; that of replicas and of the
 * primary does not.
 */
import { Figure } from '../../channel/door-figures.ts';
import { Counter } from '../../channel/shard-stats.ts';
import { type AllDoors, type DoorNode, tellDoors } from './door-node.ts';

/** What is needed of the node. */
type Surroundings = Pick<DoorNode, 'config' | 'stats' | 'logger' | 'pool' | 'noteDefect'> & { readonly doors: AllDoors };

export class ClientEviction {
  readonly #host: Surroundings;

  constructor(host: Surroundings) {
    this.#host = host;
  }

  /** Closes clients while all of them together take too much. Called several times a second. */
  check(): void {
    const { doors, stats, logger, pool } = this.#host;
    const limitBytes = this.#limitBytes();
    if (limitBytes === 0 || pool.control.figures.sum(Figure.clientBytes) <= limitBytes) return;
    const taken = doors.each('clientSizes').flat();
    const ids: number[] = [];
    let excess = taken.reduce((sum, { bytes }) => sum + bytes, 0) - limitBytes;
    for (const { id, bytes } of taken.filter(({ noEvict }) => !noEvict).toSorted((a, b) => b.bytes - a.bytes)) {
      if (excess <= 0) break;
      excess -= bytes;
      ids.push(id);
      stats.add(Counter.evictedClients, 1);
      logger.warning('Evicting client, which takes too much memory', { client: id, bytes });
    }
    if (ids.length > 0) tellDoors(this.#host, 'killClients', { ids, skipsMe: false, tests: [] }, 0);
  }

  /** Returns the limit in bytes. One that is given in percent is a part of maxmemory. */
  #limitBytes(): number {
    const { 'maxmemory-clients': { unit, amount }, maxmemory } = this.#host.config.values;
    return unit === 'bytes' ? Math.max(0, amount) : Math.floor(maxmemory * amount / 100);
  }
}
