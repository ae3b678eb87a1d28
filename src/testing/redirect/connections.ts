/** The connections of a test file's clients. */
import type { Socket } from 'node:net';
import { isInJest } from '../jest-object.ts';
import { onNextFile } from '../test-file.ts';
import type { RedisClient } from './client.ts';

const blockingCommands = /^(b[lrz]\w*(pop|move)\w*|xread(group)?|wait(aof)?)$/i;

export class Connections {
  readonly #sockets = new Set<Socket>();
  /** jest keeps its process alive while a test runs, and afterwards waits for whatever else does. */
  readonly #isJest = isInJest();
  /** Resolves when all data that clients were given is stored. */
  #seeded: Promise<unknown> = Promise.resolve();
  #seedCount = 0;
  #isOver = false;

  constructor() {
    onNextFile(() => this.#abandon());
  }

  /**
   * Runs `store` after all earlier ones, and holds back what any client sends until it is done. ioredis-mock stores data in the constructor,
   * so tests expect it to be there at once, also for clients that are connected already.
   */
  async seed(store: () => Promise<void>): Promise<void> {
    if (this.#seedCount++ === 0) for (const socket of this.#sockets) socket.cork();
    const stored = this.admitted().then(store);
    this.#seeded = stored.catch(() => undefined);
    try {
      await stored;
    } finally {
      if (--this.#seedCount === 0) for (const socket of this.#sockets) socket.uncork();
    }
  }

  /** Resolves when a client may connect. That is never once its file is over: a worker that was left open would take the next file's jobs. */
  async admitted(): Promise<void> {
    await this.#seeded;
    if (this.#isOver) await new Promise(() => undefined);
  }

  add(socket: Socket, client: RedisClient): void {
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
    if (this.#seedCount > 0) socket.cork();
    this.#unrefWhileIdle(socket, client);
  }

  /** Tests that come from a mock do not close their clients, so a socket keeps the process alive only while something is due on it. */
  #unrefWhileIdle(socket: Socket, client: RedisClient): void {
    // ioredis updates its queue after it has written or read.
    const update = (): void => void Promise.resolve().then(() => (this.#isWaiting(client) ? socket.ref() : socket.unref()));
    const write = socket.write.bind(socket) as (...parameters: unknown[]) => boolean;
    const end = socket.end.bind(socket) as (...parameters: unknown[]) => Socket;
    socket.write = (...parameters: unknown[]): boolean => {
      update();
      return write(...parameters);
    };
    socket.end = (...parameters: unknown[]): Socket => end(...parameters).ref();
    socket.on('data', () => { if (!socket.writableEnded) update(); });
  }

  #isWaiting({ commandQueue, condition, status }: RedisClient): boolean {
    const command = commandQueue.peekFront()?.command;
    if (command !== undefined) return !(this.#isJest && blockingCommands.test(command.name));
    return !this.#isJest && (Boolean(condition.subscriber) || status === 'monitoring');
  }

  /** Closes all sockets without telling their clients, whose errors would fail the file that runs now. */
  #abandon(): void {
    this.#isOver = true;
    for (const socket of this.#sockets) socket.removeAllListeners().on('error', () => undefined).destroy();
    this.#sockets.clear();
  }
}
