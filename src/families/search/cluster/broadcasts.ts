/**
 * Jedis sends FT.CREATE and the other changes to one primary after the other, and throws unless all accept them. The
 * first has changed all, so the others would answer "Index already exists". A change that fails is therefore answered
 * with OK if the very same one has just succeeded through another node. Sent to the same node again, it gets its error.
 */
import type { Change } from './messages.ts';

/** The longest time between two nodes of a broadcast. */
const pauseMsMax = 10_000;
const keptCountMax = 100;

interface Broadcast {
  readonly text: string;
  /** The addresses of the nodes that have been sent the change. */
  readonly origins: Set<string>;
  lastMs: number;
}

export class Broadcasts {
  /** The last change of each index or alias, the oldest first. */
  readonly #last = new Map<string, Broadcast>();

  noteApplied(change: Change, nowMs: number): void {
    const name = change.words[1]!;
    this.#last.delete(name);
    if (change.origin === undefined) return;
    this.#last.set(name, { text: textOf(change), origins: new Set([change.origin]), lastMs: nowMs });
    if (this.#last.size > keptCountMax) this.#last.delete(this.#last.keys().next().value!);
  }

  /** Returns whether a change that has failed goes on with a broadcast, and notes its node. */
  isContinuedBy(change: Change, nowMs: number): boolean {
    const { origin, words } = change;
    const last = this.#last.get(words[1]!);
    if (origin === undefined || last?.text !== textOf(change)) return false;
    if (last.origins.has(origin) || nowMs - last.lastMs > pauseMsMax) return false;
    last.origins.add(origin);
    last.lastMs = nowMs;
    return true;
  }
}

function textOf({ words, writer }: Change): string {
  return JSON.stringify([words, writer]);
}
