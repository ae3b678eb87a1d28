/**
 * The socket of a replica or of a member's link, which the main thread takes over from the door that has accepted it.
 * The stream, acknowledgements and statuses then pass no further thread. What is written waits here until the door has
 * released the socket.
 */
import { copyOf } from '../../base/copy-bytes.ts';
import { Figure } from '../../channel/door-figures.ts';
import { Counter, type ShardStats } from '../../channel/shard-stats.ts';
import type { Session } from '../../door/clients/session.ts';
import type { Connection, ConnectionOwner } from '../../socket/connection.ts';
import type { WireConnection } from '../../socket/wire/wire-connection.ts';
import type { Wire } from '../../socket/wire/wire.ts';

/** Those of the main thread's door. */
export interface ReplicaSocketParts {
  readonly wire: Wire;
  readonly stats: ShardStats;
  readonly figures: Float64Array;
  /** Takes the acknowledgements with which the bytes begin, and returns where the rest does. */
  readonly takeAcknowledgements: (replica: Session, bytes: Uint8Array, start: number, end: number) => number;
}

type StandIn = Connection & { receive: ConnectionOwner['onBytes'] };

export class ReplicaSocket implements ConnectionOwner {
  readonly #standIn: StandIn;
  readonly #parts: ReplicaSocketParts;
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #connection: WireConnection | undefined;
  #isFinishing = false;

  constructor(standIn: StandIn, parts: ReplicaSocketParts) {
    this.#standIn = standIn;
    this.#parts = parts;
  }

  get pendingBytes(): number {
    return this.#connection?.output.pendingBytes ?? this.#waitingBytes;
  }

  adopt(socket: number, tls: bigint | undefined): void {
    const { wire } = this.#parts;
    this.#connection =
      tls === undefined ? wire.adopt(socket, this.#standIn) : wire.adoptTls(socket, this.#standIn, tls);
    this.#connection.start(this);
    for (const bytes of this.#waiting.splice(0)) this.write(bytes, 0, bytes.length);
    this.follow();
  }

  write(bytes: Uint8Array, offset: number, length: number): void {
    if (this.#connection === undefined) {
      this.#waiting.push(copyOf(bytes, offset, offset + length));
      this.#waitingBytes += length;
      return;
    }
    const { output } = this.#connection;
    output.append(bytes, offset, length);
    output.uncountedBytes = 0;
    if (output.hasNews) this.#parts.stats.add(Counter.socketWrites, 1);
    this.#parts.figures[Figure.writtenBytes]! += length;
    output.flush();
  }

  closeAfterFlush(): void {
    this.#isFinishing = true;
    this.follow();
  }

  /** Reads and closes as the stand-in does. */
  follow(): void {
    if (this.#connection === undefined) return;
    this.#connection.reading = this.#standIn.reading;
    if (this.#standIn.isClosed) this.#connection.closeNow();
    else if (this.#isFinishing) this.#connection.closeAfterFlush();
  }

  onBytes(bytes: Uint8Array, start: number, end: number): void {
    this.#parts.stats.add(Counter.socketReads, 1);
    this.#parts.figures[Figure.receivedBytes]! += end - start;
    this.#standIn.receive(bytes, start, end);
  }

  /** Those who write look again by a timer. */
  onWritable(): void {}

  onEnd(): void {
    this.closeAfterFlush();
  }

  onClose(): void {
    this.#standIn.closeNow();
  }
}
