/**
 * The replicas that a primary waits for, after PacificA (Lin et al., 2008). Whoever may be elected is among them: a replica is waited for before
 * it is listed as in sync, and until a majority has stored a list without it.
 *
 *   joining ── has all that was committed without it ─▶ listed ── silent, gone or lagging ─▶ leaving ── a list without it is stored ─▶ forgotten
 *
 * A replica is known by its copy id, which changes whenever it may have lost data.
 */
import { assert } from '../base/assert.ts';

/** A timeout is counted in ticks, so that a process that has not run itself blames nobody for the silence. */
export const timeoutTicks = 10;

interface Awaited {
  readonly name: string;
  state: 'joining' | 'listed' | 'leaving';
  /** The offset that it has acknowledged on its present link; -1 without one. */
  acknowledged: number;
  /** The end of the stream when it began to be waited for. */
  readonly neededOffset: number;
  /** Until then it does not stand for election, by the primary's clock. */
  leaseUntilMs: number;
  silentTicks: number;
}

/** Returns a new copy id for the node `name`. */
export function copyIdOf(name: string, random: string): string {
  return `${random}@${name}`;
}

export function nameInCopyId(copyId: string): string {
  return copyId.slice(copyId.indexOf('@') + 1);
}

export class InSync {
  readonly #awaited = new Map<string, Awaited>();

  /** `listed` are the copy ids that were stored as in sync when the primary was elected, without its own. */
  constructor(listed: readonly string[]) {
    for (const copyId of listed) this.#add(copyId, 'listed', 0);
  }

  /** The offset up to which all have the stream; Infinity if nobody is waited for. */
  get commitOffset(): number {
    let offset = Infinity;
    // Bug switch reply-before-replicas-have-the-write: skip.
    for (const { acknowledged } of this.#awaited.values()) offset = Math.min(offset, acknowledged);
    return offset;
  }

  /** Until then nobody else can be elected. */
  get leaseUntilMs(): number {
    let untilMs = Infinity;
    // Bug switch read-without-a-lease: skip.
    for (const { leaseUntilMs } of this.#awaited.values()) untilMs = Math.min(untilMs, leaseUntilMs);
    return untilMs;
  }

  /** The copy ids that are to be stored as in sync. */
  get list(): string[] {
    return this.#inState('listed');
  }

  /** The copy ids that can be forgotten once `list` is stored. */
  get leaving(): string[] {
    return this.#inState('leaving');
  }

  /** Begins to wait for a replica, unless it is waited for. `endOffset` is the end of the stream. */
  join(copyId: string, endOffset: number): void {
    if (!this.#awaited.has(copyId)) this.#add(copyId, 'joining', endOffset);
  }

  /** Returns true if `list` has changed. */
  acknowledge(copyId: string, offset: number): boolean {
    const awaited = this.#awaited.get(copyId);
    if (awaited === undefined) return false;
    awaited.acknowledged = offset;
    if (awaited.state !== 'joining' || offset < awaited.neededOffset) return false;
    awaited.state = 'listed';
    return true;
  }

  renewLease(copyId: string, untilMs: number): void {
    const awaited = this.#awaited.get(copyId);
    if (awaited === undefined) return;
    awaited.leaseUntilMs = untilMs;
    awaited.silentTicks = 0;
  }

  /** Whether a copy is waited for, and is to stay. */
  has(copyId: string): boolean {
    return (this.#awaited.get(copyId)?.state ?? 'leaving') !== 'leaving';
  }

  /** Notes that a node works its way through the stream, behind which its next lease may be far. */
  noteProgress(name: string): void {
    // Bug switch only-leases-count-as-life: skip.
    for (const awaited of this.#awaited.values()) if (awaited.name === name) awaited.silentTicks = 0;
  }

  /** Gives up on the copies of a node, except for `keptCopyId`. */
  giveUp(name: string, keptCopyId = ''): void {
    for (const [copyId, awaited] of this.#awaited) {
      if (awaited.name !== name || copyId === keptCopyId) continue;
      awaited.state = 'leaving';
      awaited.acknowledged = -1;
    }
  }

  /** Gives up on those that have made no progress for the timeout and `graceTicks`. */
  tick(graceTicks = 0): void {
    for (const awaited of this.#awaited.values()) if (++awaited.silentTicks > timeoutTicks + graceTicks) awaited.state = 'leaving';
  }

  forget(copyIds: readonly string[]): void {
    assert(!this.list.some((copyId) => copyIds.includes(copyId)), 'a replica is waited for as long as it is listed as in sync');
    for (const copyId of copyIds) this.#awaited.delete(copyId);
  }

  #add(copyId: string, state: Awaited['state'], neededOffset: number): void {
    const name = nameInCopyId(copyId);
    this.#awaited.set(copyId, { name, state, acknowledged: -1, neededOffset, leaseUntilMs: -Infinity, silentTicks: 0 });
  }

  #inState(state: Awaited['state']): string[] {
    return [...this.#awaited].filter(([, awaited]) => awaited.state === state).map(([copyId]) => copyId);
  }
}
