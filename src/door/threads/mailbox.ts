/**
 * The port between the main thread and a front door. What is posted in one turn travels as one message and keeps its order: letters, which are
 * plain data, and bytes from or for clients.
 */
import type { MessagePort } from 'node:worker_threads';
import { copyBytes, copyOf } from '../../base/copy-bytes.ts';

/** Bytes leave before the end of the turn once there are so many. */
const envelopeBytes = 256 * 1024;

interface Envelope<Letter> {
  /** Letters, and for each stretch of `bytes` two numbers: its client and its length. */
  readonly items: (Letter | number)[];
  readonly bytes: Uint8Array | undefined;
}

export interface Reader<Letter> {
  /** Called before the items of an envelope are read. */
  begin?(): void;
  read(letter: Letter): void;
  /** The bytes are valid during the call. */
  readBytes(client: number, bytes: Uint8Array, start: number, end: number): void;
}

export class Mailbox<Out extends object, In extends object> {
  readonly #port: MessagePort;
  readonly #soon: (callback: () => void) => void;
  #items: (Out | number)[] = [];
  readonly #bytes = Buffer.allocUnsafeSlow(envelopeBytes);
  #byteCount = 0;
  #isPlanned = false;

  /** `soon` calls a function at the end of the turn. */
  constructor(port: MessagePort, soon: (callback: () => void) => void, reader: Reader<In>) {
    this.#port = port;
    this.#soon = soon;
    port.on('message', (envelope: Envelope<In>) => open(envelope, reader));
    // Both sides would wait for ever for what did not arrive.
    port.on('messageerror', (error) => { throw error; });
  }

  post(letter: Out): void {
    this.#items.push(letter);
    this.#plan();
  }

  postBytes(client: number, bytes: Uint8Array, offset: number, length: number): void {
    for (let done = 0; done < length;) {
      if (this.#byteCount === envelopeBytes) this.flush();
      const piece = Math.min(length - done, envelopeBytes - this.#byteCount);
      const items = this.#items;
      copyBytes(this.#bytes, this.#byteCount, bytes, offset + done, piece);
      if (typeof items.at(-1) === 'number' && items.at(-2) === client) (items[items.length - 1] as number) += piece;
      else items.push(client, piece);
      this.#byteCount += piece;
      done += piece;
    }
    this.#plan();
  }

  /** Posts a letter at once, and moves an object that it names to the other thread. Throws if that cannot be moved. */
  postWith(letter: Out, moved: object): void {
    this.flush();
    this.#port.postMessage({ items: [letter], bytes: undefined } satisfies Envelope<Out>, [moved as MessagePort]);
  }

  flush(): void {
    if (this.#items.length === 0) return;
    const items = this.#items;
    const bytes = this.#byteCount === 0 ? undefined : copyOf(this.#bytes, 0, this.#byteCount);
    this.#items = [];
    this.#byteCount = 0;
    this.#port.postMessage({ items, bytes } satisfies Envelope<Out>, bytes === undefined ? [] : [bytes.buffer as ArrayBuffer]);
  }

  close(): void {
    this.flush();
    this.#port.close();
  }

  #plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#soon(this.#onPlanned);
  }

  readonly #onPlanned = (): void => {
    this.#isPlanned = false;
    this.flush();
  };
}

function open<Letter extends object>({ items, bytes }: Envelope<Letter>, reader: Reader<Letter>): void {
  reader.begin?.();
  for (let i = 0, at = 0; i < items.length; i++) {
    const item = items[i]!;
    if (typeof item === 'number') reader.readBytes(item, bytes!, at, at += items[++i] as number);
    else reader.read(item);
  }
}
