/**
 * All front doors, as the main thread sees them: its own, and those with threads, of which the one with the fewest gets a new connection. A door
 * that fails takes the node down, since it may hold the locks of shards.
 *
 * The main thread waits for doors in place, and only single clients ever wait for it. So to the rest of the node a change of its state is done when the call
 * returns: every command that a door has taken up by the old state has its place in the sequence, and no further one will.
 */
import type { Socket } from 'node:net';
import type { User } from '../../acl/user.ts';
import type { ServerLogger } from '../../base/server-logger.ts';
import type { DoorFigures } from '../../channel/door-figures.ts';
import type { ShardStats } from '../../channel/shard-stats.ts';
import { type AccessControl, userChanges } from '../../acl/access-control.ts';
import type { ConfigValues, OptionName } from '../../config/options.ts';
import type { ToDoor } from '../../door/threads/letters.ts';
import type { SlotView } from '../../door/threads/node-view.ts';
import type { Message } from '../../messages/message.ts';
import { latin1 } from '../../protocol/ascii.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';
import type { Refusal } from '../../socket/admission.ts';
import type { ConnectionKind } from '../../socket/connection.ts';
import type { SocketTakers } from '../../socket/listeners.ts';
import type { TlsSettings } from '../../socket/tls-settings.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import type { Host } from '../host.ts';
import type { Services } from '../services.ts';
import { DoorLink, type DoorLinkParts } from './door-link.ts';
import type { AllDoors } from './door-node.ts';
import { perform } from './door-tasks.ts';
import { RemoteClients } from './remote-clients.ts';

export interface DoorThreadsParts {
  readonly host: Pick<Host, 'config' | 'pool' | 'door' | 'cluster' | 'onFault' | 'noteDefect' | 'takeReports' | 'connectionsReceived'> & { readonly access: AccessControl };
  /** The main thread's own door. */
  readonly own: Pick<Services, 'tasks' | 'figures' | 'noteArrival'>;
  readonly logger: ServerLogger;
  readonly wire: Wire | undefined;
  readonly onReport: DoorLinkParts['onReport'];
}

export class DoorThreads implements AllDoors, SocketTakers {
  readonly links: readonly DoorLink[];
  readonly #parts: DoorThreadsParts;
  readonly #clients: RemoteClients;
  readonly #soon: (callback: () => void) => void;
  #isRunning = false;
  /** Whether doors have yet to hear that the last change is whole. */
  #isChanging = false;
  /** The slots that the doors know. */
  #situations: Uint8Array | undefined;

  constructor(parts: DoorThreadsParts) {
    const { host, logger, wire, onReport } = parts;
    const { pool } = host;
    const clients = this.#clients = new RemoteClients({ node: host, beforeCall: () => host.takeReports(), beforeGrant: this.#settle });
    this.#parts = parts;
    this.#soon = wire?.soon ?? setImmediate;
    this.links = Array.from({ length: pool.control.doorCount - 1 }, (_, i) => new DoorLink({
      task: { door: i + 1, shards: pool.memory, bigPorts: pool.bigPortsOf(i + 1), loggerPort: logger.portFor(`door ${i}`), driver: wire?.driverName },
      mailbox: {
        soon: this.#soon,
        wake: () => pool.control.wakeDoor(i + 1),
        // What a client was told of before it sent these letters, replicas have been sent too.
        begin: () => host.door.catchUp(),
        read: (letter) => (letter.kind === 'overdue' ? this.#tick() : clients.read(letter)),
        readBytes: (position, bytes, start, end) => clients.at(position)!.standIn!.receive(bytes, start, end),
      },
      onReport,
      onTask: (name, args) => this.#ask(name, args),
      onName: (named) => clients.noteName(...named),
    }));
  }

  /** Resolves when all doors can take clients. From then on they are told of every change. */
  async open(): Promise<void> {
    const { host, logger } = this.#parts;
    if (this.links.length === 0) return;
    await Promise.all(this.links.map(({ ready }) => ready));
    this.#isRunning = true;
    for (const [i, { ended }] of this.links.entries()) {
      ended.catch((error: unknown) => {
        logger.warning(`Front door ${i} has failed`, { error });
        host.onFault(error);
      });
    }
    host.door.onChange = (isStricter) => this.#tellView(isStricter);
    host.config.onChange(Object.keys(host.config.values) as OptionName[], (values) => this.#tellView(true, values));
    this.#tellView(true, host.config.values);
    this.tellUsers(host.access.users());
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.links.map((link) => link.stop()));
  }

  // Connections.

  useTls(settings: TlsSettings | undefined): void {
    this.#post({ kind: 'tls', settings });
  }

  take(socket: Socket, kind: ConnectionKind, refusal: Refusal | undefined): boolean {
    try {
      this.#clients.add(this.links.reduce((least, other) => (other.connectionCount < least.connectionCount ? other : least)), socket, kind, refusal);
    } catch (error) {
      this.#parts.logger.verbose(`Accepting client connection: ${(error as Error).message}`);
      return false;
    }
    if (refusal === undefined) this.#parts.host.connectionsReceived++;
    return true;
  }

  resume(position: number): void {
    this.#clients.at(position)?.link.mailbox.post({ kind: 'resume', client: position });
  }

  labelAt(position: number): { readonly address: string; readonly name: string } | undefined {
    this.#clients.at(position)?.link.takeNames();
    return this.#clients.at(position);
  }

  // What the node tells the doors, and asks them.

  get count(): number {
    return this.links.length + 1;
  }

  ask: AllDoors['ask'] = (name, ...args) => this.#ask(name, args) as never;

  each: AllDoors['each'] = (name, ...args) => [perform(this.#parts.own.tasks, name, args), ...this.#askInPlace(name, args)] as never;

  tellUsers(changed: Iterable<User>, gone?: Iterable<User>): void {
    if (!this.#isRunning) return;
    this.#parts.host.access.shareRules();
    this.#post({ kind: 'users', users: userChanges(changed, gone) });
    this.each('confirm');
  }

  /** Takes a message to those of a set of doors that have threads. */
  passOn(message: Message, doors: number): void {
    for (const [i, { mailbox }] of this.links.entries()) {
      if ((doors & (1 << (i + 1))) === 0) continue;
      mailbox.post({ kind: 'message', channel: message.channelName, content: latin1(message.bytes, message.at, message.length), isSharded: message.isSharded });
    }
  }

  prepareStream(stream: StreamHandle): void {
    this.#post({ kind: 'stream', stream });
  }

  get stats(): readonly ShardStats[] {
    return this.links.map(({ stats }) => stats);
  }

  get figures(): DoorFigures {
    this.#parts.own.figures.noteCounts();
    return this.#parts.host.pool.control.figures;
  }

  takeBytes(): void {
    for (const { mailbox } of this.links) mailbox.takeBytes();
  }

  takeReports(): void {
    for (const link of this.links) link.takeReports();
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
    this.#post({ kind: 'view', view: { ...door.view(), values, slots, isChanging: this.#isChanging } });
    if (isStricter) this.each('confirm');
  }

  readonly #settle = (): void => {
    if (this.#isChanging) this.#post({ kind: 'settled' });
    this.#isChanging = false;
  };

  #slotView(): SlotView | undefined {
    const { door: { situations }, cluster } = this.#parts.host;
    const endpointsOf = (redirect: 'moved' | 'ask', slot: number): string[] =>
      [false, true].flatMap((overTls) => [false, true].map((overIpv6) => cluster!.redirectEndpoint(redirect, slot, overTls, overIpv6)));
    return situations && {
      situations,
      owners: cluster?.state.owners.ranges.map(({ start, end }) => ({ start, end, endpoints: endpointsOf('moved', start) })) ?? [],
      importers: new Map(Array.from(cluster?.state.migratingTo.keys() ?? [], (slot) => [slot, endpointsOf('ask', slot)])),
    };
  }

  #post(letter: ToDoor): void {
    for (const { mailbox } of this.links) mailbox.post(letter);
  }

  async #ask(name: string, args: readonly unknown[]): Promise<unknown[]> {
    return await Promise.all([perform(this.#parts.own.tasks, name, args), ...(this.#isRunning ? this.links.map(({ calls }) => calls.call(name, args)) : [])]);
  }

  #askInPlace(name: string, args: readonly unknown[]): unknown[] {
    if (!this.#isRunning) return [];
    this.#parts.host.pool.control.sequence.letGo();
    for (const link of this.links) link.ask(name, args);
    return this.links.map((link) => link.awaitAnswer(this.#relieve));
  }

  /** Makes room where a door may wait for this thread: it executes this thread's parts as well, and writes for replicas. */
  readonly #relieve = (): void => {
    const { door, pool } = this.#parts.host;
    door.links.replies.take();
    door.links.replies.release();
    door.planTurn();
    pool.makeRoomInStream();
  };
}
