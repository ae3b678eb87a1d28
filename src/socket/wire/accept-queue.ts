/**
 * The connections that wait in the kernel on all listening sockets, for any thread to accept.
 *
 * The listening sockets are in an epoll of their own, which wires watch. If io_uring watched them itself, it would keep their ports
 * for a moment after the process was killed, and a restart could fail.
 */
import { type AcceptCalls, type Ffi, openAcceptCalls, openEpollCalls } from '../../base/ffi.ts';
import type { PlannedSocket } from '../listen-plan.ts';
import { printable } from '../peer-address.ts';
import { type AcceptedSocket, SocketAddress } from './accepted-socket.ts';
import { closeOnExecute, dataWord, eventWords } from './epoll.ts';
import { mapAnonymous } from './mapped-memory.ts';

/** The queue as it is handed to another thread. */
export interface AcceptQueueHandle {
  /** The epoll, which is readable while a connection waits. */
  readonly descriptor: number;
  /** One shared word, which is above 0 while connections have left the queue and not reached their threads. */
  readonly inTransit: Int32Array;
}

const doNotBlock = 0o4000;

export class AcceptQueue {
  readonly handle: AcceptQueueHandle;
  readonly #calls: AcceptCalls;
  readonly #epoll: ReturnType<typeof openEpollCalls>;
  readonly #address: SocketAddress;
  readonly #event: Int32Array;
  readonly #eventAddress: bigint;

  constructor(ffi: Ffi, handle: AcceptQueueHandle) {
    this.handle = handle;
    this.#calls = openAcceptCalls(ffi);
    this.#epoll = openEpollCalls(ffi);
    this.#address = new SocketAddress(this.#calls, (bytes) => ffi.getRawPointer(bytes));
    const event = mapAnonymous(ffi, eventWords * 4);
    this.#event = new Int32Array(event.buffer);
    this.#eventAddress = event.address;
  }

  /** Whether some client has connected whose socket no thread serves yet. The kernel is asked first, since connections come from there. */
  hasPending(): boolean {
    return this.readyListener() >= 0 || Atomics.load(this.handle.inTransit, 0) > 0;
  }

  countInTransit(change: 1 | -1): void {
    Atomics.add(this.handle.inTransit, 0, change);
  }

  /** Returns a listening socket on which a connection waits, or -1. The kernel names them in rotation, so none is starved. */
  readyListener(): number {
    return this.#epoll.epoll_wait(this.handle.descriptor, this.#eventAddress, 1, 0) === 1 ? this.#event[dataWord]! : -1;
  }

  /** Returns the next connection, or a negative errno. */
  accept(listener: number, planned: PlannedSocket): AcceptedSocket | number {
    const address = this.#address;
    address.reset();
    const descriptor = this.#calls.accept4(listener, address.pointer, address.lengthPointer, doNotBlock | closeOnExecute);
    if (descriptor < 0) return this.#calls.errno();
    if (planned.kind === 'unix') {
      const name = `${planned.path}:0`;
      return { descriptor, kind: 'unix', peerAddress: name, localAddress: name, isIpv6: false };
    }
    const peerAddress = printable(address.host, address.port);
    address.reset();
    this.#calls.getsockname(descriptor, address.pointer, address.lengthPointer);
    const localAddress = printable(address.host, address.port);
    return { descriptor, kind: planned.kind, peerAddress, localAddress, isIpv6: peerAddress.startsWith('[') };
  }
}
