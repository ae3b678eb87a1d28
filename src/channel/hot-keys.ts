/**
 * What one shard counts of its hot keys for somebody: a session of HOTKEYS, or the live page. Whoever executes on the shard counts
 * (shard/key-use.ts). The shard's thread begins anew and tells the results, as an order of the door, so each has its place among the
 * commands.
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import { type HeavyKey, HeaviestKeys } from './heaviest-keys.ts';
import type { Layout } from './layout.ts';

/** For whom shards count, as bits of Setting.hotKeys. */
export const HotKeyUser = {
  /** The session that HOTKEYS START has begun. */
  session: 1,
  livePage: 2,
  /** The windows of `hotkeys-top-k`, in which accesses are counted (key-accesses.ts). */
  windows: 4,
} as const;
/** Those who want time and bytes, in the order of their memory. */
export const hotKeyUsers = [HotKeyUser.session, HotKeyUser.livePage] as const;

/**
 * Microseconds and bytes of commands with keys: of all, of those with selected slots, and of the samples among these; and the microseconds
 * that counting has taken.
 */
export const HotKeyTotal = { us: 0, selectedUs: 1, sampledUs: 2, bytes: 3, selectedBytes: 4, sampledBytes: 5, countingUs: 6 } as const;
const totalCount = 7;

export interface HotKeyWish {
  /** One command in so many is looked at. */
  readonly sampleRatio: number;
  /** One run of commands in so many is looked at, until the first question; each if this is absent. */
  readonly runRatio?: number;
  /** The slots whose keys are looked for; undefined for all. */
  readonly slots: readonly number[] | undefined;
}

export interface HotKeyFigures {
  /** By HotKeyTotal. */
  readonly totals: readonly number[];
  readonly byTime: readonly HeavyKey[];
  readonly byBytes: readonly HeavyKey[];
}

/** How a shard is asked for its figures. */
export interface HotKeyQuestion {
  /** The most keys that it tells of. */
  readonly keysMax: number;
  /** What was counted so far counts so much from then on. */
  readonly keptShare: number;
  /** About so many commands are looked at until the next question, if that comes as soon as this one came. */
  readonly looksWanted: number;
}

export class HotKeys {
  readonly totals: Float64Array;
  readonly byTime: HeaviestKeys;
  readonly byBytes: HeaviestKeys;
  /** The sample ratio, the run ratio, and how many commands were looked at since the last question. */
  readonly #ratios: Int32Array;
  /** Holds 1 for each slot that is selected. */
  readonly #slots: Uint8Array;

  constructor(layout: Layout) {
    this.totals = layout.floats(totalCount);
    this.#ratios = layout.words(3);
    this.#slots = layout.bytes(SLOT_COUNT);
    this.byTime = new HeaviestKeys(layout);
    this.byBytes = new HeaviestKeys(layout);
  }

  /** One command in so many is counted. */
  get sampleRatio(): number {
    return this.#ratios[0]!;
  }

  /** One run of commands in so many is looked at. */
  get runRatio(): number {
    return this.#ratios[1]!;
  }

  countLook(): void {
    this.#ratios[2]!++;
  }

  isSelected(slot: number): boolean {
    return this.#slots[slot] === 1;
  }

  /** Forgets what was counted, and counts what is wished from now on. */
  begin({ sampleRatio, runRatio = 1, slots }: HotKeyWish): void {
    this.totals.fill(0);
    this.#ratios.set([sampleRatio, runRatio, 0]);
    this.#slots.fill(slots === undefined ? 1 : 0);
    for (const slot of slots ?? []) this.#slots[slot] = 1;
    this.byTime.clear();
    this.byBytes.clear();
  }

  tell({ keysMax, keptShare, looksWanted }: HotKeyQuestion): HotKeyFigures {
    const [, runRatio, looks] = this.#ratios as unknown as [number, number, number];
    // A busy shard looks at a smaller share of its commands, so its figures are scaled before they are added to those of others.
    const scaled = (keys: HeaviestKeys): HeavyKey[] => keys.list(keysMax).map((key) => ({ ...key, weight: key.weight * runRatio }));
    const figures = { totals: Array.from(this.totals, (total) => total * runRatio), byTime: scaled(this.byTime), byBytes: scaled(this.byBytes) };
    const nextRatio = Math.max(1, Math.round((runRatio * looks) / looksWanted));
    this.#ratios.set([nextRatio, 0], 1);
    // What is looked at less often from now on has to count as much as before.
    this.#fade((keptShare * runRatio) / nextRatio);
    return figures;
  }

  #fade(factor: number): void {
    if (factor === 1) return;
    for (let i = 0; i < totalCount; i++) this.totals[i]! *= factor;
    this.byTime.fade(factor);
    this.byBytes.fade(factor);
  }
}
