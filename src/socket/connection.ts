/**
 * A client's connection as sessions and commands see it: bytes in, bytes out, and back-pressure in both directions. It knows
 * nothing about commands. Its socket is Node's (direct-connection.ts) or the wire's (wire/wire-connection.ts).
 */
import { InputBuffer } from './input-buffer.ts';
import type { Output } from './output.ts';

export type ConnectionKind = 'tcp' | 'tls' | 'unix';

export interface ConnectionOwner {
  /**
   * Called when bytes have arrived, which are only valid during the call. It may return true to say that it has only
   * executed commands and written their replies, and so has left nothing for promises.
   */
  onBytes(bytes: Uint8Array, start: number, end: number): boolean | void;
  /** Called when a client that is slow to read has taken what was written. */
  onWritable(): void;
  /** Called when the client will send no more. It may still read. */
  onEnd(): void;
  onClose(): void;
  /** Called first if the client is admitted on probation, with the error for it if it is no member (admission.ts). */
  onProbation?(refusal: string): void;
}

export type Addresses = Pick<Connection, 'kind' | 'peerAddress' | 'localAddress' | 'isIpv6'>;

/** Most clients have no certificate. What they have in its place is one object for all of them. */
const noNames: readonly string[] = [];

export abstract class Connection {
  readonly kind: ConnectionKind;
  /** The client's address as CLIENT LIST shows it: `ip:port`, `[ip]:port` or `path:0`. */
  readonly peerAddress: string;
  readonly localAddress: string;
  readonly isIpv6: boolean;
  /** The names in the client's certificate, one of which may be that of its user. */
  certifiedNames: readonly string[];
  readonly input = new InputBuffer();
  abstract readonly output: Output;
  /** The file descriptor; undefined if the system has none or does not tell it. */
  abstract readonly descriptor: number | undefined;
  abstract readonly isClosed: boolean;
  receivedBytes = 0;
  #isWanted = true;
  #isHeld = false;
  #isPaused = false;

  constructor(addresses: Addresses, certifiedNames = noNames) {
    ({ kind: this.kind, peerAddress: this.peerAddress, localAddress: this.localAddress, isIpv6: this.isIpv6 } = addresses);
    this.certifiedNames = certifiedNames;
  }

  get isHttp(): boolean {
    return false;
  }

  /** The memory that is held for the client outside of `input` and `output`, such as the body of an HTTP request. */
  get heldBytes(): number {
    return 0;
  }

  /** Whether bytes are read. Reading stops while this is false. */
  get reading(): boolean {
    return this.#isWanted && !this.#isHeld && !this.#isPaused;
  }

  set reading(isWanted: boolean) {
    if (isWanted === this.#isWanted) return;
    this.#isWanted = isWanted;
    this.followReading();
  }

  /** Stops reading whatever the owner wants, or no more. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
    this.followReading();
  }

  /** Stops reading while the process lacks memory, or resumes. This is independent of `hold`. */
  pause(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (!this.isClosed) this.followReading();
  }

  /** Closes the connection once everything written has been sent. */
  abstract closeAfterFlush(): void;
  abstract closeNow(): void;
  /** Begins or stops to read, as `reading` says. */
  protected abstract followReading(): void;
}
