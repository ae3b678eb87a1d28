/** The main thread's listening sockets. It accepts without Node's event loop and objects, and connections inherit their TCP options. */
import { getSystemErrorName } from 'node:util';
import { type AcceptCalls, type Ffi, openAcceptCalls, openEpollCalls, openSocketCalls, type SocketCalls } from '../../base/ffi.ts';
import type { PlannedSocket } from '../listen-plan.ts';
import { AcceptQueue } from './accept-queue.ts';
import type { AcceptedSocket } from './accepted-socket.ts';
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

/** Has `onReady` called in each turn in which a descriptor is readable, or nothing any more. */
type Watch = (descriptor: number, onReady: (() => void) | undefined) => void;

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
  readonly queue: AcceptQueue;
  /** Returns the most connections that are accepted in a turn. The others wait in the kernel. */
  perTurn = (): number => 1;
  readonly #calls: AcceptCalls;
  readonly #epoll: ReturnType<typeof openEpollCalls>;
  readonly #close: SocketCalls['close'];
  readonly #listening = new Map<number, { readonly planned: PlannedSocket; readonly acceptor: WireAcceptor }>();
  readonly #watchQueue: Watch;
  readonly #event: Int32Array;
  readonly #eventAddress: bigint;
  /** A descriptor that is given up when the process has none left, so that a waiting connection can be accepted and closed. */
  #spare: number;
  /** The options that connections are given one by one, while some may be waiting that came before their listening socket had them. */
  #uninherited: KeepAlive | undefined;
  /** Defined while other threads accept. */
  #endDelegation: (() => void) | undefined;

  constructor(ffi: Ffi, watch: Watch) {
    this.#calls = openAcceptCalls(ffi);
    this.#epoll = openEpollCalls(ffi);
    this.#close = openSocketCalls(ffi).close;
    this.#watchQueue = watch;
    const event = mapAnonymous(ffi, eventWords * 4);
    this.#event = new Int32Array(event.buffer);
    this.#eventAddress = event.address;
    this.descriptor = this.#epoll.epoll_create1(closeOnExecute, 0, 0, 0);
    if (this.descriptor < 0) throw new Error('the system gives no epoll');
    this.#spare = this.#copy(this.descriptor);
    this.queue = new AcceptQueue(ffi, { descriptor: this.descriptor, inTransit: new Int32Array(new SharedArrayBuffer(4)) });
    this.resume();
  }

  /** Accepts on a copy of a listening socket, whose original the caller closes. Returns what closes the copy. Throws the system's error. */
  add(original: number, planned: PlannedSocket, acceptor: WireAcceptor): () => void {
    this.#endDelegation?.();
    const socket = this.#copy(original);
    if (socket < 0 || !this.#watch(socket)) {
      const errno = this.#calls.errno();
      if (socket >= 0) this.#close(socket);
      throw Object.assign(new Error('the socket cannot be watched'), { errno, code: getSystemErrorName(errno) });
    }
    this.#listening.set(socket, { planned, acceptor });
    return () => {
      this.#endDelegation?.();
      this.#listening.delete(socket);
      this.#epoll.epoll_ctl(this.descriptor, remove, socket, this.#eventAddress);
      this.#close(socket);
    };
  }

  /** Sets the TCP options of later connections. */
  tune(keepAlive: KeepAlive): void {
    this.#endDelegation?.();
    this.#uninherited = keepAlive;
    for (const [socket, { planned }] of this.#listening) if (planned.kind !== 'unix') this.#tune(socket, keepAlive);
  }

  /**
   * Leaves accepting to other threads until `resume`, and returns the sockets; undefined if that cannot be now. `end` is called before any
   * of them changes, and has to stop those threads.
   */
  delegate(end: () => void): Map<number, PlannedSocket> | undefined {
    if (this.queue.readyListener() < 0) this.#uninherited = undefined;
    if (this.#uninherited !== undefined || this.#listening.size === 0) return undefined;
    this.#endDelegation = end;
    this.#watchQueue(this.descriptor, undefined);
    return new Map(Array.from(this.#listening, ([socket, { planned }]) => [socket, planned]));
  }

  resume(): void {
    this.#endDelegation = undefined;
    this.#watchQueue(this.descriptor, this.acceptWaiting);
  }

  /** Accepts the connections of one turn. */
  readonly acceptWaiting = (): void => {
    for (let left = this.perTurn(); left > 0; left--) {
      const listener = this.queue.readyListener();
      if (listener < 0) {
        this.#uninherited = undefined;
        return;
      }
      this.queue.countInTransit(1);
      this.#accept(listener);
      this.queue.countInTransit(-1);
    }
  };

  /** Takes a connection that any thread has accepted on `listener`. */
  admit(listener: number, socket: AcceptedSocket): void {
    if (this.#uninherited !== undefined && socket.kind !== 'unix') this.#tune(socket.descriptor, this.#uninherited);
    this.#listening.get(listener)!.acceptor.take(socket);
  }

  #accept(listener: number): void {
    const { planned, acceptor } = this.#listening.get(listener)!;
    if (this.#spare < 0) this.#spare = this.#copy(this.descriptor);
    const socket = this.queue.accept(listener, planned);
    if (typeof socket === 'number') this.#onFailure(listener, socket, acceptor);
    else this.admit(listener, socket);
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
