/** Totals of the clients' traffic since the start or the last CONFIG RESETSTAT. Doors count for their whole life, so the values at the last reset are subtracted. */
import { Figure } from '../channel/door-figures.ts';
import { Counter } from '../channel/shard-stats.ts';
import { counted, type InfoSource } from './info/info-source.ts';

export interface ClientBytes {
  readonly receivedBytes: number;
  readonly writtenBytes: number;
  /** The sizes of the largest query buffer and the largest reply buffer of a client. */
  readonly largestInputBytes: number;
  readonly largestOutputBytes: number;
  /** The size of all query and reply buffers together. */
  readonly bufferBytes: number;
}

export class Traffic {
  readonly #source: InfoSource;
  #receivedBefore = 0;
  #writtenBefore = 0;
  #rejectedBefore = 0;
  #lazyFreedBefore = 0;

  constructor(source: InfoSource) {
    this.#source = source;
  }

  /** A replica counts its primary's stream, as in Redis. A member of a group counts only the commands of clients. */
  get commandCount(): number {
    const isMember = this.#source.config.values.group.length > 0;
    return counted(this.#source, Counter.commandsProcessed) + (isMember ? 0 : counted(this.#source, Counter.replicatedCommands));
  }

  get rejectedCount(): number {
    return (this.#source.listeners?.rejectedCount ?? 0) - this.#rejectedBefore;
  }

  /** The number of values and keys that were freed in steps. */
  get lazyFreedCount(): number {
    return this.#source.pool.keyspaces.reduce((sum, { unlinked }) => sum + unlinked.freedCount, 0) - this.#lazyFreedBefore;
  }

  /** Adds up the traffic of all clients. */
  measure(): ClientBytes {
    const { figures } = this.#source.doors;
    return {
      receivedBytes: figures.sum(Figure.receivedBytes) - this.#receivedBefore,
      writtenBytes: figures.sum(Figure.writtenBytes) - this.#writtenBefore,
      largestInputBytes: figures.largest(Figure.largestInputBytes),
      largestOutputBytes: figures.largest(Figure.largestOutputBytes),
      bufferBytes: figures.sum(Figure.bufferBytes),
    };
  }

  reset(): void {
    const { receivedBytes, writtenBytes } = this.measure();
    this.#source.connectionsReceived = 0;
    this.#receivedBefore += receivedBytes;
    this.#writtenBefore += writtenBytes;
    this.#rejectedBefore += this.rejectedCount;
    this.#lazyFreedBefore += this.lazyFreedCount;
  }
}
