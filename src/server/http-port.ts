/**
 * Listens on `http-port`, at each address of `bind`. What answers there (src/http) takes time to load, so that happens with the first
 * connection. Only the live page's history and events are recorded from the start.
 */
import { createServer, type Server as Listener, type Socket } from 'node:net';
import type { AccessControl } from '../acl/access-control.ts';
import { NodeFlag } from '../cluster/node-info.ts';
import type { ConfigValues } from '../config/options.ts';
import type { HttpDoor } from '../http/http-door.ts';
import type { Words } from '../http/http-host.ts';
import { Events, eventSections } from '../http/live/events.ts';
import { History, historyPeriodMs, historySections } from '../http/live/history.ts';
import { encodeRequest } from '../protocol/encode-request.ts';
import { beginListening } from '../socket/accept.ts';
import { listenOrSkip } from '../socket/listen-error.ts';
import { listenPlan, type PlannedPort } from '../socket/listen-plan.ts';
import { openNodeSocket } from '../socket/node-connection.ts';
import { currentTls } from '../socket/tls-settings.ts';
import type { ChangeLog } from './audit/change-log.ts';
import type { Host } from './host.ts';
import { InternalClient } from './doors/internal-client.ts';
import { LargeKeys } from './observe/large-keys.ts';
import { PatternUsages } from './observe/pattern-usages.ts';
import type { Activity } from './observe/activity.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'order' | 'pool' | 'config' | 'clock' | 'door' | 'logger' | 'observer' | 'cluster' | 'keySurveys'> &
  Pick<Host, 'stuckShards'> & { readonly changes: ChangeLog };

const eventPeriodMs = 1000;

export class HttpPort {
  readonly #host: Surroundings;
  readonly #access: AccessControl;
  readonly #activity: Activity;
  readonly #history = new History();
  readonly #events = new Events();
  #recorders: readonly NodeJS.Timeout[] = [];
  #door: Promise<HttpDoor> | undefined;
  #open = new Map<PlannedPort, Listener>();
  /** What it listens with now. */
  #values: ConfigValues | undefined;

  constructor(host: Surroundings, access: AccessControl, activity: Activity) {
    this.#activity = activity;
    this.#host = host;
    this.#access = access;
  }

  get sockets(): PlannedPort[] {
    return [...this.#open.keys()];
  }

  /** Listens as the configuration says now; connections stay. Rejects with ListenError, and the former settings hold then. */
  async open(): Promise<void> {
    const values = { ...this.#host.config.values };
    const former = this.#values;
    this.#shut();
    try {
      await this.#listen(values);
    } catch (error) {
      this.#shut();
      if (former !== undefined) await this.#listen(former);
      throw error;
    }
  }

  /** Stops listening, and ends the connections that are between two requests. */
  async close(): Promise<void> {
    this.#shut();
    const door = await this.#door?.catch(() => undefined);
    door?.close();
  }

  async #listen(values: ConfigValues): Promise<void> {
    const { 'http-port': port, 'tls-http': tls } = values;
    const plan = listenPlan({ bind: values.bind, port, 'tls-port': 0, unixsocket: '' }) as readonly PlannedPort[];
    const opened = new Map<PlannedPort, Listener>();
    this.#open = opened;
    for (const planned of plan) {
      const listener = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => void this.#take(socket, tls));
      listener.maxConnections = values.maxclients;
      const where = { host: planned.address.host, port, ipv6Only: planned.address.isIpv6, backlog: values['tcp-backlog'] };
      const isOpen = await listenOrSkip(planned, this.#host.logger, () => beginListening(listener, where));
      if (isOpen) opened.set(planned, listener);
    }
    this.#values = values;
    // A server that is alone has no events that a slow look would miss.
    const periodMs = values.group.length > 0 || values['cluster-enabled'] ? eventPeriodMs : historyPeriodMs;
    if (port !== 0) this.#recorders = [setInterval(() => this.#record(), historyPeriodMs).unref(), setInterval(() => this.#findEvents(), periodMs).unref()];
  }

  #record(): void {
    const { observer, clock } = this.#host;
    this.#history.record(observer.info(historySections, clock.now()), clock.uptimeMs());
  }

  #findEvents(): void {
    const { observer, clock, cluster } = this.#host;
    const members = [...cluster?.table.state.nodes.values() ?? []].filter(({ flags }) => (flags & NodeFlag.handshake) === 0).map(({ id, ip, port, tlsPort, flags, primaryId }) => ({
      id, address: `${ip}:${port || tlsPort}`, isReplica: primaryId !== '', isFailing: (flags & (NodeFlag.maybeFailed | NodeFlag.failed)) !== 0,
    }));
    this.#events.record(observer.info(eventSections, clock.now()), members, clock.now());
  }

  async #take(socket: Socket, overTls: boolean): Promise<void> {
    socket.on('error', () => socket.destroy());
    try {
      this.#door ??= this.#load();
      const door = await this.#door;
      const tls = overTls ? currentTls()?.options : undefined;
      if (overTls && tls === undefined) socket.destroy();
      if (!socket.destroyed) door.take(socket, tls);
    } catch (error) {
      // The files may be gone, as while another version is installed. The next connection tries again.
      this.#door = undefined;
      this.#host.logger.warning('HTTP cannot be served', { error });
      socket.destroy();
    }
  }

  async #load(): Promise<HttpDoor> {
    const { HttpDoor: Door } = await import('../http/http-door.ts');
    const { config, logger, clock, door, stuckShards } = this.#host;
    return new Door({
      stuckShards,
      config, logger, clock, door, access: this.#access, history: this.#history, events: this.#events, changes: this.#host.changes,
      activity: this.#activity, largeKeys: new LargeKeys(this.#host), patternUsages: new PatternUsages(this.#host),
      ask: (...commands) => this.#ask(commands), connectToMember: (id) => this.#connectToMember(id),
    });
  }

  #connectToMember(id: string): Socket {
    const { cluster, config: { values } } = this.#host;
    const { ip = '', port = 0, tlsPort = 0 } = cluster?.table.state.nodes.get(id) ?? {};
    if (ip === '') throw new Error('its address is not known');
    return openNodeSocket(values, ip, values['tls-cluster'] ? tlsPort || port : port || tlsPort, () => undefined);
  }

  async #ask(commands: readonly Words[]): Promise<readonly unknown[]> {
    const client = new InternalClient(this.#host.door, { keepsErrors: true });
    try {
      return await client.executeAll(Buffer.concat(commands.map((command) => encodeRequest(...command))));
    } finally {
      client.close();
    }
  }

  #shut(): void {
    this.#recorders.forEach(clearInterval);
    // A listener that is closed keeps its connections.
    for (const listener of this.#open.values()) listener.close();
    this.#open = new Map();
    this.#values = undefined;
  }
}
