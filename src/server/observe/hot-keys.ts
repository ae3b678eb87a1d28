/**
 * Hot keys over all shards, which count them while somebody wants that (shard/key-use.ts): the session of HOTKEYS, and the live page, of
 * which neither disturbs the other.
 */
import { callAt } from '../../base/clock.ts';
import { Setting } from '../../channel/control.ts';
import type { HeavyKey } from '../../channel/heaviest-keys.ts';
import { type HotKeyFigures, type HotKeyQuestion, HotKeyTotal, hotKeyUsers, HotKeyUser, type HotKeyWish } from '../../channel/hot-keys.ts';
import type { HotKeyReport, HotKeyRequest, HotKeySession as Session } from '../../commands/call/hot-keys.ts';
import type { Host } from '../host.ts';

/** What is needed of the node to count. */
export interface HotKeyHost extends Pick<Host, 'order' | 'pool' | 'setting'> {}

/** What is counted for one of those who want it. */
export class HotKeyCounts {
  readonly #host: HotKeyHost;
  readonly #bit: number;
  readonly #user: number;

  constructor(host: HotKeyHost, user: (typeof hotKeyUsers)[number]) {
    this.#host = host;
    this.#bit = user;
    this.#user = hotKeyUsers.indexOf(user);
  }

  /** Begins anew. The shards do so at one place among the commands, and everything behind it counts. */
  async begin(wish: HotKeyWish): Promise<void> {
    wantHotKeys(this.#host, this.#bit, true);
    await this.#host.order(() => ({ order: 'count-hot-keys', user: this.#user, wish }));
  }

  end(): void {
    wantHotKeys(this.#host, this.#bit, false);
  }

  /** The milliseconds that the shards have spent on counting so far. */
  get countingMs(): number {
    const { control } = this.#host.pool;
    let us = 0;
    for (let shard = 0; shard < control.shardCount; shard++) us += control.hotKeysOf(shard)[this.#user]!.totals[HotKeyTotal.countingUs]!;
    return us / 1000;
  }

  /** Resolves with the figures of all shards together. */
  async tell(question: HotKeyQuestion): Promise<HotKeyFigures> {
    const answers = await this.#host.order(() => ({ order: 'tell-hot-keys', user: this.#user, question }));
    const told = answers.map(({ result }) => result as HotKeyFigures);
    return {
      totals: told[0]!.totals.map((_, i) => told.reduce((sum, { totals }) => sum + totals[i]!, 0)),
      byTime: joined(told.flatMap(({ byTime }) => byTime)),
      byBytes: joined(told.flatMap(({ byBytes }) => byBytes)),
    };
  }
}

/** Tells the shards whether they count for `user`, a bit of HotKeyUser. */
export function wantHotKeys(host: HotKeyHost, user: number, isWanted: boolean): void {
  const others = host.pool.control.settings[Setting.hotKeys]! & ~user;
  host.setting(Setting.hotKeys, isWanted ? others | user : others);
}

/** A key is in the tables of several shards if commands over all of them have used it. */
export function joined(keys: readonly HeavyKey[]): HeavyKey[] {
  const byName = Map.groupBy(keys, ({ name, db }) => `${db} ${Buffer.from(name).toString('latin1')}`);
  return [...byName.values()].map((same) => ({ ...same[0]!, weight: same.reduce((sum, { weight }) => sum + weight, 0) }))
    .toSorted((a, b) => b.weight - a.weight);
}

/** HOTKEYS shows 64 keys at most, and a key may be in the tables of several shards. */
const everything: HotKeyQuestion = { keysMax: 256, keptShare: 1, looksWanted: Infinity };

interface Begun {
  readonly request: HotKeyRequest;
  readonly startedMs: number;
  readonly usageBefore: NodeJS.CpuUsage;
  /** What the session came to when it ended. */
  end: { readonly passedMs: number; readonly usage: NodeJS.CpuUsage } | undefined;
}

export class HotKeySession implements Session {
  readonly #host: Pick<Host, 'clock'>;
  readonly #counts: HotKeyCounts;
  #begun: Begun | undefined;
  #callOff = (): void => undefined;

  constructor(host: HotKeyHost & Pick<Host, 'clock'>) {
    this.#host = host;
    this.#counts = new HotKeyCounts(host, HotKeyUser.session);
  }

  /** Whether there is a session, which may be over. */
  get isThere(): boolean {
    return this.#begun !== undefined;
  }

  get isActive(): boolean {
    return this.#begun !== undefined && this.#begun.end === undefined;
  }

  get countingMs(): number {
    return this.#counts.countingMs;
  }

  async start(request: HotKeyRequest): Promise<void> {
    const { clock } = this.#host;
    const startedMs = Math.floor(clock.now());
    this.#begun = { request, startedMs, usageBefore: process.cpuUsage(), end: undefined };
    if (request.durationMs > 0) this.#callOff = callAt(clock, startedMs + request.durationMs, () => this.stop());
    try {
      await this.#counts.begin(request);
    } catch (error) {
      this.stop();
      this.forget();
      throw error;
    }
  }

  stop(): void {
    this.#callOff();
    this.#counts.end();
    if (this.#begun !== undefined) this.#begun.end = this.#soFar(this.#begun);
  }

  forget(): void {
    this.#begun = undefined;
  }

  async report(): Promise<HotKeyReport | undefined> {
    const begun = this.#begun;
    if (begun === undefined) return undefined;
    const { request, startedMs, end } = begun;
    const { passedMs, usage } = end ?? this.#soFar(begun);
    const figures = await this.#counts.tell(everything);
    return { request, isActive: end === undefined, startedMs, passedMs, userMs: usage.user / 1000, systemMs: usage.system / 1000, figures };
  }

  #soFar({ startedMs, usageBefore }: Begun): NonNullable<Begun['end']> {
    return { passedMs: this.#host.clock.now() - startedMs, usage: process.cpuUsage(usageBefore) };
  }
}
