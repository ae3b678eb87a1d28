/**
 * An io_uring of this thread: operations go in through one queue, and what has become of them comes out through another, both in
 * memory that the kernel shares. `enter` is the one system call.
 *
 * The thread that made the ring has to be the one that enters it (IORING_SETUP_SINGLE_ISSUER), and the kernel does its part only
 * then (IORING_SETUP_DEFER_TASKRUN): together they take a quarter off the processor time of a request. Completions are read without
 * atomic operations, but with fences, since in Linux 6.1 another thread may write that of a file.
 */
import { assert } from '../../base/assert.ts';
import { type Ffi, openSocketCalls, openUringEnter, type SocketCalls, uringRegister, uringSetup } from '../../base/ffi.ts';
import { readFence } from '../../channel/memory-order.ts';
import { type MappedMemory, mapAnonymous, mapMemory } from './mapped-memory.ts';
import { type Completion, fileBytesMax, type Piece, Purpose, type ReceiveBuffers, type SocketDriver } from './socket-driver.ts';

/** The operations, by their numbers in the kernel. */
const Operation = { pollAdd: 6, timeout: 11, cancel: 14, read: 22, write: 23, send: 26, receive: 27 } as const;

/** Flags of an operation, which stand in the second byte of its first word. */
const bufferSelect = 1 << 13;
const skipSuccess = 1 << 14;
/** Has the operation go on receiving. It stands in the upper half of that word. */
const receiveMultishot = 1 << 17;
const pollIn = 1;
/** How the kernel is to send. */
const doNotWait = 0x40;
const waitForAll = 0x100;
const noSignal = 0x4000;
/** An attempt takes what the socket has room for. With `skipSuccess` it completes only if that was not everything. */
const attemptFlags = doNotWait | waitForAll | noSignal;
/** A piece waits until the client has made room for all of it. */
const pieceFlags = waitForAll | noSignal;

/** Flags of a completion. */
const hasMoreFlag = 1 << 1;

const setupFlags = { completionQueueSize: 1 << 3, submitAll: 1 << 7, singleIssuer: 1 << 12, deferTaskRun: 1 << 13 };
/** Tells that completions wait outside the queue, which is full. */
const overflowFlag = 1 << 1;
const triesMax = 1000;
const enterGetEvents = 1;
const registerBufferRing = 22;
const sharedPopulate = 0x8001;
const operationsOffset = 0x10000000n;
const operationWords = 16;
const completionWords = 4;
const entryCount = 2048;
const completionCount = 8192;
const bufferCount = 128;
const bufferBytes = 16 * 1024;
/** The most buffers that are handed on as one. That stays below the lowest limit of a client's input. */
const joinedMax = 16;

export class Uring implements SocketDriver {
  enterCount = 0;
  readonly name = 'io_uring';
  readonly buffers: ReceiveBuffers;
  readonly #ffi: Ffi;
  readonly #calls: SocketCalls;
  readonly #descriptor: number;
  readonly #enter: ReturnType<typeof openUringEnter>;
  readonly #words: Int32Array;
  readonly #operations: Int32Array;
  readonly #submissionTail: number;
  readonly #submissionMask: number;
  readonly #submissionFlags: number;
  readonly #completionHead: number;
  readonly #completionTail: number;
  readonly #completionMask: number;
  readonly #completions: number;
  #tail = 0;
  #pending = 0;
  readonly #completion: Completion = { purpose: 0, position: 0, result: 0, hasMore: false, buffer: 0 };
  readonly #later: Completion = { purpose: 0, position: 0, result: 0, hasMore: false, buffer: 0 };
  /** The time after which the thread wakes, as the kernel reads it. */
  readonly #time: Int32Array;
  readonly #timeLow: number;
  readonly #timeHigh: number;
  /** Where all files are read to. */
  #unread: MappedMemory | undefined;

  /** Throws if the system does not offer io_uring, or not in the form that is needed. */
  constructor(ffi: Ffi) {
    this.#ffi = ffi;
    this.#calls = openSocketCalls(ffi);
    const parameters = new Uint32Array(30);
    parameters[1] = completionCount;
    parameters[2] = setupFlags.completionQueueSize | setupFlags.submitAll | setupFlags.singleIssuer | setupFlags.deferTaskRun;
    this.#descriptor = uringSetup(ffi, entryCount, parameters);
    if (this.#descriptor < 0) throw new Error('the system does not allow io_uring');
    const [submissionCount, completions] = [parameters[0]!, parameters[1]!];
    const submissionPlaces = parameters.subarray(10, 20);
    const completionPlaces = parameters.subarray(20, 30);
    const indices = submissionPlaces[6]! >> 2;
    this.#completions = completionPlaces[5]! >> 2;
    this.#words = new Int32Array(this.#map(Math.max((indices + submissionCount) * 4, (this.#completions + completions * completionWords) * 4), 0n));
    this.#operations = new Int32Array(this.#map(submissionCount * operationWords * 4, operationsOffset));
    this.#submissionTail = submissionPlaces[1]! >> 2;
    this.#submissionMask = submissionCount - 1;
    this.#submissionFlags = submissionPlaces[4]! >> 2;
    this.#completionHead = completionPlaces[0]! >> 2;
    this.#completionTail = completionPlaces[1]! >> 2;
    this.#completionMask = completions - 1;
    for (let i = 0; i < submissionCount; i++) this.#words[indices + i] = i;
    this.#enter = openUringEnter(ffi);
    const time = mapAnonymous(ffi, 16);
    this.#time = new Int32Array(time.buffer);
    this.#timeLow = Number(BigInt.asIntN(32, time.address));
    this.#timeHigh = Number(time.address >> 32n);
    this.buffers = this.#provideBuffers();
  }

  #map(byteCount: number, offset: bigint): ArrayBuffer {
    return mapMemory(this.#ffi, byteCount, sharedPopulate, this.#descriptor, offset).buffer;
  }

  /** Gives the kernel buffers, a power of two, from which operations with `bufferSelect` take. */
  #provideBuffers(): ReceiveBuffers {
    const count = bufferCount;
    const memory = mapAnonymous(this.#ffi, count * bufferBytes);
    const entries = mapAnonymous(this.#ffi, count * 16);
    const request = new BigUint64Array(5);
    request[0] = entries.address;
    request[1] = BigInt(count);
    if (uringRegister(this.#ffi, this.#descriptor, registerBufferRing, request, 1) < 0) {
      this.#calls.close(this.#descriptor);
      throw new Error('the system takes no ring of buffers');
    }
    const words = new Int32Array(entries.buffer);
    const halves = new Uint16Array(entries.buffer);
    const addresses = Array.from({ length: count }, (_, i) => memory.address + BigInt(i * bufferBytes));
    const low = Int32Array.from(addresses, (address) => Number(BigInt.asIntN(32, address)));
    const high = Int32Array.from(addresses, (address) => Number(address >> 32n));
    let tail = 0;
    const giveBack = (buffer: number): void => {
      const at = (tail & (count - 1)) * 4;
      words[at] = low[buffer]!;
      words[at + 1] = high[buffer]!;
      words[at + 2] = bufferBytes;
      halves[at * 2 + 6] = buffer;
      tail++;
    };
    // The tail lies in the unused end of the first entry.
    const publish = (): void => { halves[7] = tail; };
    for (let i = 0; i < count; i++) giveBack(i);
    publish();
    return { bytes: new Uint8Array(memory.buffer), bufferBytes, giveBack, publish };
  }

  receive(position: number, socket: number): void {
    const at = this.#push(Operation.receive, socket, Purpose.receive, position);
    this.#operations[at]! |= bufferSelect | receiveMultishot;
  }

  stopReceiving(position: number): void {
    const at = this.#push(Operation.cancel, -1, Purpose.nothing, position);
    // The operation is found by what its completions would tell.
    this.#operations[at + 4] = position;
    this.#operations[at + 5] = Purpose.receive;
  }

  send(position: number, socket: number, piece: Piece): void {
    const at = this.#push(Operation.send, socket, piece.isPatient ? Purpose.piece : Purpose.attempt, position);
    const words = this.#operations;
    if (!piece.isPatient) words[at]! |= skipSuccess;
    words[at + 4] = piece.addressLow;
    words[at + 5] = piece.addressHigh;
    words[at + 6] = piece.length;
    words[at + 7] = piece.isPatient ? pieceFlags : attemptFlags;
  }

  readFile(position: number, file: number, offset: number, length: number): void {
    this.#unread ??= mapAnonymous(this.#ffi, fileBytesMax);
    const at = this.#push(Operation.read, file, Purpose.file, position);
    const words = this.#operations;
    words[at + 2] = offset;
    words[at + 4] = Number(BigInt.asIntN(32, this.#unread.address));
    words[at + 5] = Number(this.#unread.address >> 32n);
    words[at + 6] = length;
  }

  writeFile(position: number, file: number, offset: number, piece: Piece): void {
    const at = this.#push(Operation.write, file, Purpose.file, position);
    const words = this.#operations;
    words[at + 2] = offset;
    words[at + 4] = piece.addressLow;
    words[at + 5] = piece.addressHigh;
    words[at + 6] = piece.length;
  }

  watch(purpose: number, descriptor: number, isForGood: boolean): void {
    const at = this.#push(Operation.pollAdd, descriptor, purpose, 0);
    this.#operations[at + 6] = isForGood ? 1 : 0;
    this.#operations[at + 7] = pollIn;
  }

  wakeAfter(ms: number): void {
    this.#time[0] = Math.floor(ms / 1000);
    this.#time[2] = (ms % 1000) * 1_000_000;
    const at = this.#push(Operation.timeout, -1, Purpose.timer, 0);
    this.#operations[at + 4] = this.#timeLow;
    this.#operations[at + 5] = this.#timeHigh;
    this.#operations[at + 6] = 1;
  }

  /** Writes down an operation, which is submitted later. Returns where it stands, for the words that not every operation has. */
  #push(operation: number, descriptor: number, purpose: number, position: number): number {
    if (this.#pending === this.#submissionMask + 1) this.submit();
    const words = this.#operations;
    const at = (this.#tail & this.#submissionMask) * operationWords;
    words[at] = operation;
    words[at + 1] = descriptor;
    words[at + 2] = words[at + 3] = words[at + 4] = words[at + 5] = words[at + 6] = words[at + 7] = 0;
    // These come back with the completion.
    words[at + 8] = position;
    words[at + 9] = purpose;
    this.#tail = (this.#tail + 1) | 0;
    this.#pending++;
    return at;
  }

  submit(): void {
    if (this.#pending > 0) this.enter(false);
  }

  /**
   * Submits what was written down, and may wait until there is a completion. A signal may end the wait before. When it returns, the
   * kernel has tried every operation once.
   */
  enter(mayWait: boolean): void {
    this.enterCount = (this.enterCount + 1) | 0;
    // The kernel reads the operations only in this thread's call.
    this.#words[this.#submissionTail] = this.#tail;
    let submitted = this.#enter(this.#descriptor, this.#pending, mayWait ? 1 : 0, enterGetEvents);
    for (let tries = 0; submitted < this.#pending && this.#pending > 0; tries++) {
      assert(tries < triesMax, 'the kernel takes operations, if not all at once');
      if (submitted > 0) this.#pending -= submitted;
      submitted = this.#enter(this.#descriptor, this.#pending, 0, enterGetEvents);
    }
    this.#pending = 0;
  }

  /** Whether there are more completions than the queue holds. The others come once there is room. */
  get hasOverflown(): boolean {
    readFence();
    return (this.#words[this.#submissionFlags]! & overflowFlag) !== 0;
  }

  /** Returns the next completion, or undefined if there is none. */
  next(): Completion | undefined {
    const completion = this.#peek(0);
    if (completion !== undefined) {
      const count = completion.result === bufferBytes && completion.purpose === Purpose.receive ? this.#joinReceived(completion) : 1;
      readFence();
      this.#words[this.#completionHead] = (this.#words[this.#completionHead]! + count) | 0;
      return completion;
    }
    if (!this.hasOverflown) return undefined;
    this.enter(false);
    return this.next();
  }

  /**
   * Extends a full buffer by those behind it in memory that the same socket has filled, so that a large command is executed where it lies.
   * Returns the number of completions that make it up.
   */
  #joinReceived(first: Completion): number {
    let count = 1;
    for (; count < joinedMax && first.hasMore && first.result === count * bufferBytes; count++) {
      const next = this.#peek(count, this.#later);
      if (next?.purpose !== Purpose.receive || next.position !== first.position || next.result <= 0 || next.buffer !== first.buffer + count) break;
      first.result += next.result;
      first.hasMore = next.hasMore;
    }
    return count;
  }

  takeShort(take: (position: number, result: number) => void): void {
    const words = this.#words;
    for (let next = words[this.#completionHead]!; next !== words[this.#completionTail]; next = (next + 1) | 0) {
      readFence();
      const at = this.#completions + (next & this.#completionMask) * completionWords;
      if (words[at + 1] !== Purpose.attempt) continue;
      words[at + 1] = Purpose.nothing;
      take(words[at]!, words[at + 2]!);
    }
  }

  /** Returns a completion of those in the queue, the next one being 0, and leaves it there. */
  #peek(index: number, completion = this.#completion): Completion | undefined {
    const words = this.#words;
    const head = (words[this.#completionHead]! + index) | 0;
    if (head === words[this.#completionTail]) return undefined;
    readFence();
    const at = this.#completions + (head & this.#completionMask) * completionWords;
    const flags = words[at + 3]!;
    completion.position = words[at]!;
    completion.purpose = words[at + 1]!;
    completion.result = words[at + 2]!;
    completion.hasMore = (flags & hasMoreFlag) !== 0;
    completion.buffer = flags >>> 16;
    return completion;
  }

  close(): void {
    this.#calls.close(this.#descriptor);
  }
}
