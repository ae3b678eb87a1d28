/** Makes the plan of a board from the shards' reports (channel/rank-board.ts), and finds the shards whose turn it is. */
import type { Control } from '../channel/control.ts';
import { Plan, rankAt, Report, reportOf, ringRanks } from '../channel/rank-board.ts';
import { isStuck, type Peers, type Ranking } from './ranking.ts';

/** The progress by which a shard may be ahead of the last one. */
export const leadMax = 1 / 8;
const [reportLifeMs, planLifeMs] = [1000, 100];
/** A sample of the whole node, to which each shard gives by its number of keys. */
const merged = new Float64Array(128);

export class Planner {
  readonly #f64: Float64Array;
  readonly #ranking: Ranking;
  readonly #peers: Peers;
  readonly #control: Control;
  readonly #own: number = 0;
  /** How many keys each shard could give at the last plan. */
  readonly #weights: Float64Array;

  constructor(board: Float64Array, ranking: Ranking, peers: Peers, control: Control, own: number) {
    this.#f64 = board;
    this.#ranking = ranking;
    this.#peers = peers;
    this.#control = control;
    this.#own = own;
    this.#weights = new Float64Array(peers.keyspaces.length);
  }

  hasPlan(nowMs: number): boolean {
    return this.#f64[Plan.kind] === this.#ranking.kind && Math.abs(nowMs - this.#f64[Plan.atMs]!) < planLifeMs;
  }

  hasReport(shard: number, nowMs: number): boolean {
    const report = reportOf(shard);
    return this.#f64[report + Report.kind] === this.#ranking.kind && Math.abs(nowMs - this.#f64[report + Report.atMs]!) < reportLifeMs;
  }

  /** Returns how far a shard is ahead. One that has had no keys for a while does not have to catch up. */
  leadOf(shard: number): number {
    return Math.max(0, this.#f64[reportOf(shard) + Report.progress]! - this.#f64[Plan.progress]!);
  }

  /** Returns false if no shard has keys. */
  plan(nowMs: number): boolean {
    const f64 = this.#f64;
    const weights = this.#weights;
    let sum = 0;
    let progress = Infinity;
    for (let shard = 0; shard < weights.length; shard++) {
      sum += weights[shard] = this.#weightOf(shard, nowMs);
      if (weights[shard]! > 0) progress = Math.min(progress, f64[reportOf(shard) + Report.progress]!);
    }
    if (sum === 0) return false;
    this.#merge(sum, nowMs);
    merged.sort();
    f64[Plan.threshold] = merged[Math.floor((merged.length - 1) / this.#ranking.sampleSize)]!;
    f64[Plan.progress] = Math.max(f64[Plan.progress]!, progress);
    f64[Plan.kind] = this.#ranking.kind;
    f64[Plan.atMs] = nowMs;
    return true;
  }

  /** Asks the shards that owe a report, or else those that are behind, the last one first. Returns false if no shard has keys. `plan` comes before. */
  ask(nowMs: number): boolean {
    const weights = this.#weights;
    const { askToFree } = this.#peers;
    let last = -1;
    let lacksReports = false;
    for (let shard = 0; shard < weights.length; shard++) {
      if (weights[shard] === 0) continue;
      if (last < 0 || this.leadOf(shard) < this.leadOf(last)) last = shard;
      if (this.hasReport(shard, nowMs)) continue;
      lacksReports = true;
      askToFree(shard);
    }
    if (last < 0 || lacksReports) return lacksReports;
    askToFree(last);
    for (let shard = 0; shard < weights.length; shard++) if (weights[shard]! > 0 && this.leadOf(shard) < leadMax / 2) askToFree(shard);
    return true;
  }

  #weightOf(shard: number, nowMs: number): number {
    if (shard !== this.#own && isStuck(this.#control, shard, nowMs)) return 0;
    const count = this.#ranking.countIn(this.#peers.keyspaces[shard]!);
    return this.hasReport(shard, nowMs) ? count * this.#f64[reportOf(shard) + Report.eligibleShare]! : count;
  }

  /** Fills `merged` with the newest ranks of each shard. The keys of one without a report count as the first to go, so none goes in their place. */
  #merge(weightSum: number, nowMs: number): void {
    const f64 = this.#f64;
    for (let shard = 0, at = 0, sum = 0; shard < this.#weights.length; shard++) {
      const report = reportOf(shard);
      const rankCount = this.hasReport(shard, nowMs) ? f64[report + Report.rankCount]! : 0;
      const usable = Math.min(rankCount, ringRanks, Math.ceil(this.#weights[shard]!));
      sum += this.#weights[shard]!;
      const end = Math.round((sum / weightSum) * merged.length);
      for (let i = 0; at < end; i++) merged[at++] = usable === 0 ? -Infinity : f64[rankAt(report, rankCount - 1 - (i % usable))]!;
    }
  }
}
