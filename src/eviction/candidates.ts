/**
 * Chooses the keys that a shard gives up, so that all shards together choose as one cache would.
 *
 * Redis samples five keys for each eviction and keeps the best in a pool, so of all that it samples the lowest fifth goes. A single shard does
 * the same. Several get that result by two rules, and each touches only its own keys:
 *
 *   1. A sampled key goes if it is in the lowest fifth of the whole node. Shards report the ranks that they sample, and now and then one
 *      works out that threshold (planner.ts). A random fraction is added to each rank, which decides among equals.
 *   2. Each key is sampled as often as any other. A shard that is too far ahead with that asks those that are behind.
 *
 * Where writes are spread as keys are, the shard of a write mostly finds a key of its own.
 */
import type { Random } from '../base/random.ts';
import type { Control } from '../channel/control.ts';
import { Plan, rankAt, Report, reportOf, ringRanks } from '../channel/rank-board.ts';
import { isBlessed } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { EvictionDraw } from './eviction-draw.ts';
import { EvictionPool } from './eviction-pool.ts';
import { leadMax, Planner } from './planner.ts';
import type { Peers, Ranking } from './ranking.ts';

/** In the place of an entry: other shards have been asked. */
export const elsewhere = -1;
/** After so many samples without a key below the threshold, a shard asks others. */
const samplesMax = 16;
const samplesPerPlan = 64;
/** The weight of the newest sample in the share of keys that could go. */
const newestWeight = 1 / 8;

export interface CandidateParts {
  readonly own: Keyspace;
  readonly control: Control;
  readonly random: Random;
  /** Absent where a shard decides alone. */
  readonly peers: Peers | undefined;
}

export class Candidates {
  /** Tells the database and the slot of the key taken last. */
  readonly pool: EvictionPool;
  readonly #own: Keyspace;
  readonly #random: Random;
  readonly #ranking: Ranking;
  readonly #draw: EvictionDraw;
  readonly #board: Float64Array;
  readonly #report: number = 0;
  readonly #planner: Planner | undefined;
  /** Of the sample in hand: the highest rank that gets into the pool, the keys drawn, and those of them that could go. */
  #threshold = Infinity;
  #drawnCount = 0;
  #eligibleCount = 0;
  #samplesUntilPlan = 0;
  /** The shard's keys at its last plan. */
  #keyCount = 0;

  constructor({ own, control, random, peers }: CandidateParts, ranking: Ranking, draw: EvictionDraw) {
    this.pool = new EvictionPool(own, (entry, db) => ranking.rankOf(entry, db));
    this.#own = own;
    this.#random = random;
    this.#ranking = ranking;
    this.#draw = draw;
    this.#board = control.rankBoardOf(ranking.board);
    this.#report = reportOf(own.shard);
    if (peers !== undefined && peers.keyspaces.length > 1) this.#planner = new Planner(this.#board, ranking, peers, control, own.shard);
  }

  /** Whether the shard's last sample had no key that could go. */
  get isExhausted(): boolean {
    return this.#board[this.#report + Report.eligibleShare] === 0;
  }

  /** Returns the entry of the next key, `elsewhere`, or 0 if no shard has one. Unless it `insists`, it asks nobody and does only what is cheap. */
  take(nowMs: number, insists: boolean): number {
    const planner = this.#planner;
    if (planner === undefined) return this.#takeAlone();
    if (!planner.hasReport(this.#own.shard, nowMs) || this.isExhausted) this.#renewReport(nowMs);
    const isPlanDue = this.#samplesUntilPlan <= 0 || !planner.hasPlan(nowMs);
    if (!isPlanDue) {
      const entry = this.#takeByPlan(planner, nowMs);
      if (entry !== 0 || !insists) return entry || elsewhere;
    }
    planner.plan(nowMs);
    this.#samplesUntilPlan = samplesPerPlan;
    this.#keyCount = this.#ranking.countIn(this.#own);
    return this.#takeByPlan(planner, nowMs) || (!insists || planner.ask(nowMs) ? elsewhere : 0);
  }

  /** Takes the place of `take` for a shard that can give nothing now. Returns whether another one can. */
  askOthers(nowMs: number, insists: boolean): boolean {
    const planner = this.#planner;
    return planner !== undefined && planner.plan(nowMs) && (!insists || planner.ask(nowMs));
  }

  #takeAlone(): number {
    for (let samples = 0; samples < samplesMax; samples++) {
      this.#sample(this.#ranking.sampleSize);
      const entry = this.pool.take();
      if (entry !== 0 || this.#eligibleCount === 0) return entry;
    }
    return 0;
  }

  #takeByPlan(planner: Planner, nowMs: number): number {
    const board = this.#board;
    const { sampleSize } = this.#ranking;
    const threshold = board[Plan.threshold]!;
    if (this.#keyCount === 0 || threshold === -Infinity) return 0;
    let entry = this.pool.take();
    for (let samples = 0; entry === 0 && samples < samplesMax && !this.isExhausted; samples++) {
      const lead = planner.leadOf(this.#own.shard);
      if (lead >= leadMax) break;
      const keyCount = Math.max(1, this.#keyCount * board[this.#report + Report.eligibleShare]!);
      // For a shard with a handful of keys one sample is more than it may be ahead. So among equals it counts only by this chance.
      const chance = Math.min(1, leadMax * Math.max(keyCount, sampleSize));
      this.#threshold = chance === 1 || this.#random.float() < chance ? threshold : Math.floor(threshold);
      this.#sample(sampleSize);
      this.#samplesUntilPlan--;
      const progress = Math.min(leadMax, (this.#eligibleCount * chance) / (sampleSize * keyCount));
      board[this.#report + Report.progress] = board[Plan.progress]! + lead + progress;
      board[this.#report + Report.atMs] = nowMs;
      entry = this.pool.take();
    }
    return entry;
  }

  /** A shard without keys has no report, so that it is asked as soon as it has some. */
  #renewReport(nowMs: number): void {
    const board = this.#board;
    const hasKeys = this.#ranking.countIn(this.#own) > 0;
    this.pool.clear();
    this.#threshold = -Infinity;
    this.#samplesUntilPlan = 0;
    board[this.#report + Report.atMs] = 0;
    board[this.#report + Report.rankCount] = board[this.#report + Report.eligibleShare] = 0;
    if (!hasKeys) return;
    this.#sample(ringRanks / 2);
    board[this.#report + Report.kind] = this.#ranking.kind;
    board[this.#report + Report.atMs] = nowMs;
  }

  /** Draws about `count` keys that could go. */
  #sample(count: number): void {
    const { sampleSize, onlyVolatile, triesMax } = this.#ranking;
    this.#drawnCount = this.#eligibleCount = 0;
    for (let tries = 0; tries < triesMax && this.#eligibleCount * 2 < count; tries++) {
      if (!this.#draw.sample(sampleSize, onlyVolatile, this.#offer)) break;
    }
    const at = this.#report + Report.eligibleShare;
    const former = this.#board[at]!;
    const share = this.#eligibleCount / Math.max(1, this.#drawnCount);
    this.#board[at] = share === 0 || former === 0 ? share : former + (share - former) * newestWeight;
  }

  readonly #offer = (db: number, slot: number, entry: number): void => {
    if (isBlessed(this.#own.arena, entry)) return;
    const rank = this.#ranking.rankOf(entry, db) + this.#random.float();
    this.#drawnCount++;
    if (rank === Infinity) return;
    this.#eligibleCount++;
    this.#board[rankAt(this.#report, this.#board[this.#report + Report.rankCount]!++)] = rank;
    if (rank <= this.#threshold) this.pool.offer(db, slot, entry, rank);
  };
}
