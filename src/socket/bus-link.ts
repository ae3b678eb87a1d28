/** A connection of the cluster bus. Its owner is told at most once that it has ended, and not after calling `close`. */
import type { Socket } from 'node:net';
import { hostOf } from './peer-address.ts';
import { isSourceRefused } from './source-address.ts';
import { closeSocket } from './tls-settings.ts';

export interface BusLinkHooks {
  readonly onBytes: (bytes: Buffer) => void;
  readonly onEnd: () => void;
}

/** The time of silence after which the system checks whether the peer is still there. */
const keepAliveMs = 15_000;

export class BusLink {
  #socket: Socket;
  #hooks: BusLinkHooks | undefined;

  /** `socket` may still be connecting. If the local address that it was to use cannot be used, `again` makes another socket. */
  constructor(socket: Socket, again?: (error: NodeJS.ErrnoException) => Socket) {
    this.#socket = socket;
    this.#use(socket, again);
  }

  start(hooks: BusLinkHooks): void {
    this.#hooks = hooks;
  }

  /** The ip of the other end; '' once the connection has gone. */
  get peerIp(): string {
    return hostOf(this.#socket.remoteAddress);
  }

  get localIp(): string {
    return hostOf(this.#socket.localAddress);
  }

  /** The name of the other end, for log lines. */
  get peerName(): string {
    return `${this.peerIp}:${this.#socket.remotePort ?? 0}`;
  }

  /** The number of bytes that the system has not taken yet. */
  get waitingBytes(): number {
    return this.#socket.writableLength;
  }

  /** `onTaken` is called once the system has taken the bytes. */
  send(bytes: Uint8Array, onTaken?: () => void): void {
    this.#socket.write(bytes, onTaken);
  }

  /** Hands all that `send` sends to the system together. */
  inOneWrite(send: () => void): void {
    this.#socket.cork();
    try {
      send();
    } finally {
      this.#socket.uncork();
    }
  }

  /** Stops or resumes reading. The end of the connection may go unnoticed while nothing is read. */
  setReading(isWanted: boolean): void {
    if (isWanted) this.#socket.resume();
    else this.#socket.pause();
  }

  /** Tells the other end that nothing more will be sent. Its bytes are still read. */
  endSending(): void {
    this.#socket.end();
  }

  /** Closes the connection once everything has been sent. */
  closeAfterSending(): void {
    this.#hooks = undefined;
    this.#socket.destroySoon();
  }

  close(): void {
    this.#hooks = undefined;
    closeSocket(this.#socket);
  }

  #use(socket: Socket, again?: (error: NodeJS.ErrnoException) => Socket): void {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.setKeepAlive(true, keepAliveMs);
    socket.on('error', (error: NodeJS.ErrnoException) => {
      socket.destroy();
      if (isSourceRefused(error) && again !== undefined && this.#hooks !== undefined) this.#use(again(error));
    });
    socket.on('close', () => {
      if (this.#socket === socket) this.#hooks?.onEnd();
    });
    socket.on('data', (bytes: Buffer) => this.#hooks?.onBytes(bytes));
  }
}
