/**
 * Connects the cluster node with its sockets: bytes become messages for the node, and what the node wants done with links is
 * done. A peer that sends a malformed packet loses its link, with a line in the log, and nothing else happens.
 */
import { isIP } from 'node:net';
import { SLOT_COUNT } from '../../base/crc16.ts';
import { Setting } from '../../channel/control.ts';
import { busRefusal } from '../../config/bus-protection.ts';
import type { ConfigValues } from '../../config/options.ts';
import { BusFormatError } from '../../cluster/bus/packet-cursor.ts';
import { MEMBER_BYTES_MAX, PacketAssembler } from '../../cluster/bus/packet-assembler.ts';
import { messageKinds } from '../../cluster/bus/message.ts';
import type { BusMessage } from '../../cluster/bus/message.ts';
import { readPacket } from '../../cluster/bus/packet-reader.ts';
import type { BusDriver } from '../../cluster/bus-driver.ts';
import type { ClusterNode } from '../../cluster/cluster-node.ts';
import type { Output } from '../../cluster/core/output.ts';
import { StartError } from '../../lifecycle/start-error.ts';
import { Message } from '../../messages/message.ts';
import type { BusLink } from '../../socket/bus-link.ts';
import { BusSockets } from '../../socket/bus-sockets.ts';
import type { Host } from '../host.ts';
import { BusOutbox } from './bus-outbox.ts';

/** What is needed of the node to run the cluster bus. */
export interface BusHost extends Pick<Host, 'config' | 'clock' | 'disk' | 'door' | 'logger' | 'messages' | 'due' | 'setting' | 'settleWrites' | 'onFault'> {}

const portDistance = 10_000;
const refusalLogMs = 60_000;
/** The filter of a test that drops packets of every type. */
const allTypes = -2;
const allSlots = Array.from({ length: SLOT_COUNT }, (_, slot) => slot);

export class ClusterBus implements BusDriver {
  readonly #server: BusHost;
  readonly #node: ClusterNode;
  readonly #sockets: BusSockets;
  readonly #links = new Map<number, BusLink>();
  readonly #onKeysLost: (slots: readonly number[]) => void;
  readonly #outbox = new BusOutbox();
  readonly #message = new Message();
  #timer: NodeJS.Timeout | undefined;
  #periodMs = 0;
  #quietUntilMs = 0;
  linksOverLimit = 0;
  /** The number of pauses for manual failovers that have begun or ended. */
  #pauseChanges = 0;

  /** `onKeysLost` is given slots that went to another node while this one still held keys of theirs. */
  constructor(server: BusHost, node: ClusterNode, onKeysLost: (slots: readonly number[]) => void) {
    this.#server = server;
    this.#node = node;
    this.#onKeysLost = onKeysLost;
    this.#sockets = new BusSockets(server.logger, (link) => this.#accept(link));
  }

  /** Opens the bus port. Rejects with ListenError or StartError. */
  async open(): Promise<void> {
    const { config } = this.#server;
    this.#expectPeersAdmitted(config.values);
    config.onPrepare(['tls-cluster', 'protected-mode', 'cluster-bus-port-protected-mode'], async (values) => {
      this.#expectPeersAdmitted(values);
      return () => {};
    });
    await this.#sockets.open(busPort(config.values), config.values);
    config.onChange(['tls-cluster', 'bind', 'bind-source-addr'],
      (values) => this.#sockets.open(busPort(values), { ...values }));
    this.#node.connectBus(this);
    this.#server.messages.onPublish(({ channel, content, isSharded }) => this.#node.publish(channel, content, isSharded));
    this.#server.due.act = () => this.#tick();
    this.#tickEvery(this.#node.tickDelayMs);
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#server.due.atMs = Infinity;
    this.#server.setting(Setting.tickDueMs, 0);
    this.#sockets.close();
    for (const id of this.#links.keys()) this.#close(id);
    const failure = await this.#node.close();
    if (failure !== undefined) this.#server.logger.warning(failure);
  }

  // These methods are BusDriver.

  followPace(): void {
    const { tickDelayMs } = this.#node;
    if (this.#timer !== undefined && tickDelayMs !== this.#periodMs) this.#tickEvery(tickDelayMs);
  }

  refusalOf(ip: string): string | undefined {
    return busRefusal(this.#server.config.values, ip);
  }

  waitingBytes(link: number): number {
    return this.#links.get(link)?.waitingBytes ?? 0;
  }

  failedToSave(reason: string): void {
    // The node goes on without a vote until its disk answers, since a new process could not start on that either.
    if (this.#server.disk.isStalled) return;
    this.#server.logger.warning(`Fatal: can't update cluster config file. ${reason}`);
    this.#server.onFault(new Error(reason));
  }

  perform(output: Output): void {
    switch (output.do) {
      case 'connect':
        this.#connect(output.link, output.ip, output.port);
        break;
      case 'send': {
        const link = this.#links.get(output.link);
        if (link !== undefined) this.#outbox.send(link, output.message);
        break;
      }
      case 'close':
        this.#close(output.link);
        break;
      case 'log':
        this.#server.logger[output.level](output.text);
        break;
      case 'publish':
        this.#message.isSharded = output.isSharded;
        this.#server.messages.deliver(this.#message.to(output.channel).of(output.message));
        break;
      case 'pause-writes':
        void this.#pauseWrites(output.untilMs);
        break;
      case 'resume-writes':
        this.#resumeWrites();
        break;
      case 'drop-slots':
        this.#onKeysLost(output.slots);
        break;
    }
  }

  /** Pauses writes for a manual failover. The node is told once all earlier writes are in the stream, unless the pause is over by then. */
  async #pauseWrites(untilMs: number): Promise<void> {
    const { door } = this.#server;
    const change = ++this.#pauseChanges;
    door.pause.begin('clusterFailover', untilMs, false);
    await door.alone.ended();
    const release = await this.#server.settleWrites(allSlots);
    release();
    await this.#node.settleStream();
    if (change === this.#pauseChanges) this.#node.writesPaused();
  }

  #resumeWrites(): void {
    this.#pauseChanges++;
    this.#server.door.pause.end('clusterFailover');
  }

  #tickEvery(periodMs: number): void {
    clearInterval(this.#timer);
    this.#periodMs = periodMs;
    this.#timer = setInterval(() => this.#tick(), periodMs);
  }

  #tick(): void {
    const { due, clock, config } = this.#server;
    // If this process does not run for the node timeout, another node may own its slots by then. So it ticks before it takes
    // writes.
    due.atMs = clock.now() + config.values['cluster-node-timeout'];
    this.#cutSlowLinks();
    this.#node.tick();
    this.#server.setting(Setting.tickDueMs, due.atMs);
  }

  #cutSlowLinks(): void {
    const limit = this.#server.config.values['cluster-link-sendbuf-limit'];
    if (limit === 0) return;
    for (const [id, link] of this.#links) {
      if (link.waitingBytes <= limit) continue;
      this.linksOverLimit++;
      this.#server.logger.warning(`Freeing cluster link with ${link.peerName}: its send buffer has ${link.waitingBytes} bytes`);
      this.#drop(id);
    }
  }

  /** Throws StartError if the bus would refuse a seed or a known node. */
  #expectPeersAdmitted(values: ConfigValues): void {
    const { nodes, myId } = this.#node.state;
    const known = [...nodes.values()].filter(({ id }) => id !== myId).map(({ ip }) => ip);
    for (const host of [...known, ...values['cluster-seeds'].map((seed) => seed.host)]) {
      const refusal = isIP(host) === 0 ? undefined : busRefusal(values, host);
      if (refusal !== undefined) throw new StartError(`The cluster's node ${refusal}`);
    }
  }

  #accept(link: BusLink): void {
    const { clock, logger } = this.#server;
    const refusal = this.refusalOf(link.peerIp);
    if (refusal !== undefined) {
      // A connection that has gone already has no address.
      if (link.peerIp !== '' && clock.uptimeMs() >= this.#quietUntilMs) {
        logger.warning(`Refused a connection to the cluster bus, since ${refusal}`);
        this.#quietUntilMs = clock.uptimeMs() + refusalLogMs;
      }
      link.close();
      return;
    }
    const id = this.#node.linkAccepted(link.peerIp, link.localIp);
    this.#take(id, link);
  }

  #connect(id: number, ip: string, port: number): void {
    this.#take(id, this.#sockets.connect(ip, port, () => {
      if (this.#links.has(id)) this.#node.linkConnected(id);
    }));
  }

  #take(id: number, link: BusLink): void {
    this.#links.set(id, link);
    // The sender may become a member by its own packet, or by gossip between two of them.
    const raiseLimit = (): void => {
      if (assembler.bytesMax < MEMBER_BYTES_MAX && this.#node.isMemberLink(id)) assembler.bytesMax = MEMBER_BYTES_MAX;
    };
    const assembler = new PacketAssembler((packet) => {
      if (!this.#links.has(id)) return;
      const message = readPacket(packet);
      if (this.#isDropped(id, message)) return;
      this.#node.receive(id, message);
      raiseLimit();
    });
    link.start({
      onBytes: (bytes) => {
        raiseLimit();
        this.#feed(id, link, assembler, bytes);
      },
      onEnd: () => this.#ended(id),
    });
  }

  /** Whether a test has messages of this kind dropped (DEBUG DROP-CLUSTER-PACKET-FILTER). */
  #isDropped(id: number, { kind }: BusMessage): boolean {
    const { type, closesLink } = this.#node.dropped;
    if (type !== allTypes && (type < 0 || messageKinds[type] !== kind)) return false;
    this.#server.logger.warning('Packet that matches debug drop filter');
    if (closesLink) this.#drop(id);
    return true;
  }

  #feed(id: number, link: BusLink, assembler: PacketAssembler, bytes: Uint8Array): void {
    try {
      assembler.feed(bytes);
    } catch (error) {
      if (!(error instanceof BusFormatError)) throw error;
      this.#server.logger.warning(`Bad packet received on the Cluster bus from ${link.peerName}, closing the link: ${error.message}`);
      this.#drop(id);
    }
  }

  #drop(id: number): void {
    this.#close(id);
    this.#ended(id);
  }

  #close(id: number): void {
    const link = this.#links.get(id);
    if (link === undefined) return;
    this.#outbox.flush(link);
    link.close();
    this.#links.delete(id);
  }

  #ended(id: number): void {
    this.#links.delete(id);
    this.#node.linkClosed(id);
  }
}

/** Returns the port at which other nodes reach this one, unless another port is announced. */
export function busPort(values: ConfigValues): number {
  const [wanted, other] = values['tls-cluster'] ? [values['tls-port'], values.port] : [values.port, values['tls-port']];
  return values['cluster-port'] || (wanted || other) + portDistance;
}
