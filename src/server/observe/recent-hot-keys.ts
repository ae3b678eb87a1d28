/** The hottest keys of the last seconds, for the live page and ACTIVITY. What is older counts less and less. */
import type { HeavyKey } from '../../channel/heaviest-keys.ts';
import { type HotKeyQuestion, HotKeyTotal, HotKeyUser } from '../../channel/hot-keys.ts';
import type { HotKey } from '../../health/activity.ts';
import { HotKeyCounts, type HotKeyHost } from './hot-keys.ts';

/** So few commands are enough to see keys that stand out, and cost next to nothing. */
const question: HotKeyQuestion = { keysMax: 32, keptShare: 0.5, looksWanted: 500 };
/** The shards are asked at one call in so many, which come once a second. */
const callsPerLook = 2;
/** Less traffic is that of a few commands, or of some time ago, and makes no key hot. */
const bytesMin = 256;
const keysShown = 8;
/** Keys below this share of time and traffic do not stand out. */
const shareMin = 0.01;

export class RecentHotKeys {
  readonly #counts: HotKeyCounts;
  #isCounting = false;
  #isAsking = false;
  #callCount = 0;
  #latest: readonly HotKey[] = [];

  constructor(host: HotKeyHost) {
    this.#counts = new HotKeyCounts(host, HotKeyUser.livePage);
  }

  get latest(): readonly HotKey[] {
    return this.#latest;
  }

  /** Returns what the shards told last. It does not wait for them, since one may be busy. */
  look(): readonly HotKey[] {
    if (this.#callCount++ % callsPerLook === 0 && !this.#isAsking) void this.#refresh();
    return this.#latest;
  }

  async #refresh(): Promise<void> {
    this.#isAsking = true;
    this.#latest = await this.#ask().catch(() => []);
    this.#isAsking = false;
  }

  async #ask(): Promise<readonly HotKey[]> {
    if (!this.#isCounting) {
      this.#isCounting = true;
      await this.#counts.begin({ sampleRatio: 1, runRatio: 32, slots: undefined });
    }
    const { totals, byTime, byBytes } = await this.#counts.tell(question);
    if (totals[HotKeyTotal.bytes]! < bytesMin) return [];
    const [time, traffic] = [sharesOf(byTime, totals[HotKeyTotal.us]!), sharesOf(byBytes, totals[HotKeyTotal.bytes]!)];
    return [...new Map([...byTime, ...byBytes].map((key) => [idOf(key), key]))]
      .map(([id, { db, name }]) => ({ db, name: Buffer.from(name).toString('latin1'), timeShare: time.get(id) ?? 0, trafficShare: traffic.get(id) ?? 0 }))
      .filter((key) => heatOf(key) >= shareMin).toSorted((a, b) => heatOf(b) - heatOf(a)).slice(0, keysShown);
  }

  end(): void {
    this.#isCounting = false;
    this.#callCount = 0;
    this.#latest = [];
    this.#counts.end();
  }
}

function sharesOf(keys: readonly HeavyKey[], total: number): ReadonlyMap<string, number> {
  return new Map(keys.map((key) => [idOf(key), key.weight / total]));
}

function idOf({ db, name }: HeavyKey): string {
  return `${db} ${Buffer.from(name).toString('latin1')}`;
}

function heatOf({ timeShare, trafficShare }: HotKey): number {
  return Math.max(timeShare, trafficShare);
}
