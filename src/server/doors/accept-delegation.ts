/**
 * Has the doors accept for themselves while many short connections come and go (door-acceptor.ts). Otherwise the main thread accepts, since it
 * finds the least busy door for a connection that stays, and wakes no other.
 *
 * Each door gets a stock of positions, and notes in a log who has taken them. `maxclients` stays exact, because the delegation ends before
 * the clients and all stocks together reach it.
 */
import type { Logger } from '../../base/logger.ts';
import type { NewLabel } from '../../door/clients/label.ts';
import type { WireListeners } from '../../socket/wire/wire-listeners.ts';
import type { Host } from '../host.ts';
import { ClientLog, type ClientRecord, unreadClientsMax } from './client-log.ts';
import type { AcceptTerms, Leftovers } from './door-acceptor.ts';
import type { DoorLink } from './door-link.ts';
import type { RemoteClients } from './remote-clients.ts';

export interface DelegationParts {
  readonly host: Pick<Host, 'config' | 'door' | 'connectionsReceived'>;
  readonly logger: Logger;
  readonly listeners: WireListeners;
  readonly clients: RemoteClients;
  readonly memberHosts: ReadonlySet<string>;
  /** The doors that get new clients. */
  readonly active: () => readonly DoorLink[];
  /** Has all doors do a task, and blocks until they have. */
  readonly askInPlace: (name: string) => unknown[];
}

interface Delegate {
  readonly link: DoorLink;
  readonly log: ClientLog;
  /** The number of positions that it lacks. */
  missingCount: number;
}

/** A switch for our tests, with which doors accept at any rate. */
const isForced = process.env['TESSERA_DOORS_ACCEPT'] === 'yes';
/** Doors accept once so many connections end in a tick, for each door and at most. Each wakes all idle doors. */
const closedPerDoor = 100;
const closedMax = 800;
/** The same for a single door, beside which no other is woken. */
const closedAtLoneDoor = 20;
/** They stop once under half as many have ended for so many ticks, so that the next burst finds them accepting. */
const calmTicksMin = 50;
/** The weight of the last tick in the mean rate. */
const smoothing = 0.2;

export class AcceptDelegation {
  readonly #parts: DelegationParts;
  #delegates: readonly Delegate[] = [];
  #hasDoorStopped = false;
  #memberHostCount = 0;
  #acceptedCount = 0;
  #closedBefore = 0;
  #closedPerTick = 0;
  #calmTicks = 0;

  constructor(parts: DelegationParts) {
    this.#parts = parts;
  }

  /** Has to be called ten times a second. */
  tick(): void {
    const { clients, active } = this.#parts;
    this.look();
    const { length: doorCount } = active();
    const usual = doorCount === 1 ? closedAtLoneDoor : Math.min(closedPerDoor * doorCount, closedMax);
    const threshold = isForced ? 0 : usual;
    // A large pool that closes at once is no reason.
    const closedCount = Math.min(clients.closedCount - this.#closedBefore, 2 * threshold);
    this.#closedBefore = clients.closedCount;
    this.#closedPerTick += smoothing * (closedCount - this.#closedPerTick);
    this.#calmTicks = this.#closedPerTick < threshold / 2 ? this.#calmTicks + 1 : 0;
    if (this.#calmTicks >= calmTicksMin) this.end();
    else if (this.#closedPerTick >= threshold && this.#delegates.length === 0 && this.#isAllowed()) this.#begin();
  }

  /** Brings the main thread's knowledge of clients up to date. */
  readLogs(): void {
    for (const delegate of this.#delegates) delegate.log.read((record) => this.#take(delegate, record));
  }

  /** Reads the logs, and refills the doors' stocks or ends the delegation. */
  look(): void {
    if (this.#delegates.length === 0) return;
    const { host: { door: { sessions } }, active, memberHosts } = this.#parts;
    this.readLogs();
    const hasChanged = active().length !== this.#delegates.length || memberHosts.size !== this.#memberHostCount;
    if (hasChanged || this.#hasDoorStopped || !this.#isAllowed()) this.end();
    for (const delegate of this.#delegates) {
      if (delegate.missingCount < unreadClientsMax / 2) continue;
      delegate.link.mailbox.post({ kind: 'positions', positions: Array.from({ length: delegate.missingCount }, () => sessions.takeIndex()) });
      delegate.missingCount = 0;
    }
  }

  /** No door accepts any more when this returns. */
  readonly end = (): void => {
    if (this.#delegates.length === 0) return;
    const { host, logger, listeners, askInPlace } = this.#parts;
    const leftovers = askInPlace('endAccepting') as Leftovers[];
    this.readLogs();
    this.#delegates = [];
    listeners.resume();
    for (const { positions, refused } of leftovers) {
      for (const position of positions) host.door.sessions.free(position);
      if (refused !== undefined) listeners.admit(refused.listener, refused.socket);
    }
    logger.verbose(`The main thread accepts again, after I/O threads have accepted ${this.#acceptedCount} connections`);
  };

  #isAllowed(): boolean {
    const { host: { config, door }, active } = this.#parts;
    const stockCount = unreadClientsMax * active().length;
    return stockCount > 0 && !door.throttle.limitsConnections && door.sessions.count + stockCount < config.values.maxclients;
  }

  #begin(): void {
    const { host: { config, door: { sessions: { nextId } } }, logger, listeners, active, memberHosts } = this.#parts;
    const listening = listeners.delegate(this.end);
    if (listening === undefined) return;
    this.#hasDoorStopped = false;
    this.#memberHostCount = memberHosts.size;
    this.#acceptedCount = 0;
    this.#delegates = active().map((link) => ({ link, log: ClientLog.create(), missingCount: unreadClientsMax }));
    for (const { link, log } of this.#delegates) {
      const terms: AcceptTerms = { listening, memberHosts, nextId, perTurn: config.values['max-new-connections-per-cycle'], log: log.memory };
      link.now('beginAccepting', [terms]);
    }
    this.look();
    logger.verbose('I/O threads accept for themselves');
  }

  #take(delegate: Delegate, { kind, client, id, text }: ClientRecord): void {
    const { host, clients } = this.#parts;
    if (kind === 'stopped') {
      this.#hasDoorStopped = true;
    } else if (kind === 'accepted') {
      clients.noteAccepted(delegate.link, client, id, text);
      delegate.missingCount++;
      host.connectionsReceived++;
      this.#acceptedCount++;
    } else if (kind === 'named') {
      clients.noteName(client, id, JSON.parse(text) as NewLabel);
    } else {
      clients.read({ kind, client });
    }
  }
}
