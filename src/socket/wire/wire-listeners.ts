/**
 * Accepts connections without Node's event loop and without an object of Node's for each. They inherit their TCP options from the listening socket.
 *
 * The listening sockets are in an epoll of their own, which the wire watches. If io_uring watched them itself, it would keep their ports
 * for a moment after the process was killed, and a restart could fail.
 */
import { getSystemErrorName } from 'node:util';
import { type AcceptCalls, type Ffi, openAcceptCalls, openEpollCalls, openSocketCalls, type SocketCalls } from '../../base/ffi.ts';
import type { PlannedSocket } from '../listen-plan.ts';
import { printable } from '../peer-address.ts';
import { type AcceptedSocket, SocketAddress } from './accepted-socket.ts';
import { add, closeOnExecute, dataWord, eventWords, readable, remove } from './epoll.ts';
import { mapAnonymous } from './mapped-memory.ts';
import { tryAgain } from './socket-driver.ts';

export interface WireAcceptor {
  readonly take: (socket: AcceptedSocket) => void;
  /** Called when a connection could not be accepted; `errno` is negative. Accepting goes on. */
  readonly failed: (errno: number) => void;
}

/** When the kernel asks whether a silent client is still there, and how often. With `idleSeconds` of 0 it does not. */
export interface KeepAlive {
  readonly idleSeconds: number;
  readonly intervalSeconds: number;
  readonly probeCount: number;
}

const doNotBlock = 0o4000;
const duplicateCloseOnExecute = 1030;
/** ENFILE and EMFILE. */
const noDescriptors = new Set([-23, -24]);
/** Socket options, each with its level. */
const Option = { keepAlive: [1, 9], noDelay: [6, 1], keepIdle: [6, 4], keepInterval: [6, 5], keepCount: [6, 6] } as const;
const keepAliveSecondsMax = 32_767;
const pauseMs = 100;

export class WireListeners {
  /** Is readable while a connection waits. */
  readonly descriptor: number;
  /** Returns the most connections that are accepted in a turn. The others wait in the kernel. */
  perTurn = (): number => 1;
  readonly #calls: AcceptCalls;
  readonly #epoll: ReturnType<typeof openEpollCalls>;
  readonly #close: SocketCalls['close'];
  readonly #listening = new Map<number, { readonly planned: PlannedSocket; readonly acceptor: WireAcceptor }>();
  readonly #address: SocketAddress;
  readonly #event: Int32Array;
  readonly #eventAddress: bigint;
  /** A descriptor that is given up when the process has none left, so that a waiting connection can be accepted and closed. */
  #spare: number;
  /** The options that connections are given one by one, while some may be waiting that came before their listening socket had them. */
  #uninherited: KeepAlive | undefined;

  constructor(ffi: Ffi) {
    this.#calls = openAcceptCalls(ffi);
    this.#epoll = openEpollCalls(ffi);
    this.#close = openSocketCalls(ffi).close;
    this.#address = new SocketAddress(this.#calls, (bytes) => ffi.getRawPointer(bytes));
    const event = mapAnonymous(ffi, eventWords * 4);
    this.#event = new Int32Array(event.buffer);
    this.#eventAddress = event.address;
    this.descriptor = this.#epoll.epoll_create1(closeOnExecute, 0, 0, 0);
    if (this.descriptor < 0) throw new Error('the system gives no epoll');
    this.#spare = this.#copy(this.descriptor);
  }

  /** Accepts on a copy of a listening socket, whose original the caller closes. Returns what closes the copy. Throws the system's error. */
  add(original: number, planned: PlannedSocket, acceptor: WireAcceptor): () => void {
    const socket = this.#copy(original);
    if (socket < 0 || !this.#watch(socket)) {
      const errno = this.#calls.errno();
      if (socket >= 0) this.#close(socket);
      throw Object.assign(new Error('the socket cannot be watched'), { errno, code: getSystemErrorName(errno) });
    }
    this.#listening.set(socket, { planned, acceptor });
    return () => {
      this.#listening.delete(socket);
      this.#epoll.epoll_ctl(this.descriptor, remove, socket, this.#eventAddress);
      this.#close(socket);
    };
  }

  /** Sets the TCP options of later connections. */
  tune(keepAlive: KeepAlive): void {
    this.#uninherited = keepAlive;
    for (const [socket, { planned }] of this.#listening) if (planned.kind !== 'unix') this.#tune(socket, keepAlive);
  }

  /** Accepts the connections of one turn. The kernel names the ready sockets in rotation, so none is starved. */
  acceptWaiting(): void {
    for (let left = this.perTurn(); left > 0; left--) {
      if (this.#epoll.epoll_wait(this.descriptor, this.#eventAddress, 1, 0) !== 1) {
        this.#uninherited = undefined;
        return;
      }
      this.#accept(this.#event[dataWord]!);
    }
  }

  #accept(listener: number): void {
    const address = this.#address;
    const { planned, acceptor } = this.#listening.get(listener)!;
    if (this.#spare < 0) this.#spare = this.#copy(this.descriptor);
    address.reset();
    const descriptor = this.#calls.accept4(listener, address.pointer, address.lengthPointer, doNotBlock | closeOnExecute);
    if (descriptor < 0) return this.#onFailure(listener, this.#calls.errno(), acceptor);
    if (planned.kind === 'unix') {
      const name = `${planned.path}:0`;
      return acceptor.take({ descriptor, kind: 'unix', peerAddress: name, localAddress: name, isIpv6: false });
    }
    if (this.#uninherited !== undefined) this.#tune(descriptor, this.#uninherited);
    const peerAddress = printable(address.host, address.port);
    address.reset();
    this.#calls.getsockname(descriptor, address.pointer, address.lengthPointer);
    const localAddress = printable(address.host, address.port);
    return acceptor.take({ descriptor, kind: planned.kind, peerAddress, localAddress, isIpv6: peerAddress.startsWith('[') });
  }

  #onFailure(listener: number, errno: number, acceptor: WireAcceptor): void {
    if (noDescriptors.has(errno) && this.#spare >= 0) {
      this.#close(this.#spare);
      const descriptor = this.#calls.accept4(listener, 0n, 0n, closeOnExecute);
      if (descriptor >= 0) this.#close(descriptor);
      this.#spare = this.#copy(this.descriptor);
    } else if (noDescriptors.has(errno)) {
      this.#pause(listener);
    }
    if (errno < 0 && errno !== tryAgain) acceptor.failed(errno);
  }

  #watch(listener: number): boolean {
    this.#event[0] = readable;
    this.#event[dataWord] = listener;
    return this.#epoll.epoll_ctl(this.descriptor, add, listener, this.#eventAddress) >= 0;
  }

  /** Another thread has taken the spare descriptor. The waiting connection would keep this one spinning. */
  #pause(listener: number): void {
    this.#epoll.epoll_ctl(this.descriptor, remove, listener, this.#eventAddress);
    setTimeout(() => { if (this.#listening.has(listener)) this.#watch(listener); }, pauseMs).unref();
  }

  #tune(socket: number, { idleSeconds, intervalSeconds, probeCount }: KeepAlive): void {
    const set = ([level, name]: readonly [number, number], value: number): number =>
      this.#calls.setsockopt(socket, level, name, Int32Array.of(value), 4);
    set(Option.noDelay, 1);
    set(Option.keepAlive, idleSeconds > 0 ? 1 : 0);
    if (idleSeconds === 0) return;
    set(Option.keepIdle, Math.min(idleSeconds, keepAliveSecondsMax));
    set(Option.keepInterval, Math.min(intervalSeconds, keepAliveSecondsMax));
    set(Option.keepCount, probeCount);
  }

  #copy(descriptor: number): number {
    return this.#calls.fcntl(descriptor, duplicateCloseOnExecute, 0, 0);
  }
}
