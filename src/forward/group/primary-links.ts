/** The primary as a member that passes commands on knows it: where it is, the links to it, and how long clients have been without it. */
import type { BlockingCalls } from '../blocking-calls.ts';
import type { Link } from '../link.ts';
import type { Links } from '../links.ts';
import type { Peer } from '../router.ts';

export interface PrimaryLinksParts {
  readonly pool: Links;
  /** Calls a function later. Returns a function that cancels this. */
  readonly after: (ms: number, callback: () => void) => () => void;
  readonly uptimeMs: () => number;
  readonly blockingCalls: BlockingCalls;
  /** The longest time that commands wait for a primary. */
  readonly waitMsMax: number;
  /** The time for which a former primary may still answer. */
  readonly retiringMs: number;
  /** Lets the commands try again that wait for the primary. */
  readonly retry: () => void;
}

/** The links of clients that have gone are kept for the next ones, which saves short-lived clients a connection each. */
const spareCountMax = 32;
const retryMsMin = 5;
const retryMsMax = 200;

export class PrimaryLinks {
  readonly parts: PrimaryLinksParts;
  /** Undefined while there is none, and while this member is the primary. */
  primary: Peer | undefined;
  /** Since when commands have had to wait; undefined if none has since the primary was last reached. */
  #missedSinceMs: number | undefined;
  #cancelRetry: (() => void) | undefined;

  constructor(parts: PrimaryLinksParts) {
    this.parts = parts;
  }

  follow(primary: Peer | undefined): void {
    if (primary?.address !== this.primary?.address) this.parts.pool.closeUnused();
    this.primary = primary;
    this.#endWait();
  }

  noteReached(): void {
    if (this.#missedSinceMs !== undefined) this.#endWait();
  }

  #endWait(): void {
    this.#missedSinceMs = undefined;
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    this.parts.retry();
  }

  /** Notes that a command cannot be sent. Returns whether it may wait, and then plans the next try. */
  mayWait(): boolean {
    const { uptimeMs, waitMsMax, after, retry } = this.parts;
    const missedMs = uptimeMs() - (this.#missedSinceMs ??= uptimeMs());
    if (missedMs >= waitMsMax) return false;
    this.#cancelRetry ??= after(Math.min(retryMsMin + missedMs / 4, retryMsMax), () => {
      this.#cancelRetry = undefined;
      retry();
    });
    return true;
  }

  /** Takes back a link, for another client if `isClean`: nothing is subscribed or tracked on it. Commands that are on their way are still executed. */
  release(link: Link, isClean: boolean): void {
    const { pool, after, waitMsMax } = this.parts;
    const close = (): void => link.close();
    if (!link.isIdle) return link.disown(close, after(waitMsMax, close));
    link.setReading(true);
    return isClean && link.address === this.primary?.address ? pool.release(link, spareCountMax) : close();
  }
}
