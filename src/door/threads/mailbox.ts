/**
 * The way between the main thread and a front door. Letters, which are plain data, travel through a port, all of one turn in one envelope. Bytes from
 * or for clients go through a ring, or among the letters if those are waiting or the ring is full. All keeps its order.
 *
 *   record word  1  the client   2  the number of bytes   3  the number of envelopes before them   4…  the bytes
 */
import type { MessagePort } from 'node:worker_threads';
import { mailboxRingBytes } from '../../base/capacities.ts';
import { copyBytes, copyOf } from '../../base/copy-bytes.ts';
import type { MemoryRange } from '../../base/system-memory.ts';
import { Ring } from '../../channel/ring.ts';
import { wakingLate } from '../../socket/late-wakes.ts';

const headBytes = 16;

type Envelope<Letter> = (Letter | [client: number, bytes: Uint8Array])[];

/** One thread's end, as it is handed over. */
export interface MailboxEnd {
  readonly port: MessagePort;
  readonly outgoing: MemoryRange;
  readonly incoming: MemoryRange;
}

export interface MailboxParts<Letter> {
  /** Calls a function at the end of the turn. */
  readonly soon: (callback: () => void) => void;
  /** Has the other thread call `takeBytes`. */
  readonly wake: () => void;
  /** Called before the letters of an envelope are read. */
  readonly begin?: () => void;
  readonly read: (letter: Letter) => void;
  /** The bytes are valid during the call. */
  readonly readBytes: (client: number, bytes: Uint8Array, start: number, end: number) => void;
}

export function mailboxEnds({ port1, port2 }: Readonly<Record<'port1' | 'port2', MessagePort>>): [MailboxEnd, MailboxEnd] {
  const [one, other] = [Ring.create(mailboxRingBytes).memory, Ring.create(mailboxRingBytes).memory];
  return [{ port: port1, outgoing: one, incoming: other }, { port: port2, outgoing: other, incoming: one }];
}

export class Mailbox<Out extends object, In extends object> {
  readonly #port: MessagePort;
  readonly #outgoing: Ring;
  readonly #incoming: Ring;
  readonly #parts: MailboxParts<In>;
  readonly #envelope: Envelope<Out> = [];
  #postedCount = 0;
  #openedCount = 0;
  #hasBytes = false;
  #isPlanned = false;

  constructor({ port, outgoing, incoming }: MailboxEnd, parts: MailboxParts<In>) {
    this.#port = port;
    this.#outgoing = new Ring(outgoing, 'producer');
    this.#incoming = new Ring(incoming, 'consumer');
    this.#parts = parts;
    port.on('message', wakingLate((envelope: Envelope<In>) => this.#open(envelope)));
    // Both sides would wait for ever for what did not arrive.
    port.on('messageerror', (error) => { throw error; });
  }

  post(letter: Out): void {
    this.#envelope.push(letter);
    this.#plan();
  }

  postBytes(client: number, bytes: Uint8Array, offset: number, length: number): void {
    const ring = this.#outgoing;
    ring.startOver();
    for (let from = offset, piece = 0; from < offset + length; from += piece) {
      piece = Math.min(offset + length - from, mailboxRingBytes / 4);
      const at = this.#envelope.length === 0 ? ring.reserve(headBytes + piece) : -1;
      if (at < 0) {
        this.#envelope.push([client, copyOf(bytes, from, from + piece)]);
        if (piece === mailboxRingBytes / 4) this.flush();
        continue;
      }
      ring.i32[at + 1] = client;
      ring.i32[at + 2] = piece;
      ring.i32[at + 3] = this.#postedCount;
      copyBytes(ring.u8, at * 4 + headBytes, bytes, from, piece);
      ring.commit(at, headBytes + piece);
      ring.publish();
      this.#hasBytes = true;
    }
    this.#plan();
  }

  /** Posts a letter at once, and moves objects that it names to the other thread. Throws if they cannot be moved. */
  postWith(letter: Out, ...moved: object[]): void {
    this.flush();
    this.#send([letter], moved as MessagePort[]);
  }

  flush(): void {
    if (this.#envelope.length > 0) this.#send(this.#envelope.splice(0), []);
    else if (this.#hasBytes) this.#parts.wake();
    this.#hasBytes = false;
  }

  /** Reads the bytes that have come, up to the next envelope. */
  takeBytes(): void {
    const ring = this.#incoming;
    if (!ring.hasMore) return;
    for (let at = ring.next(); at >= 0 && ring.i32[at + 3] === this.#openedCount; at = ring.next()) {
      ring.advance(at);
      this.#parts.readBytes(ring.i32[at + 1]!, ring.u8, at * 4 + headBytes, at * 4 + headBytes + ring.i32[at + 2]!);
    }
    ring.release();
  }

  close(): void {
    this.flush();
    this.#port.close();
  }

  #send(envelope: Envelope<Out>, moved: MessagePort[]): void {
    this.#port.postMessage(envelope, moved);
    this.#postedCount = (this.#postedCount + 1) | 0;
  }

  #open(envelope: Envelope<In>): void {
    const { begin, read, readBytes } = this.#parts;
    begin?.();
    this.takeBytes();
    for (const item of envelope) {
      if (Array.isArray(item)) readBytes(item[0], item[1], 0, item[1].length);
      else read(item);
    }
    this.#openedCount = (this.#openedCount + 1) | 0;
    this.takeBytes();
  }

  #plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#parts.soon(this.#onPlanned);
  }

  readonly #onPlanned = (): void => {
    this.#isPlanned = false;
    this.flush();
  };
}
