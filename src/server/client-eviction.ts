/**
 * Enforces maxmemory-clients: when the commands and replies that wait for clients take more memory than that, the clients that
 * take the most are closed. The memory of clients that CLIENT NO-EVICT protects counts too; that of replicas and of the primary
 * does not.
 */
import { Counter } from '../channel/shard-stats.ts';
import { clientBytes, reportOf } from '../commands/connection/client-line.ts';
import type { Session } from '../door/clients/session.ts';
import type { Host } from './host.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'config' | 'door' | 'stats' | 'logger' | 'doorThreads'>;

export class ClientEviction {
  readonly #host: Surroundings;
  readonly #isReplica: (client: Session) => boolean;

  constructor(host: Surroundings, isReplica: (client: Session) => boolean) {
    this.#host = host;
    this.#isReplica = isReplica;
  }

  /** Closes clients while all of them together take too much. Called several times a second. */
  check(): void {
    const limitBytes = this.#limitBytes();
    if (limitBytes === 0) return;
    const { door, doorThreads, stats, logger } = this.#host;
    const counted = [...door.sessions].filter((session) => !session.who.isInternal && !session.closing && !this.#isReplica(session));
    const ofDoors = (doorThreads?.figures ?? []).reduce((sum, figures) => sum + figures.clientBytes, 0);
    if (counted.reduce((sum, session) => sum + clientBytes(session), ofDoors) <= limitBytes) return;
    doorThreads?.refreshClients();
    const taken = counted.map((session) => ({ session, bytes: reportOf(session)?.bytes ?? clientBytes(session) }));
    let excess = taken.reduce((sum, { bytes }) => sum + bytes, 0) - limitBytes;
    if (excess <= 0) return;
    for (const { session, bytes } of taken.filter((one) => !one.session.modes.noEvict).toSorted((a, b) => b.bytes - a.bytes)) {
      if (excess <= 0) break;
      excess -= bytes;
      stats.add(Counter.evictedClients, 1);
      logger.warning('Evicting client, whose commands and replies take too much memory', { client: session.id, bytes });
      door.closeNow(session);
    }
  }

  /** Returns the limit in bytes. One that is given in percent is a part of maxmemory. */
  #limitBytes(): number {
    const { 'maxmemory-clients': { unit, amount }, maxmemory } = this.#host.config.values;
    return unit === 'bytes' ? Math.max(0, amount) : Math.floor(maxmemory * amount / 100);
  }
}
