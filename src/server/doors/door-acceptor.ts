/** A door's side of accept-delegation.ts: accepts connections while it has positions for them. It leaves all refusals to the main thread. */
import { linuxFfi } from '../../base/ffi.ts';
import type { MemoryRange } from '../../base/system-memory.ts';
import type { NewLabel } from '../../door/clients/label.ts';
import { takeClientId } from '../../door/clients/sessions.ts';
import type { Newcomer } from '../../door/threads/letters.ts';
import { type Admission, probationSign, refuseForOrigin } from '../../socket/admission.ts';
import type { PlannedSocket } from '../../socket/listen-plan.ts';
import { AcceptQueue, type AcceptQueueHandle } from '../../socket/wire/accept-queue.ts';
import { type AcceptedSocket, peerHostOf } from '../../socket/wire/accepted-socket.ts';
import { tryAgain } from '../../socket/wire/socket-driver.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import { ClientLog, unreadClientsMax } from './client-log.ts';

/** What a door accepts by. The main thread ends the delegation when any of it changes. */
export interface AcceptTerms {
  readonly listening: ReadonlyMap<number, PlannedSocket>;
  readonly memberHosts: ReadonlySet<string>;
  readonly perTurn: number;
  readonly nextId: BigInt64Array;
  readonly log: MemoryRange;
}

/** What a door gives back in the end. */
export interface Leftovers {
  readonly positions: number[];
  /** A connection that it has accepted and may not admit. */
  refused?: { readonly listener: number; readonly socket: AcceptedSocket };
}

export interface DoorAcceptorParts extends Pick<Admission, 'isProtected'> {
  readonly wire: Wire;
  readonly take: (newcomer: Newcomer) => void;
  readonly wakeMain: () => void;
}

export class DoorAcceptor {
  readonly queue: AcceptQueue;
  readonly #parts: DoorAcceptorParts;
  #terms: AcceptTerms | undefined;
  #log: ClientLog | undefined;
  #held: Leftovers = { positions: [] };

  constructor(queue: AcceptQueueHandle, parts: DoorAcceptorParts) {
    this.queue = new AcceptQueue(linuxFfi()!, queue);
    this.#parts = parts;
  }

  // Tasks of the main thread.

  beginAccepting(terms: AcceptTerms): void {
    this.#terms = terms;
    this.#log = new ClientLog(terms.log, 'producer');
  }

  endAccepting(): Leftovers {
    const leftovers = this.#held;
    this.#held = { positions: [] };
    this.#terms = this.#log = undefined;
    this.#watch();
    return leftovers;
  }

  // What the door's own thread calls.

  addPositions(positions: readonly number[]): void {
    this.#held.positions.push(...positions);
    this.#watch();
  }

  /** Returns false if the main thread has to be told by letter. */
  noteGone(kind: 'closed' | 'free', position: number): boolean {
    if (this.#log?.hasRoom() !== true) return false;
    this.#log.write(kind, position);
    return true;
  }

  /** The same for a client's first label. A later one could overtake those that were sent. */
  noteLabel(position: number, id: number, label: NewLabel): boolean {
    const text = JSON.stringify(label);
    if (this.#log?.hasRoom(text) !== true) return false;
    this.#log.write('named', position, id, text);
    return true;
  }

  readonly acceptWaiting = (): void => {
    for (let count = 0; this.#mayAccept() && count < this.#terms!.perTurn; count++) {
      const listener = this.queue.readyListener();
      if (listener < 0) return;
      this.#accept(listener, this.#terms!);
    }
    this.#watch();
  };

  #mayAccept(): boolean {
    return this.#terms !== undefined && this.#held.positions.length > 0;
  }

  #watch(): void {
    this.#parts.wire.watchListeners(this.queue.handle.descriptor, this.#mayAccept() ? this.acceptWaiting : undefined);
  }

  #accept(listener: number, { listening, memberHosts, nextId }: AcceptTerms): void {
    const socket = this.queue.accept(listener, listening.get(listener)!);
    if (typeof socket === 'number') return socket === tryAgain ? undefined : this.#stop();
    const host = peerHostOf(socket);
    if (refuseForOrigin(this.#parts, socket.kind, host) !== undefined) {
      this.#held.refused = { listener, socket };
      return this.#stop();
    }
    const { positions } = this.#held;
    const client = positions.shift()!;
    const id = takeClientId(nextId);
    this.#log!.write('accepted', client, id, socket.peerAddress);
    if (positions.length % (unreadClientsMax / 2) === 0) this.#parts.wakeMain();
    return this.#parts.take({ kind: 'socket', client, id, socket, via: socket.kind, refusal: memberHosts.has(host) ? probationSign : undefined });
  }

  #stop(): void {
    this.#terms = undefined;
    this.#log!.write('stopped');
    this.#parts.wakeMain();
  }
}
