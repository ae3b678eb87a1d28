/**
 * Executes the pieces that a migration's destination receives. All that have come during one batch are the next, so a
 * wait for the disk or for replicas is paid once for many. The source is paced by this node and its replicas.
 */
import { importWaitingBytesMax } from '../../../base/capacities.ts';
import { lackOfRoom } from './disk-room.ts';
import type { JobHost } from './job.ts';
import { ReplayClient } from './replay-client.ts';

export class ImportIntake {
  /** Resolves when all pieces so far are executed, or have failed. Undefined if there are none. */
  executing: Promise<void> | undefined;
  readonly #host: JobHost;
  readonly #onFailure: (reason: string) => void;
  /** These are by the source's shard, whose pieces may end within a command. */
  readonly #clients = new Map<number, ReplayClient>();
  readonly #waiting = new Map<number, Uint8Array[]>();
  #waitingBytes = 0;
  #onRoom: (() => void) | undefined;
  #isClosed = false;

  constructor(host: JobHost, onFailure: (reason: string) => void) {
    this.#host = host;
    this.#onFailure = onFailure;
  }

  /** Resolves when there is room for the next piece. */
  async take(shard: number, bytes: Uint8Array): Promise<void> {
    if (!this.#waiting.has(shard)) this.#waiting.set(shard, []);
    this.#waiting.get(shard)!.push(Buffer.from(bytes));
    this.#waitingBytes += bytes.length;
    this.executing ??= this.#execute();
    if (this.#waitingBytes > importWaitingBytesMax) await new Promise<void>((resolve) => (this.#onRoom = resolve));
  }

  close(): void {
    this.#isClosed = true;
    for (const client of this.#clients.values()) client.close();
    this.#takeBatch();
  }

  async #execute(): Promise<void> {
    // `executing` has to be set before it is cleared.
    await Promise.resolve();
    try {
      while (this.#waiting.size > 0) {
        const lack = lackOfRoom(this.#host.server.config.values);
        if (lack !== undefined) throw new Error(lack);
        await Promise.all(this.#takeBatch().map(async ([shard, pieces]) => await this.#feed(shard, pieces)));
        if (!this.#isClosed) await this.#host.keepPace(importWaitingBytesMax);
      }
    } catch (error) {
      if (!this.#isClosed) this.#onFailure((error as Error).message);
      this.close();
    }
    this.executing = undefined;
  }

  #takeBatch(): [shard: number, pieces: Uint8Array[]][] {
    const batch = [...this.#waiting];
    this.#waiting.clear();
    this.#waitingBytes = 0;
    this.#onRoom?.();
    return batch;
  }

  #feed(shard: number, pieces: readonly Uint8Array[]): Promise<void> {
    if (!this.#clients.has(shard)) this.#clients.set(shard, new ReplayClient(this.#host.server.door));
    return this.#clients.get(shard)!.feed(pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces));
  }
}
