/**
 * Doors with shards in this thread and clients without sockets, for tests: a worker executes when the test says so, and all clients' bytes go
 * through their door's one read buffer, as they do in the server.
 */
import { Duplex } from 'node:stream';
import type { Socket } from 'node:net';
import { setImmediate as turnOfLoop } from 'node:timers/promises';
import type { Clock } from '../../../src/base/clock.ts';
import type { Control } from '../../../src/channel/control.ts';
import { Figure } from '../../../src/channel/door-figures.ts';
import type { NewsReader } from '../../../src/channel/news.ts';
import type { EffectLog } from '../../../src/effects/effect-log.ts';
import type { LogControl } from '../../../src/effects/log-control.ts';
import { ShardStats } from '../../../src/channel/shard-stats.ts';
import type { Node } from '../../../src/commands/call/node.ts';
import { rows } from '../../../src/commands/table/table.ts';
import { Broker } from '../../../src/messages/broker.ts';
import { defaultRequestLimits } from '../../../src/protocol/request-limits.ts';
import type { DoorServices } from '../../../src/door/door-services.ts';
import { Door, type DoorParts } from '../../../src/door/door.ts';
import type { Session } from '../../../src/door/clients/session.ts';
import type { ShardLinks } from '../../../src/door/shards/shard-links.ts';
import type { DoorNode } from '../../../src/server/doors/door-node.ts';
import { makeTasks, perform, type TaskParts } from '../../../src/server/doors/door-tasks.ts';
import type { ConnectionKind } from '../../../src/socket/connection.ts';
import { DirectConnection } from '../../../src/socket/direct-connection.ts';
import { RigNode, type RigNodeOptions } from '../shard/rig-node.ts';
import { DoorAccess } from './door-access.ts';

/** Turns of the event loop that cover what the door and a client's streams put off. */
const readBuffer = Buffer.alloc(64 * 1024);
const settlingTurns = 8;

export interface DoorRigOptions extends Omit<RigNodeOptions, 'clock'> {
  /** Takes over when doors run their turns. It is called before they are made, and returns what stands for `setImmediate` in each. */
  readonly schedule?: (node: RigNode) => (door: number, turn: () => void) => void;
  /** Makes all reads look as if one system call had brought them. */
  readonly readsTogether?: boolean;
}

export class DoorRig {
  readonly doorStats: ShardStats[] = [];
  readonly node: RigNode;
  readonly doors: readonly Door[];
  /** The first door. */
  readonly door: Door;
  readonly control: Control;
  readonly logControl: LogControl;
  readonly logs: readonly EffectLog[];
  readonly values = {
    requirepass: '', databases: 16, 'cluster-enabled': false, 'availability-zone': '',
    'client-output-buffer-limit': { normal: { hardBytes: 0, softBytes: 0 } },
  };
  readonly foreign: Session[] = [];
  /** The commands that have met defects. */
  readonly defects: string[] = [];
  nowMs = 1_700_000_000_000;
  readonly replication = { settle: () => undefined, isReplica: false };
  /** Connections that are on their way to a door. */
  readonly arrivals = { arePending: (): boolean => false, gather: (): Promise<void> => Promise.resolve() };
  /** Called with what shards have others told. */
  onShownAtOnce: (line: string) => void = () => undefined;
  onNews: (news: NewsReader, door: number) => void = () => undefined;

  readonly #wire: DoorParts['wire'];

  constructor(shardCount = 2, options: DoorRigOptions = {}) {
    let readCount = 0;
    if (options.readsTogether === true) {
      this.#wire = { get readNumber() { return readCount++; }, uptimeMs: () => this.nowMs } as DoorParts['wire'];
    }
    const clock = { now: () => this.nowMs, uptimeMs: () => this.nowMs } as unknown as Clock;
    this.node = new RigNode(shardCount, { ...options, clock });
    this.control = this.node.control;
    this.logControl = this.node.logControl;
    this.logs = this.node.logs;
    const soon = options.schedule?.(this.node) ?? ((_, turn) => { setImmediate(turn); });
    this.doors = this.node.links.map((links) => this.#openDoor(links, clock, (turn) => soon(links.door, turn)));
    this.door = this.doors[0]!;
  }

  connect(kind: ConnectionKind = 'tcp', doorNumber = 0): RigClient {
    const door = this.doors[doorNumber]!;
    const socket = new RigSocket();
    const connection = new DirectConnection(socket as unknown as Socket, kind, '/tmp/rig.sock');
    connection.start(door.welcome(connection));
    const session = [...door.sessions].reduce((newest, other) => (other.id > newest.id ? other : newest));
    // No two clients may have the same position, and here each door numbers its own.
    if (session.index % this.doors.length !== doorNumber) return this.connect(kind, doorNumber);
    return new RigClient(socket, session, (bytes) => {
      for (let at = 0; at < bytes.length; at += readBuffer.length) connection.take(readBuffer, Buffer.from(bytes.subarray(at, at + readBuffer.length)).copy(readBuffer));
    });
  }

  /** Lets the doors, and what clients sent and received, come to rest. Workers do nothing meanwhile. */
  async settle(): Promise<void> {
    for (let i = 0; i < settlingTurns; i++) await turnOfLoop();
  }

  /** Lets one worker, or all, execute what has come, and the doors answer. */
  async drain(shard?: number): Promise<void> {
    await this.settle();
    this.node.work(shard);
    await this.settle();
  }

  /** Returns a key of the given shard: its first one, or another. */
  keyOf(shard: number, skipped = 0): string {
    return this.node.keyOf(shard, skipped);
  }

  #openDoor(links: ShardLinks, clock: Clock, soon: (turn: () => void) => void): Door {
    const { values, control, replication } = this;
    const stats = this.doorStats[links.door] = ShardStats.create(rows.length);
    control.figures.ofDoors[links.door]![Figure.isRunning] = 1;
    const node = {
      config: { values }, stats, clock, version: '8.6.3', access: new DoorAccess(values), replication, pool: { control },
      messages: new Broker<Session>({
        door: links.door, audience: control.audience, passOn() {},
        inOrder: (step): boolean => door.deliveries.inOrder(step),
        deliver: (client, bytes, length, number): void => door.deliveries.push(client, bytes, length, number),
        onMissed: (client): void => door.closeNow(client),
      }),
      noteDefect: (command: string) => { this.defects.push(command); },
      tell: (news: NewsReader) => this.onNews(news, links.door),
    };
    const services = this.#services(node as unknown as Node, links.door);
    const door = new Door({
      links, control, stats, clock, limits: defaultRequestLimits(), services, soon, arrivals: this.arrivals,
      wire: this.#wire,
    });
    const news = { broker: undefined, tracking: undefined } as unknown as TaskParts['news'];
    const tasks = makeTasks(node as unknown as DoorNode, { news, forwarding: {} } as TaskParts);
    Object.assign(node, { door, doors: { count: 1, ask: async (name: string, ...args: unknown[]) => [await perform(tasks, name, args)] } });
    return door;
  }

  #services(node: Node, door: number): DoorServices {
    return {
      node,
      wholeNode: node,
      authenticationRequired: () => node.access.needsPassword,
      onConnect: () => undefined,
      onDisconnect: () => undefined,
      onDoorCommand: (session, call) => this.doors[door]!.monitors.noteDoorCommand(session, call),
      onWaitEnd: () => undefined,
      queryBufferLimitBytes: () => Infinity,
      onQueryBufferLimit: () => undefined,
      checkMemory: () => undefined,
      onForeignProtocol: (session) => {
        this.foreign.push(session);
        this.doors[door]!.closeNow(session);
      },
      outputLimitReached: () => false,
      endpointOf: () => '',
      countPresent: () => Promise.resolve(0),
      whenFreed: () => undefined,
      isOutOfMemory: () => false,
      noteArrival: () => this.nowMs,
      beforeTurn: () => undefined,
      afterReplies: () => undefined,
      onSlots: () => undefined,
      showAtOnce: (line) => this.onShownAtOnce(line),
    };
  }
}

export class RigClient {
  readonly session: Session;
  readonly #socket: RigSocket;
  readonly #receive: (bytes: Buffer) => void;

  constructor(socket: RigSocket, session: Session, receive: (bytes: Buffer) => void) {
    this.#socket = socket;
    this.session = session;
    this.#receive = receive;
  }

  /** Sends commands, one in each line: those of up to 256 plain words as libraries do, and others inline. */
  send(...lines: readonly string[]): void {
    this.#receive(Buffer.from(lines.map(requestOf).join(''), 'latin1'));
  }

  /** Sends bytes that the door gets in one read, at most 64 KiB. */
  sendBytes(bytes: Buffer): void {
    this.#receive(bytes);
  }

  /** Stops sending. */
  end(): void {
    this.#socket.push(null);
    this.#socket.resume();
  }

  /** Takes the write that waits, if there is one. From here on the client takes no other unasked. */
  readSlowly(): void {
    const { finishWrite } = this.#socket;
    this.#socket.isSlow = true;
    this.#socket.finishWrite = undefined;
    finishWrite?.();
  }

  disconnect(): void {
    this.#socket.destroy();
  }

  /** Everything received, one character a byte. */
  get received(): string {
    return this.#socket.received;
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }
}

class RigSocket extends Duplex {
  received = '';
  isSlow = false;
  finishWrite: (() => void) | undefined;
  readonly remoteAddress = '127.0.0.1';
  readonly remotePort = 50_000;
  readonly localAddress = '127.0.0.1';
  readonly localPort = 6379;

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.received += chunk.toString('latin1');
    if (this.isSlow) this.finishWrite = done;
    else done();
  }

  destroySoon(): void {
    if (this.writableFinished) this.destroy();
    else this.once('finish', () => this.destroy());
  }
}

function requestOf(line: string): string {
  const words = line.split(' ');
  if (words.length > 256 || line.startsWith('*') || !words.every((word) => /^[^\s"'\0]+$/.test(word))) return `${line}\r\n`;
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}
