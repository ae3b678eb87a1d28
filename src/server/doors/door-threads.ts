/**
 * All front doors, as the main thread sees them: its own, and those with threads, which start and end with the load (threads/thread-keeper.ts). A door
 * that fails takes the node down, since it may hold the locks of shards.
 *
 * The main thread waits for doors in place, and only single clients ever wait for it. So to the rest of the node a change of its state is done when the call
 * returns: every command that a door has taken up by the old state has its place in the sequence, and no further one will.
 */
import type { Socket } from 'node:net';
import { MessageChannel } from 'node:worker_threads';
import type { User } from '../../acl/user.ts';
import type { ServerLogger } from '../../base/server-logger.ts';
import { setSleeper } from '../../base/sleep.ts';
import { type DoorFigures, Figure } from '../../channel/door-figures.ts';
import { Counter, ShardStats } from '../../channel/shard-stats.ts';
import { rows } from '../../commands/table/table.ts';
import { type AccessControl, userChanges } from '../../acl/access-control.ts';
import type { ConfigValues, OptionName } from '../../config/options.ts';
import type { ClientLabel } from '../../door/clients/label.ts';
import type { ToDoor } from '../../door/threads/letters.ts';
import type { SlotView } from '../../door/threads/node-view.ts';
import type { TapHandle } from '../../effects/tap.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import type { Message } from '../../messages/message.ts';
import { latin1 } from '../../protocol/ascii.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';
import { isFinal, type Refusal } from '../../socket/admission.ts';
import type { ConnectionKind } from '../../socket/connection.ts';
import type { SocketTakers } from '../../socket/listeners.ts';
import type { TlsSettings } from '../../socket/tls-settings.ts';
import { type AcceptedSocket, isAccepted } from '../../socket/wire/accepted-socket.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import type { Host } from '../host.ts';
import { rehearsalLength } from '../rehearsal/rehearsal-length.ts';
import type { Services } from './services.ts';
import type { Movers, MoveOutcome } from '../threads/movers.ts';
import { isStartFailure } from '../threads/start-failures.ts';
import { startThread } from '../threads/start-thread.ts';
import { AcceptDelegation } from './accept-delegation.ts';
import { DoorLink, type DoorLinkParts } from './door-link.ts';
import type { AllDoors } from './door-node.ts';
import { perform } from './door-tasks.ts';
import { RemoteClients } from './remote-clients.ts';
import type { ReplicaSocketParts } from './replica-socket.ts';

export interface DoorThreadsParts {
  readonly host: Pick<Host, 'clock' | 'config' | 'pool' | 'door' | 'cluster' | 'onFault' | 'noteDefect' | 'takeReports' | 'connectionsReceived' | 'workers'> &
    { readonly access: AccessControl; readonly stats: ShardStats };
  /** The main thread's own door. */
  readonly own: Pick<Services, 'tasks' | 'figures' | 'noteArrival' | 'wholeNode'>;
  readonly logger: ServerLogger;
  readonly wire: Wire | undefined;
  readonly memberHosts: ReadonlySet<string>;
  readonly onReport: DoorLinkParts['onReport'];
}

/** The tasks whose last arguments a door that starts has to be given. */
const lastingTasks: ReadonlySet<string> = new Set(['followCluster', 'followGroup']);
/** Doors whose shares of busy time are so near count as equally busy. */
const busyStep = 0.25;

export class DoorThreads implements AllDoors, SocketTakers {
  /** Those of each door that may have a thread. They outlive it. */
  readonly stats: readonly ShardStats[];
  /** The doors that get new clients. Their numbers begin with 1. */
  active: readonly DoorLink[] = [];
  /** How often a client has moved to another door. */
  movedCount = 0;
  /** Undefined where Node's sockets serve the connections. */
  readonly delegation: AcceptDelegation | undefined;
  /** All doors that have threads. */
  #running: readonly DoorLink[] = [];
  readonly #bells: (number | undefined)[] = [];
  /** The last letter of each kind that a door has to be given when it starts. */
  readonly #lasting = new Map<string, ToDoor>();
  readonly #parts: DoorThreadsParts;
  readonly #clients: RemoteClients;
  readonly #soon: (callback: () => void) => void;
  /** Whether doors take up no commands, so that clients can move. */
  #isHeld = false;
  /** Whether doors have yet to hear that the last change is whole. */
  #isChanging = false;
  /** The slots that the doors know. */
  #situations: Uint8Array | undefined;
  #taps: readonly TapHandle[] = [];

  constructor(parts: DoorThreadsParts) {
    const { host, wire, logger, memberHosts } = parts;
    const soon = this.#soon = wire?.soon ?? setImmediate;
    const beforeCall = (): void => host.takeReports();
    const takeAcknowledgements: ReplicaSocketParts['takeAcknowledgements'] = (replica, bytes, start, end) =>
      parts.own.wholeNode.replication.takeAcknowledgements(replica, bytes, start, end);
    const forSockets = wire && { wire, stats: host.stats, figures: parts.own.figures.figures, takeAcknowledgements };
    this.#clients = new RemoteClients({ node: host, soon, beforeCall, beforeGrant: this.#settle, forSockets });
    this.delegation = wire && new AcceptDelegation({
      host, logger, memberHosts, listeners: wire.listeners, clients: this.#clients,
      active: () => this.active,
      askInPlace: (name) => this.#askInPlace(name, []),
    });
    this.#parts = parts;
    const newStats = (): ShardStats => ShardStats.create(rows.length, host.config.values.databases);
    this.stats = Array.from({ length: host.pool.control.doorCount - 1 }, newStats);
  }

  /** From here on doors are told of every change. */
  open(): void {
    const { host } = this.#parts;
    setSleeper(host.door.links.asSleeper(() => host.pool.makeRoom()));
    if (this.count === 1) return;
    host.config.onChange(['maxclients', 'connections-per-second-per-address'], () => this.delegation?.end());
    host.door.onChange = (isStricter) => this.#tellView(isStricter);
    host.config.onChange(Object.keys(host.config.values) as OptionName[], (values) => this.#tellView(true, values));
    host.access.shareRules();
  }

  async stop(): Promise<void> {
    this.active = [];
    this.delegation?.end();
    await Promise.all(this.#running.map((link) => this.#end(link)));
  }

  // Threads.

  /** For each door that may have a thread, its clients. */
  get links(): readonly Pick<DoorLink, 'connectionCount'>[] {
    return this.stats.map((_, i) => this.#linkOf(i + 1) ?? { connectionCount: 0 });
  }

  /** The doors that have threads and get no new clients. Those that have none left are parked. */
  get retiring(): readonly DoorLink[] {
    return this.#running.filter(({ number }) => number > this.active.length);
  }

  /** Resolves when so many doors take new clients, or as many as the system allows. Only one call may be under way. */
  async use(count: number): Promise<void> {
    const links = await Promise.all(this.stats.slice(0, count).map((_, i) => this.#linkOf(i + 1) ?? this.#start(i + 1).catch((error: unknown) => {
      if (i === 0 && isStartFailure(error)) throw new StartError(`No I/O thread starts: ${(error as Error).message}`);
      if (!this.#parts.host.workers.startFailures.take(error)) throw error;
    })));
    this.active = links.slice(0, [...links, undefined].indexOf(undefined)) as DoorLink[];
    for (const link of this.active) this.#setParked(link, false);
    this.delegation?.look();
  }

  leastBusy(): DoorLink {
    const rank = ({ busyShare }: DoorLink): number => (this.#parts.host.config.values['io-threads-always-active'] ? 0 : Math.floor(busyShare / busyStep));
    return this.active.reduce((least, other) => ((rank(other) - rank(least) || other.connectionCount - least.connectionCount) < 0 ? other : least));
  }

  isParked({ number }: DoorLink): boolean {
    return !this.#parts.host.pool.control.figures.isRunning(number);
  }

  /** Parks a retiring door that has nothing left to do, or ends one that is parked. A parked door follows the node. */
  async retire(link: DoorLink): Promise<void> {
    if (link.connectionCount > 0 || !link.calls.isIdle || link.now('isIdle', []) !== true) return;
    if (this.isParked(link)) await this.#end(link);
    else this.#setParked(link, true);
  }

  #setParked({ number }: DoorLink, isParked: boolean): void {
    this.#parts.host.pool.control.figures.ofDoors[number]![Figure.isRunning] = Number(!isParked);
  }

  /** Has doors take up no commands, or no more. */
  hold(isHeld: boolean): void {
    if (isHeld === this.#isHeld) return;
    this.#isHeld = isHeld;
    this.#tellView(false);
  }

  /** Moves those clients that a door holds and that are ready (threads/movers.ts). */
  moveReady(from: DoorLink, to: DoorLink): MoveOutcome {
    const { control: { locks, sequence }, links } = this.#parts.host.pool;
    // The logs are not read again until the moves are noted, since the new door may already have logged that a client has gone.
    this.delegation?.readLogs();
    const { port1, port2 } = new MessageChannel();
    const locked = [...links.keys()].filter((shard) => locks.tryLock(shard));
    for (const shard of locked) locks.markSlow(shard);
    const isStill = locked.length === links.length && to.now('isDrained', []) === true;
    const { positions, outcome } = from.now('releaseMovers', [port1, isStill]) as ReturnType<Movers['releaseMovers']>;
    to.now('adoptMovers', [port2]);
    for (const shard of locked) {
      locks.unlock(shard);
      if (sequence.first(shard) >= 0) locks.owners.call(shard);
    }
    this.movedCount += positions.length;
    for (const position of positions) this.#clients.noteMoved(position, to);
    from.takeNames();
    return outcome;
  }

  #linkOf(door: number): DoorLink | undefined {
    return this.#running.find(({ number }) => number === door);
  }

  async #start(door: number): Promise<DoorLink> {
    const { host, logger, wire, onReport } = this.#parts;
    const { control, memory } = host.pool;
    const clients = this.#clients;
    const link = new DoorLink(startThread('door'), {
      task: {
        door, shards: memory, values: host.config.values, stats: this.stats[door - 1]!.buffer,
        rehearsal: rehearsalLength(host.config.values, this.#running.length === 0),
        loggerPort: logger.portFor(`door ${door - 1}`), driver: wire?.driverName, bell: this.#bells[door], acceptQueue: wire?.listeners.queue.handle,
      },
      mailbox: {
        soon: this.#soon,
        wake: () => control.wakeDoor(door),
        begin: () => {
          this.delegation?.readLogs();
          // What a client was told of before it sent these letters, replicas have been sent too.
          host.door.catchUp();
        },
        read: (letter) => (letter.kind === 'overdue' ? this.#tick() : clients.read(letter)),
        readBytes: (position, bytes, start, end) => clients.at(position)!.standIn!.receive(bytes, start, end),
      },
      onReport,
      onTask: (name, args) => {
        // A client that has connected by now is there for the task.
        wire?.listeners.acceptWaiting();
        return this.#ask(name, args);
      },
      onName: (named) => {
        this.delegation?.readLogs();
        clients.noteName(...named);
      },
    });
    this.#bells[door] = await link.ready;
    link.ended.catch((error: unknown) => {
      logger.warning(`I/O thread ${door} has failed`, { error });
      host.onFault(error);
    });
    link.mailbox.post(this.#view(host.config.values, this.#slotView()));
    link.mailbox.post({ kind: 'users', users: userChanges(host.access.users()) });
    for (const letter of this.#lasting.values()) {
      if (letter.kind === 'task-now') link.now(letter.name, letter.args);
      else link.mailbox.post(letter);
    }
    link.announceTaps(this.#taps);
    this.#setParked(link, false);
    this.#running = [...this.#running, link];
    return link;
  }

  async #end(link: DoorLink): Promise<void> {
    this.#running = this.#running.filter((other) => other !== link);
    this.#setParked(link, true);
    await link.stop();
    for (const gauge of [Counter.heapUsedBytes, Counter.heapResidentBytes, Counter.bufferBytes]) this.stats[link.number - 1]!.set(gauge, 0);
  }

  // Connections.

  useTls(settings: TlsSettings | undefined): void {
    this.#post({ kind: 'tls', settings });
  }

  take(socket: AcceptedSocket | Socket, kind: ConnectionKind, refusal: Refusal | undefined): boolean {
    try {
      this.#clients.add(this.leastBusy(), socket, kind, refusal);
    } catch (error) {
      this.#parts.logger.verbose(`Accepting client connection: ${(error as Error).message}`);
      return false;
    }
    if (!isFinal(refusal)) this.#parts.host.connectionsReceived++;
    if (isAccepted(socket)) this.#parts.wire!.listeners.queue.countInTransit(1);
    this.delegation?.look();
    return true;
  }

  resume(position: number): void {
    this.delegation?.readLogs();
    this.#clients.at(position)?.link.mailbox.post({ kind: 'resume', client: position });
  }

  labelAt(position: number, change?: number): ClientLabel | undefined {
    this.delegation?.readLogs();
    this.#clients.at(position)?.link.takeNames();
    return this.#clients.labelAt(position, change);
  }

  // What the node tells the doors, and asks them.

  get count(): number {
    return this.stats.length + 1;
  }

  ask: AllDoors['ask'] = (name, ...args) => this.#ask(name, args) as never;

  each: AllDoors['each'] = (name, ...args) => {
    if (lastingTasks.has(name)) this.#lasting.set(name, { kind: 'task-now', name, args });
    return [perform(this.#parts.own.tasks, name, args), ...this.#askInPlace(name, args)] as never;
  };

  tellUsers(changed: Iterable<User>, gone?: Iterable<User>): void {
    if (this.#running.length === 0) return;
    this.#parts.host.access.shareRules();
    this.#post({ kind: 'users', users: userChanges(changed, gone) });
    this.each('confirm');
  }

  /** Takes a message to those of a set of doors that have threads. */
  passOn(message: Message, doors: number): void {
    for (const { number, mailbox } of this.#running) {
      if ((doors & (1 << number)) === 0) continue;
      mailbox.post({ kind: 'message', channel: message.channelName, content: latin1(message.bytes, message.at, message.length), isSharded: message.isSharded });
    }
  }

  prepareStream(stream: StreamHandle): void {
    this.#post({ kind: 'stream', stream });
    // Once shards have opened the stream, workers do the writes of a door that has not read this.
    for (const { mailbox } of this.#running) mailbox.flush();
  }

  announceTaps(taps: readonly TapHandle[]): void {
    this.#taps = taps;
    for (const link of this.#running) link.announceTaps(taps);
  }

  get figures(): DoorFigures {
    this.#parts.own.figures.noteCounts();
    return this.#parts.host.pool.control.figures;
  }

  takeBytes(): void {
    this.delegation?.look();
    for (const { mailbox } of this.#running) mailbox.takeBytes();
  }

  takeReports(): void {
    for (const link of this.#running) link.takeReports();
  }

  #tick(): void {
    this.#parts.own.noteArrival();
    this.#tellView(false);
  }

  /** A door that goes by an older view which is stricter only has its clients wait a moment longer. */
  #tellView(isStricter: boolean, values?: ConfigValues): void {
    const { door } = this.#parts.host;
    const slots = door.situations === this.#situations && values === undefined ? undefined : this.#slotView();
    this.#situations = door.situations;
    if (isStricter && !this.#isChanging) this.#soon(this.#settle);
    this.#isChanging ||= isStricter;
    this.#post(this.#view(values, slots));
    if (isStricter) this.each('confirm');
  }

  #view(values: ConfigValues | undefined, slots: SlotView | undefined): ToDoor {
    const view = this.#parts.host.door.view();
    return { kind: 'view', view: { ...view, values, slots, isChanging: this.#isChanging, isExclusive: view.isExclusive || this.#isHeld } };
  }

  readonly #settle = (): void => {
    if (this.#isChanging) this.#post({ kind: 'settled' });
    this.#isChanging = false;
  };

  #slotView(): SlotView | undefined {
    const { door: { situations }, cluster } = this.#parts.host;
    const endpointsOf = (redirect: 'moved' | 'ask', slot: number): string[] =>
      [false, true].flatMap((overTls) => [false, true].map((overIpv6) => cluster!.redirectEndpoint(redirect, slot, overTls, overIpv6)));
    const owners = cluster?.state.owners;
    return situations && {
      situations,
      places: owners?.places(),
      owners: Array.from(owners?.ids() ?? [], (id) => endpointsOf('moved', owners!.rangesOf(id)[0]!.start)),
      importers: new Map(Array.from(cluster?.state.migratingTo.keys() ?? [], (slot) => [slot, endpointsOf('ask', slot)])),
    };
  }

  #post(letter: ToDoor): void {
    if (letter.kind === 'tls' || letter.kind === 'stream') this.#lasting.set(letter.kind, letter);
    for (const { mailbox } of this.#running) mailbox.post(letter);
  }

  async #ask(name: string, args: readonly unknown[]): Promise<unknown[]> {
    return await Promise.all([perform(this.#parts.own.tasks, name, args), ...this.#running.map(({ calls }) => calls.call(name, args))]);
  }

  #askInPlace(name: string, args: readonly unknown[]): unknown[] {
    if (this.#running.length === 0) return [];
    for (const link of this.#running) link.ask(name, args);
    return this.#running.map((link) => link.awaitAnswer());
  }
}
