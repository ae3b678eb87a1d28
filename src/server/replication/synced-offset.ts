/** Tells how much of the replication stream is on this node's disk, which follows from how far the shards' logs are synced. */
import type { EffectLog } from '../../effects/effect-log.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';

/**
 * With this argument of REPLCONF GETACK a primary tells that a client waits in WAITAOF. Redis and Valkey
 * ignore it, and sync within a second.
 */
export const syncArgument = 'fsync';
const syncQuestion = encodeRequest('REPLCONF', 'GETACK', syncArgument);

export function asksForSync(question: Uint8Array): boolean {
  return Buffer.compare(question, syncQuestion) === 0;
}

interface Moment {
  readonly offset: number;
  /** The length of each shard's log when the stream was executed up to `offset`. */
  readonly lengths: readonly number[];
}

export class SyncedOffset {
  readonly #logs: readonly EffectLog[];
  #synced = 0;
  #unsynced: Moment | undefined;

  constructor(logs: readonly EffectLog[]) {
    this.#logs = logs;
  }

  /**
   * Returns the offset up to which the stream is on the disk, as far as the calls so far can tell. `offset` is how far it is
   * executed.
   */
  at(offset: number): number {
    // Until an earlier moment is on the disk, no later one is.
    if (this.#unsynced !== undefined && !this.#isKept(this.#unsynced)) return this.#synced;
    const now = { offset, lengths: this.#logs.map(({ written, progress }) => progress.lengthAt(written)) };
    this.#unsynced ??= now;
    const kept = [now, this.#unsynced].find((moment) => this.#isKept(moment));
    if (kept !== undefined) {
      this.noteSynced(kept.offset);
      this.#unsynced = undefined;
    }
    return this.#synced;
  }

  /** Notes that the files were synced after the stream had been executed up to `offset`. */
  noteSynced(offset: number): void {
    this.#synced = Math.max(this.#synced, offset);
  }

  #isKept({ lengths }: Moment): boolean {
    // Logs that have been ended after a failure look durable.
    if (this.#logs[0]!.control.staleError !== 0) return false;
    return lengths.every((length, shard) => this.#logs[shard]!.progress.durableLength >= length);
  }
}
