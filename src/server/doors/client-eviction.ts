/**
 * Enforces maxmemory-clients: when clients' commands, replies, watched keys, subscriptions and tracked prefixes take more memory than that,
 * the clients that take the most are closed. The memory of clients that CLIENT NO-EVICT protects counts too; that of replicas and of the
 * primary does not. The limit of the process closes clients in the same way (server/process-limit.ts).
 */
import { Figure } from '../../channel/door-figures.ts';
import { Counter } from '../../channel/shard-stats.ts';
import { type AllDoors, type DoorNode, tellDoors } from './door-node.ts';

/** What is needed of the node. */
type Surroundings = Pick<DoorNode, 'config' | 'stats' | 'logger' | 'pool' | 'noteDefect'> & { readonly doors: AllDoors };

/** Which clients the limit of the process closes. */
export interface Closing {
  /** Smaller clients stay. */
  readonly leastBytes: number;
  /** Whether the kernel's buffers of a client's socket count for its size. */
  readonly countsSockets: boolean;
}

/** One closing logs so many clients by their ids. */
const loggedMax = 16;

export class ClientEviction {
  readonly #host: Surroundings;

  constructor(host: Surroundings) {
    this.#host = host;
  }

  /** Closes clients while all of them together take too much. Called several times a second. */
  check(): void {
    const limitBytes = this.#limitBytes();
    if (limitBytes === 0 || this.#host.pool.control.figures.sum(Figure.clientBytes) <= limitBytes) return;
    this.closeLargest((takenBytes) => takenBytes - limitBytes);
  }

  /** Frees what `excessOf` returns for all clients' memory, and returns how much it has freed. */
  closeLargest(excessOf: (takenBytes: number) => number, forProcess?: Closing): number {
    const { leastBytes = 0, countsSockets = false } = forProcess ?? {};
    const { doors, stats, logger } = this.#host;
    const taken = doors.each('clientSizes', countsSockets).flat();
    const ids: number[] = [];
    const excessBytes = excessOf(taken.reduce((sum, { bytes }) => sum + bytes, 0));
    let freedBytes = 0;
    for (const { id, bytes } of taken.filter(({ noEvict }) => !noEvict).toSorted((a, b) => b.bytes - a.bytes)) {
      if (freedBytes >= excessBytes || bytes < leastBytes) break;
      freedBytes += bytes;
      ids.push(id);
      stats.add(Counter.evictedClients, 1);
      if (ids.length <= loggedMax)
        logger.warning('Evicting client, which takes too much memory', { client: id, bytes });
    }
    if (ids.length > loggedMax) logger.warning('Evicting further clients', { count: ids.length - loggedMax });
    if (ids.length > 0) tellDoors(this.#host, 'evictClients', ids, forProcess !== undefined);
    return freedBytes;
  }

  /** Returns the limit in bytes. One that is given in percent is a part of maxmemory. */
  #limitBytes(): number {
    const { 'maxmemory-clients': { unit, amount }, maxmemory } = this.#host.config.values;
    return unit === 'bytes' ? Math.max(0, amount) : Math.floor(maxmemory * amount / 100);
  }
}
