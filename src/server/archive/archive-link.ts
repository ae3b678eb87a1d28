/**
 * Stands in for the socket to a primary: it answers a replica's handshake, and sends a snapshot and the stream from the archive. So a standby,
 * a server that heals itself and `tessera restore` all load and execute what they get as any replica does.
 */
import { EventEmitter } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Line, Point } from '../../archive/line.ts';
import type { Snapshot } from '../../archive/objects.ts';
import { readSnapshot, readStream } from '../../archive/playback.ts';
import type { Vault } from '../../archive/vault.ts';
import { archiveSliceBytes } from '../../base/capacities.ts';

export interface Goal {
  readonly line: Line;
  readonly point: Point;
}

export interface LinkParts {
  readonly vault: Vault;
  /** Resolves with the point up to which the stream is to be sent. `reached` is the one that this link has sent last. */
  next(reached: Point | undefined): Promise<Goal>;
}

/** Ends a link without anything being wrong. */
export const newTerm = 'another server or process uploads now';

const signOfLifeMs = 500;

export class ArchiveLink extends EventEmitter {
  readonly #parts: LinkParts;
  readonly #timer: NodeJS.Timeout;
  #isPaused = false;
  #isDestroyed = false;
  #wake: () => void = () => undefined;

  constructor(parts: LinkParts) {
    super();
    this.#parts = parts;
    this.#timer = setInterval(() => this.emit('data', Buffer.alloc(0)), signOfLifeMs);
  }

  /** Takes one command of the replica. */
  write(request: Buffer | string): void {
    const [name, first = '', second = ''] = request.toString().split('\r\n').filter((_, line) => line > 0 && line % 2 === 0);
    if (name === 'PSYNC') this.#play(first, Number(second) - 1).catch((error: Error) => this.#isDestroyed || this.emit('error', error));
    else if (name !== undefined && first !== 'ACK') this.emit('data', Buffer.from('+OK\r\n'));
  }

  cork(): void {}

  uncork(): void {}

  setNoDelay(): void {}

  setKeepAlive(): void {}

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#wake();
  }

  isPaused(): boolean {
    return this.#isPaused;
  }

  destroy(): void {
    this.#isDestroyed = true;
    clearInterval(this.#timer);
    this.#wake();
  }

  async #play(historyId: string, offset: number): Promise<void> {
    const { vault, next } = this.#parts;
    let { line, point } = await next(undefined);
    const { id: term, historyIds: [id] } = point.term;
    const known = placeIn({ line, point }, historyId, offset);
    let from = known ?? line.snapshotOf(point);
    let stream = await readStream(vault, line, from, point);
    if (known === undefined) {
      const { bytes, pieces } = await readSnapshot(vault, from as Snapshot);
      await this.#send([Buffer.from(`+FULLRESYNC ${id} ${from.offset}\r\n$${bytes}\r\n`)]);
      await this.#send(pieces);
    } else {
      await this.#send([Buffer.from(`+CONTINUE ${id}\r\n`)]);
    }
    for (await this.#send(stream); !this.#isDestroyed; await this.#send(stream)) {
      from = { term, offset: point.offset };
      ({ line, point } = await next(point));
      // The next handshake tells the new replication id, and finds out whether the data here still counts.
      if (point.term.id !== term) throw new Error(newTerm);
      stream = await readStream(vault, line, from, point);
    }
  }

  async #send(pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    for await (const { buffer, byteOffset, length } of pieces) {
      for (let at = 0; at < length; at += archiveSliceBytes) {
        while (this.#isPaused && !this.#isDestroyed) {
          await new Promise<void>((resolve) => { this.#wake = resolve; });
          // The replica executes what it has before it is given more.
          await nextTurn();
        }
        if (this.#isDestroyed) throw new Error('the link is closed');
        this.emit('data', Buffer.from(buffer, byteOffset + at, Math.min(archiveSliceBytes, length - at)));
      }
    }
  }
}

/** Returns where a replica with this replication id and offset is on the way to the goal; undefined if it needs a snapshot. */
function placeIn({ line, point }: Goal, historyId: string, offset: number): Pick<Snapshot, 'term' | 'offset'> | undefined {
  const chain = line.chainOf(point.term);
  const reaching = chain.filter((_, index) => offset <= (chain[index + 1]?.base!.offset ?? point.offset));
  const isKept = chain.some(({ snapshots }) => snapshots.some((snapshot) => snapshot.offset <= offset));
  return isKept && reaching.some(({ historyIds }) => historyIds[0] === historyId) ? { term: reaching[0]!.id, offset } : undefined;
}
