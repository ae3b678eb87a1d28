/**
 * What carries the wire's bytes and lets its thread sleep: io_uring (uring.ts) or epoll (epoll.ts).
 *
 * The wire says what is to be done for the socket at a position, `enter` has the kernel do it and may wait, and completions tell what
 * has become of it. Until then the descriptor must not be closed, and memory that is sent not be used again.
 */

/** What a completion is about. */
export const Purpose = {
  /** Bytes have come, the client has sent its last, or receiving is over. */
  receive: 0,
  /** The socket took less than was to be sent at once. */
  attempt: 1,
  /** The client has made room for a piece that waited, and it was sent. */
  piece: 2,
  nothing: 3,
  /** A descriptor is readable: that of Node's event loop, or this thread's bell. */
  loop: 4,
  bell: 5,
  /** The time of `wakeAfter` is over. */
  timer: 6,
  /** A part of a file was read or written, or cannot be. */
  file: 7,
  /** A connection waits to be accepted. */
  listeners: 8,
  /** The marker of read-delay.ts has come through the kernel's queue. */
  marker: 9,
} as const;

/** Errors by their numbers in Linux. */
export const tryAgain = -11;
export const noBuffers = -105;
export const cancelled = -125;

/** The most bytes of a file that are read at once. */
export const fileBytesMax = 64 * 1024;

/** One object serves all completions: it is good until the next. */
export interface Completion {
  purpose: number;
  position: number;
  /** A number of bytes, or an error's number, negative. */
  result: number;
  /** Whether there will be further completions of the same kind. */
  hasMore: boolean;
  /** The number of the buffer that holds what was received. More bytes than it has room for go on in the next ones. */
  buffer: number;
}

/** What is to be sent. One object serves all sockets. */
export interface Piece {
  /** The address in two halves, as signed numbers. */
  addressLow: number;
  addressHigh: number;
  length: number;
  /** Whether to wait until the client has made room. */
  isPatient: boolean;
}

/** The memory that holds what sockets have received. */
export interface ReceiveBuffers {
  readonly bytes: Uint8Array;
  readonly bufferBytes: number;
  /** Gives a buffer back to the kernel, which sees it after `publish`. */
  giveBack(buffer: number): void;
  publish(): void;
}

export interface SocketDriver {
  readonly name: 'io_uring' | 'epoll';
  readonly buffers: ReceiveBuffers;

  /** Receives until the client has sent its last, or `stopReceiving`: one completion each time that bytes come. */
  receive(position: number, socket: number): void;
  /** The last completion of `receive` comes soon after. */
  stopReceiving(position: number, socket: number): void;
  /** Sends what the socket takes at once, which completes only if that was not everything; or a patient piece, which completes always. */
  send(position: number, socket: number, piece: Piece): void;
  /** Forgets a socket with which the kernel is done. Absent where nothing is kept of sockets. */
  forget?(socket: number): void;
  /** Reads up to `fileBytesMax` bytes of a file, which nobody gets. Absent where only threads could do that. */
  readFile?(position: number, file: number, offset: number, length: number): void;
  /** Writes to a file, for which the kernel may need a thread of its own. Absent where `readFile` is. */
  writeFile?(position: number, file: number, offset: number, piece: Piece): void;
  /** Tells when the descriptor is readable: the next time, or each time that it becomes so. */
  watch(purpose: number, descriptor: number, isForGood: boolean): void;
  /** Ends the next wait after so many milliseconds. */
  wakeAfter(ms: number): void;

  /** Hands over to the kernel what was asked for. */
  submit(): void;
  /** Does the same, and waits for a completion if `mayWait`. It may also return without one. */
  enter(mayWait: boolean): void;
  next(): Completion | undefined;
  /** Calls `take` for all attempts that were short, ahead of the other completions. */
  takeShort(take: (position: number, result: number) => void): void;
  /** Whether there are more completions than the queue holds, so that some attempts may come later. */
  readonly hasOverflown: boolean;
  /** Counts the calls of `enter`, also the driver's own. Only these bring new bytes. */
  readonly enterCount: number;

  /** Gives the driver up, which has no sockets. */
  close(): void;
}
