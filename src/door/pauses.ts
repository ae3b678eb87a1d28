/**
 * What holds clients back at the moment. Whoever pauses them does so for a reason of his own, with an end of its own, and none of
 * them ends, prolongs or widens the pause of another. Commands wait for as long as any reason wants it.
 */

/** Every reason for a pause, with the name by which INFO shows it. */
export const pauseReasons = {
  /** CLIENT PAUSE. */
  client: 'client_pause',
  /** The node stops, and saves its data before. */
  stop: 'shutdown_in_progress',
  /** FAILOVER, on a primary that gives its place away. */
  failover: 'failover_in_progress',
  /** CLUSTER FAILOVER, on the primary whose replica takes its place. */
  clusterFailover: 'failover_in_progress',
  /** Too much of the stream for replicas waits behind a slow command. */
  stream: 'replication_stream_held_up',
  /** Too much of it waits for an in-sync replica. */
  replicas: 'replicas_behind',
} as const;
export type PauseReason = keyof typeof pauseReasons;

interface Pause {
  /** The end in milliseconds since 1970; Infinity if only `end` ends the pause. */
  readonly untilMs: number;
  /** Whether all commands wait, and not only those that may write. */
  readonly holdsAll: boolean;
}

/** The strictest part of the pauses that last, and how long that part lasts. */
export interface PauseView {
  /** The name of the reason that lasts longest, or `none`. */
  readonly reason: string;
  readonly holds: 'all' | 'write' | 'none';
  readonly leftMs: number;
}

export class Pauses {
  /** Commands that may write wait until then, and all commands until `allUntilMs`. Both are 0 if nothing was paused since the last `update`. */
  writesUntilMs = 0;
  allUntilMs = 0;
  readonly #pauses = new Map<PauseReason, Pause>();

  /** Begins a pause. If there is one for the same reason, it is only made longer and stricter. */
  begin(reason: PauseReason, { untilMs, holdsAll }: Pause, nowMs: number): void {
    this.update(nowMs);
    const former = this.#pauses.get(reason);
    this.#pauses.set(reason, { untilMs: Math.max(untilMs, former?.untilMs ?? 0), holdsAll: holdsAll || former?.holdsAll === true });
    this.update(nowMs);
  }

  end(reason: PauseReason, nowMs: number): void {
    this.#pauses.delete(reason);
    this.update(nowMs);
  }

  has(reason: PauseReason, nowMs: number): boolean {
    return (this.#pauses.get(reason)?.untilMs ?? 0) > nowMs;
  }

  /** Forgets the pauses whose time is over. */
  update(nowMs: number): void {
    this.writesUntilMs = 0;
    this.allUntilMs = 0;
    for (const [reason, { untilMs, holdsAll }] of this.#pauses) {
      if (untilMs <= nowMs) {
        this.#pauses.delete(reason);
        continue;
      }
      this.writesUntilMs = Math.max(this.writesUntilMs, untilMs);
      if (holdsAll) this.allUntilMs = Math.max(this.allUntilMs, untilMs);
    }
  }

  /** When the next pause ends by itself; Infinity if none does. */
  get nextEndMs(): number {
    return Math.min(Infinity, ...Array.from(this.#pauses.values(), ({ untilMs }) => untilMs));
  }

  view(nowMs: number): PauseView {
    const lasting = [...this.#pauses].filter(([, { untilMs }]) => untilMs > nowMs);
    const strict = lasting.filter(([, { holdsAll }]) => holdsAll);
    const [longest] = (strict.length > 0 ? strict : lasting).toSorted(([, a], [, b]) => (a.untilMs < b.untilMs ? 1 : -1));
    if (longest === undefined) return { reason: 'none', holds: 'none', leftMs: 0 };
    const [reason, { untilMs }] = longest;
    return { reason: pauseReasons[reason], holds: strict.length > 0 ? 'all' : 'write', leftMs: untilMs - nowMs };
  }
}
