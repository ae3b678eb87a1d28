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
import { tlsClientOptions, tlsServerOptions } from './tls-settings.ts';
import type { TlsClientValues } from './tls-settings.ts';

export type BusSocketValues = Pick<ConfigValues, 'bind' | 'bind-source-addr' | 'tcp-backlog' | 'tls-cluster'> & TlsClientValues;

/** How many nodes may be connected to this one at a time, which is more than a cluster has. */
const inboundLinksMax = 4096;

export class BusSockets {
  readonly #logger: Logger;
  readonly #onLink: (link: BusLink) => void;
  readonly #servers: Server[] = [];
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
    this.close();
    this.#connect = (to) => (outgoing === undefined ? connectTcp(to) : tls().connect({ ...outgoing, ...to }));
    this.#sourceAddress = this.#checkedSource(values['bind-source-addr']);
    const plan = listenPlan({ bind: values.bind, port, 'tls-port': 0, unixsocket: '' }) as PlannedPort[];
    for (const planned of plan) {
      const server = incoming === undefined ? createTcpServer() : tls().createServer(incoming);
      server.maxConnections = inboundLinksMax;
      server.on(incoming === undefined ? 'connection' : 'secureConnection', (socket: Socket) => this.#onLink(new BusLink(socket)));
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
  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
  }
}
