/**
 * Reads and writes many sockets with one system call, through the interface of Linux for asynchronous files (io_submit). Sockets that do
 * not block have been served when it returns: nothing is left under way.
 */
import { assert } from '../../base/assert.ts';
import { type Ffi, openBatchCalls } from '../../base/ffi.ts';
import { mapAnonymous } from './mapped-memory.ts';

export const BatchOperation = { read: 0, write: 1 } as const;

/** The most reads and writes of one batch. */
export const batchSize = 256;
/** A request has 16 words. The first is its number, which comes back with the result. */
const requestWords = 16;
/** The system answers in a ring of its own, which begins with 8 words. An answer has 8 words too. */
const headerWords = 8;
const answerWords = 8;
const [capacityWord, headWord, tailWord, magicWord, headerBytesWord] = [1, 2, 3, 4, 7];
const magic = 0xa10a10a1 | 0;
const triesMax = 1000;

export class SocketBatch {
  /** What has become of each request of the last batch: a number of bytes, or an error's number, negative. */
  readonly results = new Int32Array(batchSize);
  readonly #calls: ReturnType<typeof openBatchCalls>;
  readonly #context: bigint;
  readonly #requests: Int32Array;
  /** The address of the list of requests' addresses. */
  readonly #listAddress: bigint;
  readonly #ring: Int32Array;
  readonly #capacity: number;
  #count = 0;

  /** Throws if the system does not offer this, or not in the form that is needed. */
  constructor(ffi: Ffi) {
    this.#calls = openBatchCalls(ffi);
    const listOffset = batchSize * requestWords * 4;
    const memory = mapAnonymous(ffi, listOffset + batchSize * 8);
    this.#requests = new Int32Array(memory.buffer, 0, batchSize * requestWords);
    this.#listAddress = memory.address + BigInt(listOffset);
    const list = new BigUint64Array(memory.buffer, listOffset);
    for (let i = 0; i < batchSize; i++) {
      this.#requests[i * requestWords] = i;
      list[i] = memory.address + BigInt(i * requestWords * 4);
    }
    this.#context = this.#calls.setup(batchSize);
    const [capacity, header] = [capacityWord, headerBytesWord].map((word) => ffi.getInt32(this.#context, word * 4));
    if (ffi.getInt32(this.#context, magicWord * 4) !== magic || header !== headerWords * 4) throw new Error('the system answers batches in another form than expected');
    this.#capacity = capacity!;
    this.#ring = new Int32Array(ffi.toArrayBuffer(this.#context, (headerWords + capacity! * answerWords) * 4, false));
  }

  get isFull(): boolean {
    return this.#count === batchSize;
  }

  /** Adds a request. Returns the place of its result. The address comes in two halves. */
  add(operation: number, socket: number, addressLow: number, addressHigh: number, length: number): number {
    const words = this.#requests;
    const at = this.#count * requestWords;
    words[at + 4] = operation;
    words[at + 5] = socket;
    words[at + 6] = addressLow;
    words[at + 7] = addressHigh;
    words[at + 8] = length;
    return this.#count++;
  }

  /** Carries the batch out and empties it. Returns how many requests it had. */
  run(): number {
    const count = this.#count;
    this.#count = 0;
    for (let submitted = 0, tries = 0; submitted < count; tries++) {
      assert(tries < triesMax, 'the kernel takes requests for open sockets, if not all at once');
      const list = submitted === 0 ? this.#listAddress : this.#listAddress + BigInt(submitted * 8);
      submitted += Math.max(0, this.#calls.submit(this.#context, count - submitted, list));
      this.#takeAnswers();
    }
    return count;
  }

  close(): void {
    this.#calls.destroy(this.#context);
  }

  #takeAnswers(): void {
    const ring = this.#ring;
    const tail = Atomics.load(ring, tailWord);
    let head = ring[headWord]!;
    while (head !== tail) {
      const at = headerWords + head * answerWords;
      this.results[ring[at]!] = ring[at + 4]!;
      head = head + 1 === this.#capacity ? 0 : head + 1;
    }
    Atomics.store(ring, headWord, head);
  }
}
