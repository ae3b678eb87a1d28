/**
 * Carries bytes by epoll, for systems that forbid io_uring, with three system calls a turn however many clients there are: one sends all
 * replies, one waits and tells which sockets are readable, and one reads those (socket-batch.ts). Sockets must not block, as Node's do
 * not, and Node has the process ignore SIGPIPE.
 */
import { performance } from 'node:perf_hooks';
import { type Ffi, openEpollCalls, openSocketCalls } from '../../base/ffi.ts';
import { mapAnonymous } from './mapped-memory.ts';
import { BatchOperation, batchSize, SocketBatch } from './socket-batch.ts';
import { cancelled, type Completion, type Piece, Purpose, type ReceiveBuffers, type SocketDriver, tryAgain } from './socket-driver.ts';

/** Of each event may follow a read and a write. */
const eventCount = batchSize / 2;
const bufferBytes = 16 * 1024;
/** An event is packed on x86-64 alone. Its words are: what happened, then two of our own, the descriptor and the purpose. */
export const eventWords = process.arch === 'x64' ? 3 : 4;
export const dataWord = eventWords - 2;

export const readable = 1;
const writable = 4;
const broken = 0x18;
const edgeTriggered = 1 << 31;
export const [add, remove, modify] = [1, 2, 3];
export const closeOnExecute = 0o2000000;
const waitMsMax = 60_000;

/** A piece that waits until a client makes room. */
type WaitingPiece = Omit<Piece, 'isPatient'>;

/** A completion that is to be told, and the socket that it is about. */
interface News extends Completion {
  socket: number;
}

export class Epoll implements SocketDriver {
  enterCount = 0;
  readonly name = 'epoll';
  readonly hasOverflown = false;
  readonly buffers: ReceiveBuffers;
  readonly #calls: ReturnType<typeof openEpollCalls>;
  readonly #closeDescriptor: (descriptor: number) => number;
  readonly #descriptor: number;
  readonly #batch: SocketBatch;
  /** The addresses of the buffers, one for each event, in two halves. */
  readonly #buffersLow: Int32Array;
  readonly #buffersHigh: Int32Array;
  readonly #events: Int32Array;
  readonly #eventsAddress: bigint;
  /** One event, as it is given to the kernel. */
  readonly #event: Int32Array;
  readonly #eventAddress: bigint;
  /** What the kernel tells of each descriptor, and the position to which it belongs. */
  readonly #awaited: number[] = [];
  readonly #positions: number[] = [];
  /** The pieces that wait, by their sockets. */
  readonly #waiting = new Map<number, WaitingPiece>();
  /** What is to be told, from #told up to #newsCount. These objects are used again and again. */
  readonly #news: News[] = Array.from({ length: batchSize }, () => ({ purpose: 0, position: 0, result: 0, hasMore: true, buffer: 0, socket: 0 }));
  #told = 0;
  #newsCount = 0;
  /** The position and length of each attempt in the batch. */
  readonly #attempts = new Int32Array(batchSize * 2);
  /** The positions of attempts that were short, each followed by what was sent. */
  #short: number[] = [];
  /** The positions that have stopped receiving. */
  readonly #stopped: number[] = [];
  #wakeAtMs = Infinity;
  #hasRung = false;

  constructor(ffi: Ffi) {
    this.#calls = openEpollCalls(ffi);
    this.#closeDescriptor = openSocketCalls(ffi).close;
    this.#batch = new SocketBatch(ffi);
    const buffers = mapAnonymous(ffi, eventCount * bufferBytes);
    this.buffers = { bytes: new Uint8Array(buffers.buffer), bufferBytes, giveBack: doNothing, publish: doNothing };
    const addresses = Array.from({ length: eventCount }, (_, i) => buffers.address + BigInt(i * bufferBytes));
    this.#buffersLow = Int32Array.from(addresses, (address) => Number(BigInt.asIntN(32, address)));
    this.#buffersHigh = Int32Array.from(addresses, (address) => Number(address >> 32n));
    const events = mapAnonymous(ffi, (eventCount + 1) * eventWords * 4);
    this.#eventsAddress = events.address;
    this.#events = new Int32Array(events.buffer, 0, eventCount * eventWords);
    this.#eventAddress = events.address + BigInt(eventCount * eventWords * 4);
    this.#event = new Int32Array(events.buffer, eventCount * eventWords * 4);
    this.#descriptor = this.#calls.epoll_create1(closeOnExecute, 0, 0, 0);
    if (this.#descriptor >= 0) return;
    this.#batch.close();
    throw new Error('the system gives no epoll');
  }

  receive(position: number, socket: number): void {
    this.#positions[socket] = position;
    this.#await(socket, (this.#awaited[socket] ?? 0) | readable);
  }

  stopReceiving(position: number, socket: number): void {
    // If the client has sent its last, that is told in the place of this.
    if ((this.#awaited[socket]! & readable) === 0) return;
    this.#await(socket, this.#awaited[socket]! & ~readable);
    this.#stopped.push(position);
  }

  send(position: number, socket: number, piece: Piece): void {
    const { addressLow, addressHigh, length } = piece;
    if (piece.isPatient) {
      this.#waiting.set(socket, { addressLow, addressHigh, length });
      this.#positions[socket] = position;
      this.#await(socket, (this.#awaited[socket] ?? 0) | writable);
      return;
    }
    if (this.#batch.isFull) this.submit();
    const place = this.#batch.add(BatchOperation.write, socket, addressLow, addressHigh, length);
    this.#attempts[place * 2] = position;
    this.#attempts[place * 2 + 1] = length;
  }

  forget(socket: number): void {
    this.#await(socket, 0);
  }

  watch(purpose: number, descriptor: number, isForGood: boolean): void {
    // The event loop's descriptor stays readable until the loop has had its turn, which it gets at once. So it is watched for good, too.
    this.#await(descriptor, isForGood ? readable | edgeTriggered : readable, purpose);
  }

  /** Has the kernel tell of other events of a descriptor than before. */
  #await(descriptor: number, events: number, purpose: number = Purpose.nothing): void {
    const before = this.#awaited[descriptor] ?? 0;
    if (events === before) return;
    this.#awaited[descriptor] = events;
    this.#event[0] = events;
    this.#event[dataWord] = descriptor;
    this.#event[dataWord + 1] = purpose;
    this.#calls.epoll_ctl(this.#descriptor, before === 0 ? add : events === 0 ? remove : modify, descriptor, this.#eventAddress);
  }

  wakeAfter(ms: number): void {
    this.#wakeAtMs = Math.min(this.#wakeAtMs, performance.now() + ms);
  }

  submit(): void {
    const { results } = this.#batch;
    for (let i = 0, count = this.#batch.run(); i < count; i++) {
      if (results[i]! < this.#attempts[i * 2 + 1]!) this.#short.push(this.#attempts[i * 2]!, results[i]!);
    }
  }

  enter(mayWait: boolean): void {
    this.enterCount = (this.enterCount + 1) | 0;
    this.submit();
    if (this.#told < this.#newsCount) return;
    const waits = mayWait && this.#stopped.length === 0 && this.#short.length === 0;
    const waitMs = waits ? Math.min(Math.max(0, Math.ceil(this.#wakeAtMs - performance.now())), waitMsMax) : 0;
    const count = this.#calls.epoll_wait(this.#descriptor, this.#eventsAddress, eventCount, waitMs);
    this.#hasRung = waits && count === 0;
    this.#told = this.#newsCount = 0;
    for (let i = 0; i < count; i++) this.#follow(i);
    this.#batch.run();
    for (let i = 0, place = 0; i < this.#newsCount; i++) {
      const news = this.#news[i]!;
      if (news.purpose === Purpose.receive || news.purpose === Purpose.piece) this.#judge(news, this.#batch.results[place++]!);
    }
  }

  /** Has done what an event allows. */
  #follow(index: number): void {
    const at = index * eventWords;
    const events = this.#events[at]!;
    const socket = this.#events[at + dataWord]!;
    const purpose = this.#events[at + dataWord + 1]!;
    if (purpose !== Purpose.nothing) {
      this.#note(purpose, socket);
      return;
    }
    const awaited = this.#awaited[socket]!;
    if ((awaited & writable) !== 0 && (events & (writable | broken)) !== 0) this.#sendOn(socket);
    if ((awaited & readable) === 0 || (events & (readable | broken)) === 0) return;
    this.#batch.add(BatchOperation.read, socket, this.#buffersLow[index]!, this.#buffersHigh[index]!, bufferBytes);
    this.#note(Purpose.receive, socket).buffer = index;
  }

  /** Sends the piece for which a client has made room. If none waits, the kernel need not tell of room any more. */
  #sendOn(socket: number): void {
    const piece = this.#waiting.get(socket);
    if (piece === undefined) {
      this.#await(socket, this.#awaited[socket]! & ~writable);
      return;
    }
    this.#batch.add(BatchOperation.write, socket, piece.addressLow, piece.addressHigh, piece.length);
    this.#note(Purpose.piece, socket);
  }

  #note(purpose: number, socket: number): News {
    const news = this.#news[this.#newsCount++]!;
    news.purpose = purpose;
    news.socket = socket;
    news.position = this.#positions[socket] ?? 0;
    news.result = 0;
    news.hasMore = true;
    return news;
  }

  /** Completes what is to be told of a read, or of a piece that was sent. */
  #judge(news: News, result: number): void {
    const { purpose, socket } = news;
    news.result = result;
    if (result === tryAgain) {
      news.purpose = Purpose.nothing;
    } else if (purpose === Purpose.piece) {
      this.#waiting.delete(socket);
    } else if (result <= 0) {
      news.hasMore = false;
      this.#await(socket, this.#awaited[socket]! & ~readable);
    }
  }

  takeShort(take: (position: number, result: number) => void): void {
    const short = this.#short;
    if (short.length === 0) return;
    this.#short = [];
    for (let i = 0; i < short.length; i += 2) take(short[i]!, short[i + 1]!);
  }

  next(): Completion | undefined {
    if (this.#told < this.#newsCount) return this.#news[this.#told++];
    // What was received before it stopped is told before that.
    if (this.#stopped.length > 0) return this.#tellAlone(Purpose.receive, this.#stopped.pop()!, cancelled);
    if (!this.#hasRung) return undefined;
    this.#hasRung = false;
    this.#wakeAtMs = Infinity;
    return this.#tellAlone(Purpose.timer, 0, 0);
  }

  #tellAlone(purpose: number, position: number, result: number): Completion {
    const news = this.#news[0]!;
    news.purpose = purpose;
    news.position = position;
    news.result = result;
    news.hasMore = false;
    return news;
  }

  close(): void {
    this.#closeDescriptor(this.#descriptor);
    this.#batch.close();
  }
}

function doNothing(): void {
  // The buffers are free again once all news have been told.
}
