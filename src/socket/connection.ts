/**
 * A client's connection as sessions and commands see it: bytes in, bytes out, and back-pressure in both directions. It knows
 * nothing about commands. Its socket is Node's (direct-connection.ts) or the wire's (wire/wire-connection.ts).
 */
import type { InputBuffer } from './input-buffer.ts';

export type ConnectionKind = 'tcp' | 'tls' | 'unix';

export interface ConnectionOwner {
  /** Called when bytes have arrived, which are only valid during the call. */
  onBytes(bytes: Uint8Array, start: number, end: number): void;
  /** Called when a client that is slow to read has taken what was written. */
  onWritable(): void;
  /** Called when the client will send no more. It may still read. */
  onEnd(): void;
  onClose(): void;
  /** Called first if the client is admitted on probation, with the error for it if it is no member (admission.ts). */
  onProbation?(refusal: string): void;
}

export interface Connection {
  readonly kind: ConnectionKind;
  readonly input: InputBuffer;
  readonly output: Output;
  /** The client's address as CLIENT LIST shows it: `ip:port`, `[ip]:port` or `path:0`. */
  readonly peerAddress: string;
  readonly localAddress: string;
  /** Whether the client has connected over IPv6. */
  readonly isIpv6: boolean;
  /** The names in the client's certificate, one of which may be that of its user. */
  readonly certifiedNames: readonly string[];
  readonly receivedBytes: number;
  /** The memory that is held for the client outside of `input` and `output`, such as the body of an HTTP request. */
  readonly heldBytes?: number;
  /** The file descriptor; undefined if the system has none or does not tell it. */
  readonly descriptor: number | undefined;
  readonly isClosed: boolean;
  /** Whether bytes are read. Reading stops while this is false. */
  reading: boolean;
  /** Closes the connection once everything written has been sent. */
  closeAfterFlush(): void;
  closeNow(): void;
}

/** Replies on their way to a client. `append` collects them, and `flush` sends them once in each turn of the event loop. */
export interface Output {
  append(source: Uint8Array, offset: number, length: number): void;
  /** Sends what was collected. A client that is slow to read gets only a part of it at once. */
  flush(): void;
  /** Whether `flush` would send anything. */
  readonly hasNews: boolean;
  readonly isEmpty: boolean;
  /** The number of bytes that the client has not taken yet, as far as is known. */
  readonly pendingBytes: number;
  /** Like `pendingBytes`, but it also changes while the kernel has taken only a part of a large write. */
  readonly backlogBytes: number;
  /** The number of bytes that the client has taken since the connection began, as far as is known. */
  readonly takenBytes: number;
  /** The size of the memory for replies that are being collected, and how much of it is used. */
  readonly chunkBytes: number;
  readonly collectedBytes: number;
  /** The number of full chunks, and the number of bytes that wait in them or in the socket. */
  readonly queuedChunks: number;
  readonly queuedBytes: number;
  /** The most bytes that were sent at once in the last second or two. */
  readonly recentPeakBytes: number;
  /** Forgets older peaks. Called once a second. */
  agePeak(): void;
  /** The number of bytes sent since the connection began. */
  readonly writtenBytes: number;
  /** The number of bytes that were appended since the door last counted them. */
  uncountedBytes: number;
}
