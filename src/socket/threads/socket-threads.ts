/**
 * The threads that own clients' sockets, as the door sees them. A new connection goes to the thread with the fewest. If a thread
 * dies, its clients' connections are lost and it is started again. While there is no thread, the door serves clients itself.
 */
import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { Piscina } from 'piscina';
import { assert } from '../../base/assert.ts';
import type { Logger } from '../../base/logger.ts';
import { threadEntry } from '../../base/thread-entry.ts';
import { threadLimits } from '../../base/thread-limits.ts';
import type { Control } from '../../channel/control.ts';
import type { ConnectionKind } from '../connection.ts';
import type { TlsSettings } from '../tls-settings.ts';
import type { SocketMessage, SocketTask } from './socket-thread.ts';
import { ThreadLink } from './thread-link.ts';
import type { ThreadedConnection } from './threaded-connection.ts';

/** A thread that dies this soon after its start is only started again after the same time. */
const restartAfterMs = 1000;

export interface SocketThreadsParts {
  readonly count: number;
  readonly control: Control;
  readonly logger: Logger & { portFor(name: string): MessagePort };
  /** Whether the threads serve TCP without Node's sockets, where they can. */
  readonly usesWire: boolean;
  /** The file with which a thread begins. */
  readonly entry?: string;
}

interface RunningThread {
  readonly link: ThreadLink;
  readonly port: MessagePort;
  readonly pool: Piscina;
}

export class SocketThreads {
  readonly #parts: SocketThreadsParts;
  readonly #threads: (RunningThread | undefined)[];
  #tls: TlsSettings | undefined;
  #isStopping = false;
  /** Called with each connection after its TLS handshake. */
  onSecured: (connection: ThreadedConnection) => void = () => {};
  /** Called when something was written that has to be published soon. */
  onNews: () => void = () => {};

  constructor(parts: SocketThreadsParts) {
    this.#parts = parts;
    this.#threads = Array.from({ length: parts.count }, () => undefined);
    for (let index = 0; index < parts.count; index++) this.#start(index);
  }

  /** The number of connections whose TLS handshake is not over. */
  get handshakingCount(): number {
    return this.#sum(({ handshakingCount }) => handshakingCount);
  }

  /** The number of connections of each thread, and the share of the last second in which it was busy, in percent. */
  get loads(): readonly { readonly connectionCount: number; readonly busyPercent: number }[] {
    return this.#threads.map((thread) => ({ connectionCount: thread?.link.connectionCount ?? 0, busyPercent: thread?.link.block.busyPercent ?? 0 }));
  }

  /** Sets the TLS settings for later connections. With undefined, no TLS connections are accepted. */
  useTls(settings: TlsSettings | undefined): void {
    this.#tls = settings;
    for (const thread of this.#threads) thread?.port.postMessage({ kind: 'tls', settings } satisfies SocketMessage);
  }

  /** Whether a thread can take a connection. */
  get isOpen(): boolean {
    return this.#leastLoaded() !== undefined;
  }

  /**
   * Hands a socket, which nobody has read or written yet, to a thread. Returns undefined if the system cannot do that because
   * there are no file descriptors left.
   */
  take(socket: Socket, kind: ConnectionKind): ThreadedConnection | undefined {
    const thread = this.#leastLoaded();
    assert(thread !== undefined, 'sockets are handed over while a thread can take them');
    const connection = thread.link.add(socket, kind);
    const { position, serial } = connection;
    const message: SocketMessage = { kind: 'socket', place: { position, serial }, overTls: kind === 'tls', socket };
    // The types of Node do not list sockets among the transferable objects.
    const transferList = [socket as unknown as MessagePort];
    try {
      thread.port.postMessage(message, transferList);
    } catch (error) {
      this.#parts.logger.verbose(`Accepting client connection: ${(error as Error).message}`);
      thread.link.remove(connection);
      return undefined;
    }
    return connection;
  }

  get hasNews(): boolean {
    for (let i = 0; i < this.#threads.length; i++) if (this.#threads[i]?.link.hasNews === true) return true;
    return false;
  }

  /** Passes what clients have sent to the owners of their connections. */
  takeAll(): void {
    for (let i = 0; i < this.#threads.length; i++) this.#threads[i]?.link.take();
  }

  /** Lets the threads see what was written. */
  publish(): void {
    for (let i = 0; i < this.#threads.length; i++) this.#threads[i]?.link.publish();
  }

  /** Closes all connections and ends the threads. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const running = this.#threads.filter((thread) => thread !== undefined);
    for (const { port } of running) port.postMessage({ kind: 'stop' } satisfies SocketMessage);
    await Promise.all(running.map(({ pool }) => pool.close()));
  }

  #start(index: number): void {
    const { control, logger, usesWire, entry = threadEntry('sockets') } = this.#parts;
    const link = new ThreadLink((connection) => this.onSecured(connection), () => this.onNews());
    const { port1, port2 } = new MessageChannel();
    const pool = new Piscina({ filename: entry, minThreads: 1, maxThreads: 1, atomics: 'disabled', name: 'default', resourceLimits: threadLimits() });
    const task: SocketTask = {
      control: control.buffer, shardCount: control.shardCount, block: link.block.buffer, toDoor: link.incoming.buffer, toThread: link.outgoing.buffer,
      port: port2, loggerPort: logger.portFor(`sockets ${index}`), usesWire,
    };
    this.#threads[index] = { link, port: port1, pool };
    port1.unref();
    if (this.#tls !== undefined) port1.postMessage({ kind: 'tls', settings: this.#tls } satisfies SocketMessage);
    // Piscina's types confuse its transfer list with that of the web's API.
    const transferList: object = [task.port, task.loggerPort];
    void this.#watch(index, this.#threads[index]!, pool.run(task, { transferList }));
  }

  async #watch(index: number, { link, port, pool }: RunningThread, task: Promise<unknown>): Promise<void> {
    const startedMs = performance.now();
    let error: unknown;
    try {
      await task;
    } catch (caught) {
      error = caught;
    }
    this.#threads[index] = undefined;
    port.close();
    link.loseAll();
    if (this.#isStopping) return;
    this.#parts.logger.warning(`Socket thread ${index} has failed: its clients are disconnected, and it starts again`, { error });
    await pool.destroy();
    if (performance.now() - startedMs < restartAfterMs) await delay(restartAfterMs, undefined, { ref: false });
    if (!this.#isStopping) this.#start(index);
  }

  #leastLoaded(): RunningThread | undefined {
    let least: RunningThread | undefined;
    for (const thread of this.#threads) {
      if (thread === undefined || thread.link.isFull) continue;
      if (least === undefined || thread.link.connectionCount < least.link.connectionCount) least = thread;
    }
    return least;
  }

  #sum(countOf: (link: ThreadLink) => number): number {
    return this.#threads.reduce((sum, thread) => sum + (thread === undefined ? 0 : countOf(thread.link)), 0);
  }
}
