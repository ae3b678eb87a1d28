/** The primary as a member that passes commands on knows it: where it is, and how long clients have been without it. */
import { Wait } from '../../door/clients/wait.ts';
import type { GroupRoute } from '../view.ts';
import type { ForwarderParts } from '../parts.ts';
import type { Peer } from '../router.ts';

export interface GroupParts extends ForwarderParts {
  /** Whether the member keeps a copy of the data, as all but a witness do. */
  readonly hasData: boolean;
  /** The longest time that commands wait for a primary. */
  readonly waitMsMax: number;
  /** The time for which a former primary may still answer. */
  readonly retiringMs: number;
}

const retryMsMin = 5;
const retryMsMax = 200;

export class Primary {
  readonly parts: GroupParts;
  route!: GroupRoute;
  /** Undefined while there is none, and while this member is the primary. */
  peer: Peer | undefined;
  /** The numbers of this door's clients that subscribe and that track keys there. */
  readonly listenerCounts = { subscribers: 0, trackers: 0 };
  /** Since when commands have had to wait; undefined if none has since the primary was last reached. */
  #missedSinceMs: number | undefined;
  #cancelRetry: (() => void) | undefined;

  constructor(parts: GroupParts) {
    this.parts = parts;
  }

  follow(route: GroupRoute): void {
    const peer = route.standing.kind === 'following' ? route.standing.primary : undefined;
    if (peer?.address !== this.peer?.address) this.parts.links.closeUnused();
    this.route = route;
    this.peer = peer;
    this.#missedSinceMs = undefined;
    this.#retry();
  }

  noteReached(): void {
    if (this.#missedSinceMs !== undefined) this.follow(this.route);
  }

  /** Whether commands have waited as long as they may. */
  get isOverdue(): boolean {
    return this.#missedSinceMs !== undefined && this.parts.uptimeMs() - this.#missedSinceMs >= this.parts.waitMsMax;
  }

  /** Notes that a command cannot be sent. Returns whether it may wait, and then plans the next try. */
  mayWait(waitMsMax: number = this.parts.waitMsMax): boolean {
    const { uptimeMs, after } = this.parts;
    const missedMs = uptimeMs() - (this.#missedSinceMs ??= uptimeMs());
    if (missedMs < waitMsMax) this.#cancelRetry ??= after(Math.min(retryMsMin + missedMs / 4, retryMsMax), () => this.#retry());
    return missedMs < waitMsMax;
  }

  #retry(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    this.parts.door.waiting.over(Wait.primary);
  }
}
