/**
 * The way between the main thread and a front door. Letters, which are plain data, travel through a port, all of one
 * turn in one envelope. Bytes from or for clients, and the short letters that each call takes, go through a ring, which
 * is much cheaper. They travel among the letters if those are waiting or the ring is full. All keeps its order.
 *
 *   record word  1  the client, or -1 for a letter   2  the number of bytes   3  the number of envelopes before them
 *                4… the bytes, or the letter as JSON
 */
import type { MessagePort } from 'node:worker_threads';
import { mailboxRingBytes } from '../../base/capacities.ts';
import { copyBytes, copyOf } from '../../base/copy-bytes.ts';
import type { MemoryRange } from '../../base/system-memory.ts';
import { Ring } from '../../channel/ring.ts';
import { wakingLate } from '../../socket/late-wakes.ts';

const headBytes = 16;
const noClient = -1;
/** The most bytes that a character takes in UTF-8. */
const characterBytesMax = 3;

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
  /** Called before the letters of an envelope, or those in the ring, are read. */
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
  readonly #outgoingBytes: Buffer;
  readonly #incomingBytes: Buffer;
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
    this.#outgoingBytes = bufferOver(this.#outgoing.u8);
    this.#incomingBytes = bufferOver(this.#incoming.u8);
    this.#parts = parts;
    port.on('message', wakingLate((envelope: Envelope<In>) => this.#open(envelope)));
    // Both sides would wait for ever for what did not arrive.
    port.on('messageerror', (error) => { throw error; });
  }

  post(letter: Out): void {
    this.#envelope.push(letter);
    this.#plan();
  }

  /** Posts a short letter that JSON can hold. */
  postShort(letter: Out): void {
    const ring = this.#outgoing;
    const text = JSON.stringify(letter);
    const bytesMax = headBytes + text.length * characterBytesMax;
    ring.startOver();
    const at = this.#envelope.length === 0 && bytesMax <= mailboxRingBytes / 4 ? ring.reserve(bytesMax) : -1;
    if (at < 0) return this.post(letter);
    this.#publish(at, noClient, this.#outgoingBytes.write(text, at * 4 + headBytes, bytesMax - headBytes));
    return this.#plan();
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
      copyBytes(ring.u8, at * 4 + headBytes, bytes, from, piece);
      this.#publish(at, client, piece);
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

  /** Reads what has come through the ring, up to the next envelope. */
  takeBytes(): void {
    const ring = this.#incoming;
    if (!ring.hasMore) return;
    let hasBegun = false;
    for (let at = ring.next(); at >= 0 && ring.i32[at + 3] === this.#openedCount; at = ring.next()) {
      ring.advance(at);
      const client = ring.i32[at + 1]!;
      const start = at * 4 + headBytes;
      const end = start + ring.i32[at + 2]!;
      if (client !== noClient) {
        this.#parts.readBytes(client, ring.u8, start, end);
        continue;
      }
      const letter = JSON.parse(this.#incomingBytes.toString('utf8', start, end)) as In;
      if (!hasBegun) this.#parts.begin?.();
      hasBegun = true;
      this.#parts.read(letter);
    }
    ring.release();
  }

  close(): void {
    this.flush();
    this.#port.close();
  }

  #publish(at: number, client: number, length: number): void {
    const ring = this.#outgoing;
    ring.i32[at + 1] = client;
    ring.i32[at + 2] = length;
    ring.i32[at + 3] = this.#postedCount;
    ring.commit(at, headBytes + length);
    ring.publish();
    this.#hasBytes = true;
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

function bufferOver({ buffer, byteOffset, byteLength }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}
