/**
 * A node of the simulation: a real ClusterNode with a disk, a clock of its own, and an end in the simulated network. It
 * can crash at any moment, also between what it has put on its disk and what it says because of that.
 */
import type { BusMessage } from '../../src/cluster/bus/message.ts';
import { ClusterNode } from '../../src/cluster/cluster-node.ts';
import type { ClusterHost } from '../../src/cluster/cluster-host.ts';
import type { BusDriver } from '../../src/cluster/bus-driver.ts';
import type { Output } from '../../src/cluster/core/output.ts';
import { isPrimary } from '../../src/cluster/node-info.ts';
import { parseNodesConf, printNodesConf } from '../../src/cluster/nodes-conf.ts';
import type { ReplicationPort } from '../../src/cluster/replication-port.ts';
import type { ClusterSettings } from '../../src/cluster/settings.ts';
import type { StateFile } from '../../src/cluster/state-keeper.ts';
import { newClusterState } from '../../src/cluster/state.ts';
import type { ClusterState } from '../../src/cluster/state.ts';
import type { Random } from '../../src/base/random.ts';
import { SimLink } from './sim-link.ts';
import { messageLine } from './trace.ts';
import type { World } from './world.ts';

export const clientPort = 7000;
export const busPort = 17000;
/** Virtual time starts here. */
const epochMs = 1_700_000_000_000;
const tickMs = 100;

export class SimNode implements ClusterHost, BusDriver {
  readonly world: World;
  /** `n1`, `n2`, ... */
  readonly name: string;
  readonly ip: string;
  readonly random: Random;
  readonly linksOverLimit = 0;
  readonly link: SimLink;
  readonly replication: ReplicationPort;
  /** The time until which writes wait for a manual failover. */
  pausedUntilMs = 0;
  /** The text of nodes.conf that the next start finds, and below the one that it finds after a power failure. */
  written = '';
  synced = '';
  readonly file: StateFile = {
    write: (text, done) => done(this.write(text)),
    sync: (done) => done(this.sync()),
  };
  clockOffsetMs = 0;
  /** Counts the node's starts, since what a former process had asked for does not reach the next. */
  life = 0;
  startedMs = 0;
  /** The node's id, also while it is down. */
  lastId = '';
  /** Whether the process ends with the next text that it writes. */
  diesAfterWrite = false;
  /** Whether the next crash is that of the host. */
  losesPower = false;
  #node: ClusterNode | undefined;
  #isDying = false;
  #tickedMs = -Infinity;

  constructor(world: World, index: number, random: Random) {
    this.world = world;
    this.name = `n${index}`;
    this.ip = `10.0.0.${index}`;
    this.random = random;
    this.link = this.makeLink();
    this.replication = this.link;
  }

  makeLink(): SimLink {
    return new SimLink(this);
  }

  get settings(): ClusterSettings {
    return this.world.settings;
  }

  get isUp(): boolean {
    return this.#node !== undefined;
  }

  get node(): ClusterNode {
    if (this.#node === undefined) throw new Error(`${this.name} is down`);
    return this.#node;
  }

  /** Whether clients can write here. */
  get takesWrites(): boolean {
    const { table, myself } = this.node;
    return table.health.up && isPrimary(myself) && table.state.owners.owns(myself.id) && this.pausedUntilMs < this.now();
  }

  get state(): ClusterState {
    return this.node.state;
  }

  // A process starts and ends.

  /** Starts with `state`, or with what the file says, or as a node alone. */
  start(state?: ClusterState): void {
    const text = state === undefined ? this.read(this.written) : printNodesConf(state);
    const found = text === '' ? newClusterState(this.newId(), this.newId()) : parseNodesConf(text, this.now(), this.newId());
    this.life++;
    this.startedMs = this.world.queue.nowMs;
    this.link.restart();
    this.pausedUntilMs = 0;
    const settings = { ...this.settings, address: { ip: '', port: clientPort, tlsPort: 0, busPort, hostname: '' } };
    this.#node = new ClusterNode(this, settings, found);
    this.#node.connectBus(this);
    this.#node.setLoading(false);
    this.#rename(found.myId);
    this.world.trace?.(`${this.name} starts`);
    this.write(printNodesConf(this.#node.state));
    this.sync();
    this.world.watcher.started(this);
    this.#scheduleTick(this.life, this.random.below(tickMs));
  }

  crash(): void {
    if (!this.isUp) return;
    this.world.trace?.(`${this.name} ${this.losesPower ? 'loses power' : 'crashes'}`);
    if (this.losesPower) this.written = this.synced;
    this.losesPower = false;
    this.#node = undefined;
    this.#isDying = false;
    this.diesAfterWrite = false;
    this.world.network.crash(this);
  }

  // What comes to the node.

  accept(peerIp: string): number {
    return this.node.linkAccepted(peerIp, this.ip);
  }

  connected(link: number): void {
    this.step(() => this.node.linkConnected(link));
  }

  closed(link: number): void {
    this.step(() => this.node.linkClosed(link));
  }

  receive(link: number, message: BusMessage): void {
    this.world.trace?.(`${this.name} gets ${messageLine(this.world, message)}`);
    this.world.watcher.hears(this, message);
    this.step(() => this.node.receive(link, message));
  }

  tick(): void {
    if (this.uptimeMs() - this.#tickedMs >= this.node.tickDelayMs - tickMs / 2) {
      this.#tickedMs = this.uptimeMs();
      this.step(() => this.node.tick());
    }
    if (this.isUp) this.link.tick();
  }

  /** Carries out an operator's command and returns its error, which is the operator's business. */
  command(what: string, run: (node: ClusterNode) => string | undefined | void): string | undefined {
    if (!this.isUp) return 'down';
    this.world.trace?.(`${this.name} is told ${what}`);
    let failure: string | undefined;
    const isKept = this.step(() => { failure = run(this.node) ?? undefined; });
    return isKept ? failure : 'the host has lost power';
  }

  /**
   * Makes one step of the node, and then has everything judged. Returns false if a power failure takes the step back before
   * anybody hears of it.
   */
  step(run: () => void): boolean {
    const former = this.state;
    run();
    const state = this.state;
    const isKept = !this.#isDying || !this.losesPower;
    if (isKept && state.myId !== former.myId) this.#rename(state.myId);
    if (state !== former && isKept) this.world.watcher.changed(this, former, state);
    this.world.watcher.stepped(this);
    if (this.#isDying) this.crash();
    return isKept;
  }

  // ClusterHost.

  write(text: string): void {
    if (!this.isUp) return;
    this.written = text;
    if (this.diesAfterWrite) this.#isDying = true;
  }

  sync(): void {
    if (!this.#isDying && this.isUp) this.synced = this.written;
  }

  /** Returns what a start finds of `text`, which is all of it unless the node is broken on purpose. */
  read(text: string): string {
    return text;
  }

  newId(): string {
    return Array.from({ length: 5 }, () => this.random.uint32().toString(16).padStart(8, '0')).join('');
  }

  /** Returns whether the node has keys, which it has if it has slots. The slots that are moved have none. */
  keyCount(): number {
    const { owners, myId } = this.state;
    return owners.owns(myId) ? 1 : 0;
  }

  slotKeyCount(): number {
    return 0;
  }

  async dropKeys(): Promise<void> {}

  now(): number {
    return epochMs + this.world.queue.nowMs + this.clockOffsetMs;
  }

  uptimeMs(): number {
    return this.world.queue.nowMs;
  }

  // BusDriver.

  perform(output: Output): void {
    if (this.#isDying || !this.isUp) return;
    switch (output.do) {
      case 'connect':
        this.world.network.connect(this, output.link, output.ip, output.port);
        break;
      case 'send':
        this.send(output.link, output.message);
        break;
      case 'close':
        this.world.network.close(this, output.link);
        break;
      case 'pause-writes':
        this.#pauseWrites(output.untilMs);
        break;
      case 'resume-writes':
        this.pausedUntilMs = 0;
        break;
      case 'log':
        this.world.trace?.(`${this.name} says: ${this.world.withNames(output.text)}`);
        break;
      default:
    }
  }

  send(link: number, message: BusMessage): void {
    this.world.watcher.says(this, message, this.world.network.peerOf(this, link));
    this.world.network.send(this, link, this.world.tellsForgotten ? message : withoutForgotten(message));
  }

  waitingBytes(): number {
    return 0;
  }

  failedToSave(reason: string): void {
    throw new Error(`nothing fails to be saved here: ${reason}`);
  }

  /** Makes new writes wait until `untilMs`. Those that are under way end some time later. */
  #pauseWrites(untilMs: number): void {
    this.pausedUntilMs = untilMs;
    const { life } = this;
    this.world.queue.after(1 + this.random.below(50), () => {
      if (this.life === life && this.isUp) this.step(() => this.node.writesPaused());
    });
  }

  #rename(id: string): void {
    this.lastId = id;
    this.world.named(this, id);
  }

  #scheduleTick(life: number, delayMs: number): void {
    this.world.queue.after(delayMs, () => {
      if (this.life !== life || !this.isUp) return;
      this.tick();
      this.#scheduleTick(life, tickMs);
    });
  }
}

/** Returns a message as it is sent by nodes that do not know the extension `forgotten`. */
function withoutForgotten(message: BusMessage): BusMessage {
  if ((message.kind !== 'ping' && message.kind !== 'pong' && message.kind !== 'meet') || message.extensions.forgotten === undefined) return message;
  const { forgotten: _, ...extensions } = message.extensions;
  return { ...message, extensions };
}
