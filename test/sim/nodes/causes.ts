/** The faults that a seed has planted, and the refusals that each explains. Any other refusal is a bug. */

/** The routine operations of faults.ts. They never make a node unavailable. */
const routine = /^(BGSAVE|SAVE|BGREWRITEAOF|CONFIG SET appendfsync|rolling deploy|password rotated)$/;
/** A snapshot is given up if clients have waited for its thread for too long. */
const isDiskTrouble = (cause: string): boolean => /disk|failed syncs|stalled/.test(cause);
const isDisruption = (cause: string): boolean => !routine.test(cause);

/** The error codes that say that a request has had no effect, each with a test of whether a cause explains it. */
const explains: Readonly<Record<string, (cause: string) => boolean>> = {
  MISCONF: isDiskTrouble,
  NOREPLICAS: (cause) => cause === 'CONFIG SET min-replicas-to-write',
  OOM: (cause) => cause === 'memory limit',
  ASK: isDisruption,
  TRYAGAIN: isDisruption,
  CLUSTERDOWN: isDisruption,
  READONLY: isDisruption,
  LOADING: isDisruption,
  MASTERDOWN: isDisruption,
  NOSYNCREPLICAS: isDisruption,
  UNBLOCKED: isDisruption,
  // A node that forwards a transaction has answered QUEUED itself, so the primary's reason does not show.
  EXECABORT: isDisruption,
};

/** How long a fault may have effects after all nodes were found well, such as by a packet that is sent again. */
const aftermathMs = 2000;

export class Causes {
  /** The time until which each cause may have effects. */
  readonly #untilMs = new Map<string, number>();

  plant(cause: string): void {
    this.#untilMs.set(cause, Infinity);
  }

  /** Notes that all nodes are well again. */
  settle(nowMs: number): void {
    for (const [cause, untilMs] of this.#untilMs) this.#untilMs.set(cause, Math.min(untilMs, nowMs + aftermathMs));
  }

  clear(): void {
    this.#untilMs.clear();
  }

  /** Whether a request that was sent at `sentMs` may be refused with this error code. */
  explain(code: string, sentMs: number): boolean {
    return this.#untilMs.entries().some(([cause, untilMs]) => sentMs <= untilMs && explains[code]?.(cause) === true);
  }
}

/** Returns the first word of an error, or of the reason for which EXEC is refused. */
export function codeOf(error: string): string {
  return /^(?:EXECABORT .*? because of: )?-?(\S*)/.exec(error)![1]!;
}
