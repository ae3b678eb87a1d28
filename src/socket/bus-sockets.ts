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
import { isSkippable } from './bind-address.ts';
import { BusLink } from './bus-link.ts';
import { listenError, listenFailureLine } from './listen-error.ts';
import { listenPlan } from './listen-plan.ts';
import type { PlannedPort } from './listen-plan.ts';
import { cuttable } from './partition.ts';
import { tlsClientOptions, tlsServerOptions } from './tls-settings.ts';
import type { TlsClientValues } from './tls-settings.ts';

export type BusSocketValues = Pick<ConfigValues, 'bind' | 'bind-source-addr' | 'tcp-backlog' | 'tls-cluster'> & TlsClientValues;

/** How many nodes may be connected to this one at a time, which is more than a cluster has. */
const inboundLinksMax = 4096;

export class BusSockets {
  readonly #logger: Logger;
  readonly #onLink: (link: BusLink) => void;
  #servers: Server[] = [];
  #connect: (to: TcpNetConnectOpts) => Socket = (to) => connectTcp(to);
  /** The address from which connections are made; '' if the system may choose. */
  #sourceAddress = '';

  /** `onLink` is given every link that another node opens, after its handshake. */
  constructor(logger: Logger, onLink: (link: BusLink) => void) {
    this.#logger = logger;
    this.#onLink = onLink;
  }

  /**
   * Listens on `port` instead of the former port; existing links stay. Rejects with ListenError. If that is about TLS, everything
   * is as it was before; after any other error, the node listens nowhere.
   */
  async open(port: number, values: BusSocketValues): Promise<void> {
    const overTls = values['tls-cluster'];
    const outgoing = overTls ? tlsClientOptions(values) : undefined;
    const incoming = overTls ? tlsServerOptions({ ...values, 'tls-auth-clients': 'yes' }) : undefined;
    await this.close();
    this.#connect = (to) => (outgoing === undefined ? connectTcp(to) : tls().connect({ ...outgoing, ...to }));
    this.#sourceAddress = this.#checkedSource(values['bind-source-addr']);
    const plan = listenPlan({ bind: values.bind, port, 'tls-port': 0, unixsocket: '' }) as PlannedPort[];
    for (const planned of plan) {
      const server = incoming === undefined ? createTcpServer() : tls().createServer(incoming);
      server.maxConnections = inboundLinksMax;
      server.on(incoming === undefined ? 'connection' : 'secureConnection', (socket: Socket) => this.#onLink(new BusLink(socket)));
      await this.#listen(server, planned, values['tcp-backlog']);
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
    const socket = cuttable(this.#connect(to), to);
    return socket.once('encrypted' in socket ? 'secureConnect' : 'connect', onConnected);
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
  async close(): Promise<void> {
    const servers = this.#servers;
    this.#servers = [];
    for (const server of servers) server.close();
    await Promise.resolve();
  }

  async #listen(server: Server, planned: PlannedPort, backlog: number): Promise<void> {
    const { address, port } = planned;
    try {
      await beginListening(server, { host: address.host, port, backlog, ipv6Only: address.isIpv6 });
    } catch (caught) {
      const error = caught as NodeJS.ErrnoException;
      if (!isSkippable(address, error.code)) {
        await this.close();
        throw listenError(planned, error);
      }
      this.#logger.warning(listenFailureLine(planned, error));
      return;
    }
    server.on('error', (error) => this.#logger.warning(`Accepting cluster node: ${error.message}`));
    this.#servers.push(server);
  }
}
