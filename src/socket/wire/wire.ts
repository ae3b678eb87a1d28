/**
 * Serves sockets through io_uring or epoll (socket-driver.ts), without Node's sockets and streams.
 *
 *   enter the kernel -> what clients have sent -> their owners
 *   end of the turn  -> what was planned with `soon`, promises, replies to the kernel
 *
 * The thread sleeps there, and Node's event loop has its turn when that has something to do (node-loop.ts). A turn in
 * which clients are only answered makes one native call, and reads the clock once.
 */
import { performance } from 'node:perf_hooks';
import { assert } from '../../base/assert.ts';
import { makeBell, ringBell } from '../../base/bell.ts';
import { empty } from '../../base/empty.ts';
import { type Ffi, linuxFfi, openSocketCalls, type SocketCalls } from '../../base/ffi.ts';
import { ChunkPool } from '../chunk-pool.ts';
import type { Addresses } from '../connection.ts';
import { wakingLate } from '../late-wakes.ts';
import { Epoll } from './epoll.ts';
import { unmapAll } from './mapped-memory.ts';
import { NodeLoop } from './node-loop.ts';
import { ReadDelay } from './read-delay.ts';
import { testSockets } from './self-test.ts';
import { cancelled, fileBytesMax, noBuffers, Purpose, tryAgain } from './socket-driver.ts';
import type { Completion, Piece, ReceiveBuffers, SocketDriver } from './socket-driver.ts';
import { TlsConnection } from './tls/tls-connection.ts';
import { TlsSession } from './tls/tls-session.ts';
import { Uring } from './uring.ts';
import { type ConnectionWire, WireConnection } from './wire-connection.ts';
import { WireListeners } from './wire-listeners.ts';

const bothDirections = 2;
/**
 * After a turn that has read so many bytes, the next entry into the kernel does not wait. Its time then counts as
 * awake, while one that waits may have spent any share on sending. A read counts with a least size.
 */
const [fullTurnBytes, readBytesMin] = [4096, 1024];

export class Wire implements ConnectionWire {
  readonly chunks: ChunkPool;
  readonly buffers: ReceiveBuffers;
  readonly bufferAddresses: readonly bigint[];
  readonly #driver: SocketDriver;
  readonly #calls: SocketCalls;
  readonly #loop: NodeLoop;
  readonly #connections: (WireConnection | undefined)[] = [];
  readonly #freePositions: number[] = [];
  /** The connections that have something to send. */
  #willSend: WireConnection[] = [];
  /** The connections whose attempts were submitted and not settled. */
  #attempts: WireConnection[] = [];
  /** The connections that are closed as soon as the kernel has no more to do with them. */
  readonly #ending = new Set<WireConnection>();
  readonly #planned: (() => void)[] = [];
  /** What is to be called for each read or write of a file, by its position. */
  readonly #onFileDone: (((result: number) => void) | undefined)[] = [];
  readonly #freeFilePositions: number[] = [];
  /** Reads that the driver has not been told of: to begin one takes longer than to answer a client, so replies go first. */
  readonly #newReads: (() => void)[] = [];
  #listeners: WireListeners | undefined;
  /** The descriptor of the accept queue, whether the driver watches it, and who accepts from it. */
  #acceptQueue = -1;
  #isQueueWatched = false;
  #acceptWaiting: (() => void) | undefined;
  /** The last turn that reads all sockets before Node's loop has its turn, and the one in which the newest socket is first read. */
  #fullTurn = 0;
  #firstReadTurn = -1;
  #onClosed: (() => void) | undefined;
  /** Wakes this thread for `onBell`, from any thread (base/bell.ts). */
  readonly bell: number;
  onBell: () => void = () => undefined;
  readonly #hearBell = wakingLate(() => this.onBell());
  readonly #marker: number;
  readonly #delay = new ReadDelay(() => ringBell(this.#marker));
  #isHandingOut = false;
  /** Whether clients have only been answered since the kernel returned, so that no promise is waiting. */
  #isPlain = false;
  /** The driver's `enterCount` when the clock was read. A later call may bring requests that were sent since. */
  #timedEnter = 0;
  /** Counts completions, and all other work between two of them. */
  #stepCount = 0;
  /** The number of turns in which sockets were served. */
  turnCount = 0;
  /** The time in which this thread is known not to have slept. That is all of it while the thread is saturated. */
  awakeMs = 0;
  /** Whether Node's loop runs after each turn, so that an idle thread notices its first request there. */
  yieldsEachTurn = false;
  #turnBytes = 0;
  readonly #piece: Piece = { addressLow: 0, addressHigh: 0, length: 0, isPatient: false };

  /** Returns the wire of this thread over the driver of that name, or why there can be none. `bell` is that of a wire which has been closed. */
  static open(name: SocketDriver['name'], bell?: number): Wire | string {
    const ffi = linuxFfi();
    if (ffi === undefined) return 'it needs Linux and Node 26.9 or newer';
    let driver: SocketDriver | undefined;
    try {
      driver = name === 'epoll' ? new Epoll(ffi) : new Uring(ffi);
      testSockets(ffi, driver);
      return new Wire(ffi, driver, bell ?? makeBell(ffi));
    } catch (error) {
      driver?.close();
      return (error as Error).message;
    }
  }

  private constructor(ffi: Ffi, driver: SocketDriver, bell: number) {
    this.#loop = new NodeLoop(ffi);
    this.#driver = driver;
    this.#calls = openSocketCalls(ffi);
    this.chunks = new ChunkPool((bytes) => ffi.getRawPointer(bytes));
    const { bytes, bufferBytes } = this.buffers = driver.buffers;
    const address = ffi.getRawPointer(bytes);
    this.bufferAddresses = Array.from({ length: bytes.length / bufferBytes }, (_, i) => address + BigInt(i * bufferBytes));
    this.bell = bell;
    driver.watch(Purpose.bell, this.bell, true);
    this.#marker = makeBell(ffi);
    driver.watch(Purpose.marker, this.#marker, true);
    setImmediate(this.#drive);
  }

  get driverName(): SocketDriver['name'] {
    return this.#driver.name;
  }

  /** Takes over a socket, which does not read yet. */
  adopt(socket: number, addresses: Addresses): WireConnection {
    this.#firstReadTurn = this.#fullTurn = this.turnCount + 1;
    const position = this.#freePositions.pop() ?? this.#connections.length;
    return (this.#connections[position] = new WireConnection(this, position, socket, addresses));
  }

  /** Takes over a socket with the TLS session at an address, which is freed with it. */
  adoptTls(socket: number, addresses: Addresses, session: bigint): TlsConnection {
    const position = this.#freePositions.pop() ?? this.#connections.length;
    return (this.#connections[position] = new TlsConnection(this, position, socket, addresses, new TlsSession(session)));
  }

  /** The listening sockets on which this thread accepts. */
  get listeners(): WireListeners {
    return this.#listeners ??= new WireListeners(linuxFfi()!, (descriptor, onReady) => this.watchListeners(descriptor, onReady));
  }

  /** Has `onReady` called in each turn in which connections wait in the accept queue, or nothing any more. */
  watchListeners(descriptor: number, onReady: (() => void) | undefined): void {
    this.#acceptQueue = descriptor;
    this.#acceptWaiting = onReady;
    if (onReady === undefined || this.#isQueueWatched) return;
    this.#isQueueWatched = true;
    this.#driver.watch(Purpose.listeners, descriptor, false);
  }

  /** Whether a socket is so new that its first bytes may be read behind later ones of other sockets. */
  get hasNewSocket(): boolean {
    return this.turnCount <= this.#firstReadTurn;
  }

  /** The estimated uptime at which the bytes have arrived that a connection is taking now; undefined if none is. */
  get arrivalMs(): number | undefined {
    return this.#isHandingOut ? this.#delay.arrivalMs : undefined;
  }

  /** Returns the uptime. That of the turn's beginning serves until something may have taken long. */
  uptimeMs(): number {
    const isFresh = this.#isPlain && this.#driver.enterCount === this.#timedEnter;
    return isFresh ? this.#delay.readAtMs : performance.now();
  }

  /** Numbers the read that a connection is taking now (door/checks.ts); -1 if none is. */
  get readNumber(): number {
    // An `enter` within a step must not look like the next step.
    return this.#isHandingOut ? (this.#stepCount + 2 * this.#driver.enterCount) & 0x3fff_ffff : -1;
  }

  /** Has all sockets read that are readable now, even if Node's loop has work. That takes several turns if they are many. */
  readAllNext(): void {
    this.#fullTurn = this.turnCount + 1;
    this.#delay.awaitMarker();
  }

  /** Whether the sockets of the last `readAllNext` have been read. */
  get hasReadAll(): boolean {
    return !this.#delay.isMarkerAwaited;
  }

  /** Gives all back to the system but the bell, which other threads may still ring. There must be no connection left. */
  async close(): Promise<void> {
    await new Promise<void>((resolve) => { this.#onClosed = resolve; setImmediate(() => undefined); });
    this.#driver.close();
    this.#calls.close(this.#marker);
    unmapAll();
  }

  /** Calls `callback` once the sockets that are readable now have been read. */
  readonly soon = (callback: () => void): void => {
    if (this.#onClosed === undefined) this.#planned.push(callback);
    else setImmediate(callback);
  };

  /**
   * Has the kernel read a part of a file, so that the system has it in memory, and calls `done` when it has, or cannot. Returns false if the
   * driver does not do that, or the part is too long. The file has to stay open until `submit`, or the end of the turn.
   */
  readFile(file: number, offset: number, length: number, done: () => void): boolean {
    if (this.#driver.readFile === undefined || length > fileBytesMax) return false;
    const position = this.#awaitFile(() => done());
    this.#newReads.push(() => this.#driver.readFile!(position, file, offset, length));
    return true;
  }

  /**
   * Has the kernel write a few bytes into a file, for which this thread never waits. Resolves with whether all were
   * written. Returns undefined if the driver does not do that.
   */
  writeFile(file: number, offset: number, bytes: Uint8Array): Promise<boolean> | undefined {
    if (this.#driver.writeFile === undefined) return undefined;
    const { length } = bytes;
    const chunk = this.chunks.take(length);
    chunk.bytes.set(bytes);
    return new Promise((resolve) => {
      const position = this.#awaitFile((result) => {
        this.chunks.giveBack(chunk);
        resolve(result === length);
      });
      const { addressLow, addressHigh } = chunk;
      this.#driver.writeFile!(position, file, offset, { addressLow, addressHigh, length, isPatient: true });
    });
  }

  #awaitFile(done: (result: number) => void): number {
    const position = this.#freeFilePositions.pop() ?? this.#onFileDone.length;
    this.#onFileDone[position] = done;
    return position;
  }

  /** Has the kernel begin with all that was asked for. */
  submit(): void {
    callAll(this.#newReads);
    this.#driver.submit();
  }

  // These methods are ConnectionWire.

  willSend(connection: WireConnection): void {
    this.#willSend.push(connection);
  }

  follow(connection: WireConnection): void {
    if (connection.reading === connection.isReceiving || connection.hasEnded) return;
    if (connection.reading) this.#receive(connection);
    else this.#driver.stopReceiving(connection.position, connection.socket);
  }

  end(connection: WireConnection): void {
    this.#calls.shutdown(connection.socket, bothDirections);
    this.#ending.add(connection);
  }

  release(connection: WireConnection): void {
    this.#driver.forget?.(connection.socket);
    this.#connections[connection.position] = undefined;
    this.#freePositions.push(connection.position);
  }

  // These methods carry out the turns.

  readonly #drive = (): void => {
    if (this.#onClosed !== undefined) {
      callAll(this.#planned);
      return this.#onClosed();
    }
    const loop = this.#loop;
    loop.begin();
    if (!loop.isWatched) {
      this.#driver.watch(Purpose.loop, loop.descriptor, false);
      loop.isWatched = true;
    }
    // If the loop has more to do already, this thread does not wait, but sockets have their turn.
    let hasWork = loop.hasWork(this.#delay);
    do {
      this.#turn(!hasWork);
      hasWork ||= this.yieldsEachTurn || loop.hasWork(this.#delay);
    } while (!hasWork);
    if (this.#willSend.length > 0) this.#send();
    this.submit();
    this.#readClock(false);
    return void setImmediate(this.#drive);
  };

  #turn(mayWait: boolean): void {
    this.turnCount++;
    // The kernel has tried already what was submitted before the loop's turn.
    const hasLeftovers = this.#attempts.length > 0 || this.turnCount <= this.#fullTurn;
    if (hasLeftovers) this.#takeAll();
    // An attempt that succeeds wakes nobody, so there is no waiting if more is to follow it.
    const hasMoreToSend = this.#willSend.length > 0 && this.#send();
    if (this.#newReads.length > 0) callAll(this.#newReads);
    const hasMore = hasMoreToSend || this.#turnBytes >= fullTurnBytes || this.#planned.length > 0;
    const waits = mayWait && this.#loop.isWatched && !hasMore && this.#ending.size === 0;
    this.#turnBytes = 0;
    if (waits && this.#loop.needsTimer()) this.#driver.wakeAfter(Math.max(0, this.#loop.dueMs - performance.now()));
    this.#driver.enter(waits);
    this.#readClock(waits);
    this.#timedEnter = this.#driver.enterCount;
    this.#isPlain = !hasLeftovers;
    this.#takeAll();
    const isDone = this.#isPlain && this.#planned.length === 0 && this.#ending.size === 0;
    this.#isPlain = false;
    if (!isDone) this.#endTurn();
    this.#delay.endTurn(performance);
  }

  #readClock(mayHaveSlept: boolean): void {
    const nowMs = performance.now();
    if (!mayHaveSlept) this.awakeMs += nowMs - this.#delay.readAtMs;
    this.#delay.readAtMs = nowMs;
  }

  #endTurn(): void {
    if (this.#ending.size > 0) this.#close();
    callAll(this.#planned);
    this.#loop.runPromises();
  }

  #takeAll(): void {
    const driver = this.#driver;
    const isWhole = !driver.hasOverflown;
    if (isWhole) this.#settleEarly();
    this.#countStep();
    for (let completion = driver.next(); completion !== undefined; completion = driver.next()) {
      this.#countStep();
      if (completion.purpose === Purpose.receive) this.#takeReceived(completion);
      else this.#take(completion);
      // A client that has gone before others sent is forgotten before they are served.
      if (isWhole && this.#ending.size > 0) this.#close();
      // What came after the loop's event waits for the loop's turn: a client that has connected before others sent is there for them.
      if (isWhole && !this.#loop.isWatched && this.turnCount > this.#fullTurn) break;
    }
    driver.buffers.publish();
    if (this.#attempts.length > 0) this.#settle();
  }

  #countStep(): void {
    this.#stepCount = (this.#stepCount + 1) | 0;
  }

  #take(completion: Completion): void {
    const { purpose, position, result, hasMore } = completion;
    // A saturated door has a marker in most turns.
    if (purpose !== Purpose.marker || this.#delay.isMarkerAwaited) this.#isPlain = false;
    if (purpose === Purpose.loop) return this.#loop.wake();
    if (purpose === Purpose.timer) return this.#loop.ring();
    if (purpose === Purpose.bell) {
      if (!hasMore) this.#driver.watch(Purpose.bell, this.bell, true);
      return this.#hearBell();
    }
    if (purpose === Purpose.marker) {
      if (!hasMore) this.#driver.watch(Purpose.marker, this.#marker, true);
      return this.#delay.takeMarker();
    }
    if (purpose === Purpose.listeners) return this.#accept();
    if (purpose === Purpose.nothing) return undefined;
    if (purpose === Purpose.file) return this.#endFile(position, result);
    const connection = this.#connections[position];
    assert(connection !== undefined, 'a position is not given away before the kernel is done with it');
    if (purpose === Purpose.attempt) this.#takeShort(position, result);
    else this.#takePiece(connection, result);
  }

  #accept(): void {
    this.#isQueueWatched = false;
    if (this.#acceptWaiting === undefined) return this.#driver.forget?.(this.#acceptQueue);
    this.watchListeners(this.#acceptQueue, this.#acceptWaiting);
    return this.#acceptWaiting();
  }

  #endFile(position: number, result: number): void {
    const done = this.#onFileDone[position]!;
    this.#onFileDone[position] = undefined;
    this.#freeFilePositions.push(position);
    done(result);
  }

  #takeReceived({ position, result, hasMore, buffer }: Completion): void {
    const connection = this.#connections[position];
    assert(connection !== undefined, 'a position is not given away before the kernel is done with it');
    if (result <= 0) this.#isPlain = false;
    if (!hasMore) connection.isReceiving = false;
    if (result > 0) {
      this.#delay.readCount++;
      this.#turnBytes += Math.max(result, readBytesMin);
      this.#isHandingOut = true;
      if (!connection.isClosed && !connection.take(buffer, result)) this.#isPlain = false;
      this.#isHandingOut = false;
      for (let i = 0; i * this.buffers.bufferBytes < result; i++) this.buffers.giveBack(buffer + i);
    } else if (result === 0) {
      connection.takeEnd();
    } else if (result !== noBuffers && result !== cancelled && result !== tryAgain) {
      connection.closeNow();
    }
    if (!hasMore && connection.reading && !connection.isClosed && !connection.hasEnded) this.#receive(connection);
  }

  readonly #takeShort = (position: number, result: number): void => {
    const connection = this.#connections[position]!;
    if (result < 0 && result !== tryAgain) connection.closeNow();
    else connection.output.noteShort(Math.max(result, 0));
  };

  #takePiece(connection: WireConnection, result: number): void {
    connection.isSending = false;
    if (result < 0) {
      connection.closeNow();
      return;
    }
    connection.output.notePiece(result);
    if (connection.isClosed) return;
    if (connection.output.pendingBytes > 0) connection.output.sendOn();
    else connection.finishIfSent();
    connection.owner!.onWritable();
  }

  /** Settles attempts before clients are read, so that what is answered at once finds their outputs free. */
  #settleEarly(): void {
    if (this.#attempts.length === 0) return;
    this.#driver.takeShort(this.#takeShort);
    this.#settle();
  }

  /** Looks which attempts have sent everything: those of whose rest nothing was heard. */
  #settle(): void {
    const attempts = this.#attempts;
    for (let i = 0; i < attempts.length; i++) {
      const connection = attempts[i]!;
      if (connection.isClosed) continue;
      if (connection.output.settle()) {
        connection.isBehind = true;
        connection.output.sendOn();
        continue;
      }
      if (connection.isBehind) {
        this.#isPlain = false;
        connection.owner!.onWritable();
      }
      connection.isBehind = false;
      connection.finishIfSent();
    }
    empty(attempts);
  }

  /** Has replies sent. Returns whether a client has more to be sent after that, is to be closed, or has an owner who waits for that. */
  #send(): boolean {
    const connections = this.#willSend;
    this.#willSend = this.#attempts;
    this.#attempts = connections;
    const piece = this.#piece;
    let kept = 0;
    let hasMore = false;
    for (let i = 0; i < connections.length; i++) {
      const connection = connections[i]!;
      const { output } = connection;
      if (connection.isClosed || !output.nextPiece(piece)) continue;
      connection.isSending = piece.isPatient;
      this.#driver.send(connection.position, connection.socket, piece);
      if (piece.isPatient) continue;
      connections[kept++] = connection;
      hasMore ||= !output.isEmpty || connection.isFinishing || connection.isBehind;
    }
    while (connections.length > kept) connections.pop();
    return hasMore;
  }

  /** Closes the sockets with which the kernel is done. */
  #close(): void {
    for (const connection of this.#ending) {
      if (connection.isReceiving || connection.isSending) continue;
      this.#ending.delete(connection);
      this.#isPlain = false;
      this.#countStep();
      // The descriptor is given away at once, so the owner hears of it before.
      connection.owner?.onClose();
      this.release(connection);
      this.#calls.close(connection.socket);
      connection.drop();
    }
  }

  #receive(connection: WireConnection): void {
    connection.isReceiving = true;
    this.#driver.receive(connection.position, connection.socket);
  }
}

/** Empties a list of callbacks. Those that are added meanwhile stay for the next time. */
function callAll(callbacks: (() => void)[]): void {
  if (callbacks.length === 1) callbacks.pop()!();
  else if (callbacks.length > 1) for (const callback of callbacks.splice(0)) callback();
}
