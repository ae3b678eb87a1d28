/**
 * The sockets of the cluster bus. They listen on every address of `bind` and connect to other nodes, over TCP or, with
 * tls-cluster, over TLS. Both ends must then show a certificate that the authority has signed.
 */
import { connect as connectTcp, createServer as createTcpServer, isIP } from 'node:net';
import type { Server, Socket, TcpNetConnectOpts } from 'node:net';
import { tls } from '../base/lazy-modules.ts';
import type { Logger } from '../base/logger.ts';
import type { ConfigValues } from '../config/options.ts';
import { beginListening } from './accept.ts';
import { BusLink } from './bus-link.ts';
import { listenOrSkip } from './listen-error.ts';
import { listenPlan, type PlannedPort } from './listen-plan.ts';
import { cuttable } from './partition.ts';
import { busOptions, connectTls, currentTls, type TlsSettings } from './tls-settings.ts';

export type BusSocketValues = Pick<ConfigValues, 'bind' | 'bind-source-addr' | 'tcp-backlog' | 'tls-cluster'>;

/** How many nodes may be connected to this one at a time, which is more than a cluster has. */
const inboundLinksMax = 4096;

export class BusSockets {
  readonly #logger: Logger;
  readonly #onLink: (link: BusLink) => void;
  readonly #servers: Server[] = [];
  #overTls = false;
  /** The server that does the handshakes with given settings. It does not listen itself. */
  readonly #tlsServers = new WeakMap<TlsSettings, Server>();
  /** The address from which connections are made; '' if the system may choose. */
  #sourceAddress = '';

  /** `onLink` is given every link that another node opens, after its handshake. */
  constructor(logger: Logger, onLink: (link: BusLink) => void) {
    this.#logger = logger;
    this.#onLink = onLink;
  }

  /**
   * Listens on `port` instead of the former port; existing links stay. Rejects with ListenError.
   * The node listens nowhere then.
   */
  async open(port: number, values: BusSocketValues): Promise<void> {
    this.close();
    this.#overTls = values['tls-cluster'];
    this.#sourceAddress = this.#checkedSource(values['bind-source-addr']);
    const plan = listenPlan({ bind: values.bind, port, 'tls-port': 0, unixsocket: '' }) as PlannedPort[];
    for (const planned of plan) {
      const server = createTcpServer();
      server.maxConnections = inboundLinksMax;
      server.on('connection', (socket) => this.#accept(socket));
      const where = { host: planned.address.host, port, backlog: values['tcp-backlog'], ipv6Only: planned.address.isIpv6 };
      const listening = await listenOrSkip(planned, this.#logger, () => beginListening(server, where)).catch((error: unknown) => {
        this.close();
        throw error;
      });
      if (listening !== undefined) this.#servers.push(server.on('error', (error) => this.#logger.warning(`Accepting cluster node: ${error.message}`)));
    }
  }

  /** Opens a link to another node. `onConnected` is called once it is connected; if that fails, the link ends. */
  connect(ip: string, port: number, onConnected: () => void): BusLink {
    const localAddress = this.#sourceAddress;
    if (localAddress === '') return new BusLink(this.#open({ host: ip, port }, onConnected));
    return new BusLink(this.#open({ host: ip, port, localAddress }, onConnected), (error) => {
      if (error.syscall === 'bind') this.#doubtSource(error);
      return this.#open({ host: ip, port }, onConnected);
    });
  }

  #open(to: TcpNetConnectOpts, onConnected: () => void): Socket {
    const socket = cuttable(this.#overTls ? connectTls(to) : connectTcp(to), to);
    return socket.once('encrypted' in socket ? 'secureConnect' : 'connect', onConnected);
  }

  #accept(socket: Socket): void {
    const settings = currentTls();
    if (!this.#overTls) this.#onLink(new BusLink(socket));
    else if (settings === undefined) socket.destroy();
    else (this.#tlsServers.get(settings) ?? this.#newTlsServer(settings)).emit('connection', socket);
  }

  #newTlsServer(settings: TlsSettings): Server {
    const server = tls().createServer(busOptions(settings), (socket) => this.#onLink(new BusLink(socket)));
    this.#tlsServers.set(settings, server);
    return server.on('tlsClientError', (error, socket) => {
      this.#logger.verbose(`Error accepting cluster node connection: ${socket.authorizationError ?? error.message}`);
      socket.destroy();
    });
  }

  #checkedSource(address: string): string {
    if (address === '' || isIP(address) !== 0) return address;
    this.#logger.warning(`bind-source-addr ${address} is not an IP address, so it is not used`);
    return '';
  }

  /**
   * Stops using the source address after the system has refused it. Without that, an address that is not this host's would keep
   * the node out of its cluster.
   */
  #doubtSource({ message }: Error): void {
    if (this.#sourceAddress === '') return;
    this.#logger.warning(`Connecting to cluster nodes from ${this.#sourceAddress} is not possible, so it is done from any address: ${message}`);
    this.#sourceAddress = '';
  }

  /** Stops listening. */
  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
  }
}
