/**
 * A door with shards in this thread and clients without sockets, for tests: a shard executes when the
 * test says so, and all clients' bytes go through one read buffer, as they do in the server. Or they go through the rings of a
 * socket thread, which runs in this thread as well.
 */
import { Duplex } from 'node:stream';
import type { Socket } from 'node:net';
import { setImmediate as turnOfLoop } from 'node:timers/promises';
import { MessageChannel } from 'node:worker_threads';
import type { Clock } from '../../../src/base/clock.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { Control, Setting } from '../../../src/channel/control.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { Ring } from '../../../src/channel/ring.ts';
import { ShardStats } from '../../../src/channel/shard-stats.ts';
import type { Node } from '../../../src/commands/call/node.ts';
import { rows } from '../../../src/commands/table/table.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Arena } from '../../../src/memory/arena.ts';
import { defaultRequestLimits } from '../../../src/protocol/request-limits.ts';
import type { DoorServices } from '../../../src/door/door-services.ts';
import { Door } from '../../../src/door/door.ts';
import type { Session } from '../../../src/door/clients/session.ts';
import type { ShardLink } from '../../../src/door/shards/shard-link.ts';
import { ShardLinks } from '../../../src/door/shards/shard-links.ts';
import { RunsAside } from '../../../src/shard/runs-aside.ts';
import { Shard } from '../../../src/shard/shard.ts';
import type { ConnectionKind } from '../../../src/socket/connection.ts';
import type { Reader } from '../../../src/socket/stream-reader.ts';
import { SocketThread } from '../../../src/socket/threads/socket-thread.ts';
import { ThreadBlock } from '../../../src/socket/threads/thread-block.ts';
import { ThreadLink } from '../../../src/socket/threads/thread-link.ts';
import { KeyHash } from '../../../src/structures/key-hash.ts';
import { DoorAccess } from './door-access.ts';

const ringBytes = 1 << 20;
/**
 * The size of the rings to a socket thread. What a test sends at once has to fit, since a full ring would have the one thread
 * wait for itself.
 */
const threadRingBytes = 1 << 24;
/** Turns of the event loop that cover what the door and a client's streams put off. */
const settlingTurns = 8;
/** The turns with a socket thread, since each way between it and the door takes a few more. */
const threadedSettlingTurns = 16;

export class DoorRig {
  /** Whether the clients of rigs to come are those of a socket thread. */
  static hasSocketThread = false;
  readonly door: Door;
  readonly shards: readonly Shard[];
  readonly control: Control;
  /** The shards' sides of the rings that the door writes. */
  readonly requests: readonly Ring[];
  readonly logControl = LogControl.create('always');
  readonly logs: readonly EffectLog[];
  readonly values = { requirepass: '', databases: 16, 'cluster-enabled': false, 'availability-zone': '' };
  readonly foreign: Session[] = [];
  /** The commands that have met defects. */
  readonly defects: string[] = [];
  nowMs = 1_700_000_000_000;
  readonly replication = { settle: () => undefined, isReplica: false };
  readonly #readBuffer = Buffer.alloc(64 * 1024);
  readonly #socketThread: { readonly link: ThreadLink; readonly thread: SocketThread } | undefined;

  /** Makes a door with shards. With `logged`, effects go to logs whose thread never comes, under `appendfsync always`. */
  constructor(shardCount = 2, { logged = false }: { readonly logged?: boolean } = {}) {
    const control = Control.create(shardCount);
    this.control = control;
    control.settings[Setting.slowerThanUs] = -1;
    control.settings[Setting.maxBulkBytes] = defaultRequestLimits().maxBulkBytes;
    const clock = { now: () => this.nowMs, synchronise: () => undefined } as unknown as Clock;
    const parts = Array.from({ length: shardCount }, (_, index) => shardParts(index, shardCount, logged, this.logControl));
    this.logs = parts.map(({ log }) => log);
    this.requests = parts.map(({ requests }) => new Ring(requests.buffer, 'consumer'));
    this.shards = parts.map(({ replies }, index) => new Shard({
      index, control, clock,
      requests: this.requests[index]!, replies, aside: new RunsAside(RunsAside.memory(), control),
      keyspaces: parts.map(({ keyspace }) => keyspace),
      effectWriters: parts.map(({ log }) => new EffectWriter(log)),
      stats: ShardStats.create(rows.length), random: new Random(1),
      takeBig: () => { throw new Error('no big requests here'); },
      onOrder: () => { throw new Error('no orders here'); },
      onSlow: () => undefined,
    }));
    const links = parts.map(({ requests, replies, log }) => ({
      requests, replies: new Ring(replies.buffer, 'consumer'), effects: logged ? log : undefined, aside: new RunsAside(RunsAside.memory(), control),
    }) as unknown as ShardLink);
    const stats = ShardStats.create(rows.length);
    const { values } = this;
    const access = new DoorAccess(values);
    const node = { config: { values }, stats, clock, version: '8.6.3', access, replication: this.replication, noteDefect: (command: string) => { this.defects.push(command); } };
    const services = this.#services(node as unknown as Node);
    this.door = new Door({
      links: new ShardLinks(links, control, this.logControl), control, stats, clock, limits: defaultRequestLimits(), readBuffer: this.#readBuffer, services, soon: setImmediate,
    });
    Object.assign(node, { door: this.door });
    this.#socketThread = DoorRig.hasSocketThread ? socketThreadOf(this.door, control) : undefined;
  }

  connect(kind: ConnectionKind = 'tcp'): RigClient {
    const socket = new RigSocket();
    const reader = this.#accept(socket as unknown as Socket, kind);
    const session = [...this.door.sessions].reduce((newest, other) => (other.id > newest.id ? other : newest));
    return new RigClient(socket, session, (bytes) => {
      for (let at = 0; at < bytes.length;) {
        const target = reader.target();
        const piece = bytes.subarray(at, at + target.length);
        target.set(piece);
        reader.take(piece.length);
        at += piece.length;
      }
    });
  }

  #accept(socket: Socket, kind: ConnectionKind): Reader {
    if (this.#socketThread === undefined || kind === 'unix') return this.door.accept(socket, kind, '/tmp/rig.sock');
    const { link, thread } = this.#socketThread;
    const connection = link.add(socket, kind);
    connection.start(this.door.welcome(connection));
    return thread.serve(socket, connection, kind);
  }

  /** Lets the door, and what clients sent and received, come to rest. Shards do nothing meanwhile. */
  async settle(): Promise<void> {
    const turns = this.#socketThread === undefined ? settlingTurns : threadedSettlingTurns;
    for (let i = 0; i < turns; i++) await turnOfLoop();
  }

  /** Lets one shard, or all, execute what has come, and the door answer. */
  async drain(shard?: number): Promise<void> {
    await this.settle();
    for (const [index, one] of this.shards.entries()) if (shard === undefined || shard === index) one.drain();
    await this.settle();
  }

  /** A key of the given shard. */
  keyOf(shard: number): string {
    for (let i = 0; ; i++) {
      const key = Buffer.from(`key${i}`);
      if (keySlot(key, 0, key.length) % this.shards.length === shard) return String(key);
    }
  }

  #services(node: Node): DoorServices {
    return {
      node,
      authenticationRequired: () => node.access.needsPassword,
      onConnect: () => undefined,
      onDisconnect: () => undefined,
      onDoorCommand: () => undefined,
      queryBufferLimitBytes: () => Infinity,
      onQueryBufferLimit: () => undefined,
      onForeignProtocol: (session) => {
        this.foreign.push(session);
        this.door.closeNow(session);
      },
      outputLimitReached: () => false,
      slotInput: () => 0,
      endpointOf: () => '',
      countPresent: () => Promise.resolve(0),
      whenFreed: () => undefined,
      isOutOfMemory: () => false,
      noteArrival: () => this.nowMs,
      beforeTurn: () => undefined,
      afterReplies: () => undefined,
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

  /** Sends inline commands, one in each line. */
  send(...lines: readonly string[]): void {
    this.#receive(Buffer.from(lines.map((line) => `${line}\r\n`).join(''), 'latin1'));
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
  readonly remoteAddress = '127.0.0.1';
  readonly remotePort = 50_000;
  readonly localAddress = '127.0.0.1';
  readonly localPort = 6379;

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.received += chunk.toString('latin1');
    done();
  }

  destroySoon(): void {
    if (this.writableFinished) this.destroy();
    else this.once('finish', () => this.destroy());
  }
}

function socketThreadOf(door: Door, control: Control): { link: ThreadLink; thread: SocketThread } {
  const link = new ThreadLink(() => undefined, () => sockets.onNews(), threadRingBytes);
  const { port1: port } = new MessageChannel();
  // It runs in the door's own thread here, so a turn that it waited for would never come.
  ThreadBlock.prototype.attendTurn = () => undefined;
  const thread = new SocketThread({
    control: control.buffer, shardCount: control.shardCount, block: link.block.buffer, toDoor: link.incoming.buffer, toThread: link.outgoing.buffer,
    port, loggerPort: port, usesWire: false,
  });
  void thread.run();
  port.unref();
  const sockets = {
    onNews: () => undefined,
    get hasNews() { return link.hasNews; },
    takeAll: () => link.take(),
    publish: () => link.publish(),
  };
  door.serveOthers(sockets);
  return { link, thread };
}

interface ShardSide {
  readonly requests: Ring;
  readonly replies: Ring;
  readonly keyspace: Keyspace;
  readonly log: EffectLog;
}

function shardParts(index: number, shardCount: number, logged: boolean, logControl: LogControl): ShardSide {
  const keyspace = new Keyspace(Arena.create({ initialBytes: 1 << 20, maxBytes: 1 << 26 }), new KeyHash(1, 2), { shard: index, shardCount, databaseCount: 16 });
  keyspace.format();
  const log = EffectLog.create(1 << 20, logControl);
  if (logged) log.switchFile(1, 1);
  return { requests: Ring.create(ringBytes), replies: Ring.create(ringBytes), keyspace, log };
}
