/**
 * The front doors that have threads of their own, as the main thread sees them. A new connection goes to the door with the fewest. A door that
 * fails takes the node down, since it may hold the locks of shards.
 *
 * The main thread waits for doors in place, and they never wait for it. So to the rest of the node a change of its state is done when the call
 * returns: every command that a door has taken up by the old state has its place in the sequence, and no further one will.
 */
import type { Socket } from 'node:net';
import type { ServerLogger } from '../../base/server-logger.ts';
import { clientCount } from '../../channel/control.ts';
import type { ShardStats } from '../../channel/shard-stats.ts';
import type { AccessControl } from '../../acl/access-control.ts';
import type { Session } from '../../door/clients/session.ts';
import type { DoorReport } from '../../door/shards/door-shards.ts';
import type { ForwardingView } from '../../door/threads/forwarding-view.ts';
import { type ClientReports, type DoorFigures, progressWords, type Question, type ToDoor } from '../../door/threads/letters.ts';
import { type NodeView, type SlotView, viewedOptions } from '../../door/threads/node-view.ts';
import type { RemoteConnection } from '../../door/threads/remote-connection.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';
import type { ConnectionKind } from '../../socket/connection.ts';
import type { TlsSettings } from '../../socket/tls-settings.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import type { Host } from '../host.ts';
import { DoorLink } from './door-link.ts';

export interface DoorThreadsParts {
  readonly host: Pick<Host, 'config' | 'pool' | 'door' | 'cluster' | 'onFault'>;
  readonly access: () => AccessControl;
  readonly logger: ServerLogger;
  readonly wire: Wire | undefined;
  readonly onReport: (report: DoorReport) => void;
}

export class DoorThreads {
  readonly links: readonly DoorLink[];
  /** Called with each connection after its TLS handshake. */
  onSecured: (connection: RemoteConnection) => void = () => {};

  readonly #parts: DoorThreadsParts;
  #isRunning = false;
  #mustConfirm = false;
  /** The slots that the doors know. */
  #situations: Uint8Array | undefined;

  constructor(parts: DoorThreadsParts) {
    const { host, logger, wire, onReport } = parts;
    const { pool, config } = host;
    const progress = new Float64Array(new SharedArrayBuffer(clientCount * progressWords * 8));
    this.#parts = parts;
    this.links = Array.from({ length: pool.control.doorCount - 1 }, (_, i) => new DoorLink({
      task: { door: i + 1, shards: pool.memory(config.commandNames), bigPorts: pool.bigPortsOf(i + 1), loggerPort: logger.portFor(`door ${i}`), driver: wire?.driverName },
      progress, onReport,
      shardCount: pool.control.shardCount,
      soon: wire?.soon ?? setImmediate,
      // What a client was told of before it sent these letters, others have been told too.
      beforeLetters: () => host.door.catchUp(),
      mayHandBack: (session) => this.#mayHandBack(session),
      confirmSoon: () => { this.#mustConfirm = true; },
      onSecured: (connection) => this.onSecured(connection),
      onReleased: (session) => host.door.sessions.answered(session),
    }));
  }

  /** Resolves when all doors can take clients. From then on they are told of every change. */
  async open(): Promise<void> {
    const { host, logger } = this.#parts;
    await Promise.all(this.links.map(({ ready }) => ready));
    this.#isRunning = true;
    for (const [i, { ended }] of this.links.entries()) {
      ended.catch((error: unknown) => {
        logger.warning(`Front door ${i} has failed`, { error });
        host.onFault(error);
      });
    }
    host.door.onChange = (isStricter) => this.#tellView(isStricter);
    host.door.sessions.beforeListing = () => this.refreshClients();
    host.config.onChange([...viewedOptions], () => this.#tellView(true));
    this.#tellView(true);
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.links.map((link) => link.stop()));
  }

  // Connections.

  get handshakingCount(): number {
    return this.links.reduce((sum, link) => sum + link.handshakingCount, 0);
  }

  useTls(settings: TlsSettings | undefined): void {
    this.#post({ kind: 'tls', settings });
  }

  /** Hands a socket, which nobody has read or written yet, to a door. Returns undefined if the system cannot do that. */
  take(socket: Socket, kind: ConnectionKind): RemoteConnection | undefined {
    const link = this.links.reduce((least, other) => (other.connectionCount < least.connectionCount ? other : least));
    try {
      return link.take(socket, kind);
    } catch (error) {
      this.#parts.logger.verbose(`Accepting client connection: ${(error as Error).message}`);
      return undefined;
    }
  }

  // What the node tells the doors.

  /** A command that has caused the change, such as CONFIG SET, ends only when the doors have the view. */
  forwardBy(view: ForwardingView): void {
    this.#post({ kind: 'forwarding', view });
    this.#mustConfirm = true;
  }

  prepareStream(stream: StreamHandle): void {
    this.#post({ kind: 'stream', stream });
  }

  /** Ends the waits of all blocked clients with an error. */
  stopWaits(error: string): void {
    this.#post({ kind: 'stop-waits', error });
    this.#ask('nothing');
  }

  /** Waits until the doors have closed and recalled the clients that they were told to. */
  confirm(): void {
    if (this.#mustConfirm) this.#ask('nothing');
  }

  // What the node asks the doors.

  get stats(): readonly ShardStats[] {
    return this.links.map(({ stats }) => stats);
  }

  /** The figures are at most a tenth of a second old, and lack the watched keys, unless `refreshFigures` has just been called. */
  get figures(): readonly (DoorFigures & { readonly connectionCount: number })[] {
    return this.links.map(({ figures, connectionCount }) => ({ ...figures, connectionCount }));
  }

  refreshFigures(): void {
    this.#ask('figures').forEach((figures, i) => this.links[i]!.noteFigures(figures as DoorFigures));
  }

  refreshClients(): void {
    this.#ask('clients').forEach((reports, i) => this.links[i]!.putReports(reports as ClientReports));
  }

  /** Whether some door has taken up a command that is not answered. */
  get isAnswering(): boolean {
    return this.#ask('is-answering').includes(true);
  }

  takeReports(): void {
    for (const link of this.links) link.takeReports();
  }

  #mayHandBack({ who }: Session): boolean {
    if (this.#parts.host.door.wantsAllCommands) return false;
    if (who.isRestricted) this.#parts.access().shareRules();
    return true;
  }

  /** A door that goes by an older view which is stricter only has its clients wait a moment longer, or lends them. */
  #tellView(isStricter: boolean): void {
    const { door, config } = this.#parts.host;
    const values = Object.fromEntries(viewedOptions.map((name) => [name, config.values[name]])) as NodeView['values'];
    const slots = door.situations === this.#situations ? undefined : this.#slotView();
    this.#situations = door.situations;
    this.#post({ kind: 'view', view: { ...door.view(), values, slots } });
    if (isStricter) this.#ask('nothing');
  }

  #slotView(): SlotView {
    const { door, cluster } = this.#parts.host;
    const endpointsOf = (slot: number): string[] =>
      [false, true].flatMap((overTls) => [false, true].map((overIpv6) => cluster!.redirectEndpoint('moved', slot, overTls, overIpv6)));
    return { situations: door.situations!, owners: cluster?.state.owners.ranges.map(({ start, end }) => ({ start, end, endpoints: endpointsOf(start) })) ?? [] };
  }

  #post(letter: ToDoor): void {
    for (const { mailbox } of this.links) mailbox.post(letter);
  }

  #ask(question: Question): unknown[] {
    this.#mustConfirm = false;
    if (!this.#isRunning) return [];
    this.#parts.host.pool.control.sequence.letGo();
    for (const link of this.links) link.ask(question);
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
