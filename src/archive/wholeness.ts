/** Tells up to when the lines of a moment are known to have all writes. Only its heartbeat tells an idle shard from one that uploads no more. */
import { usualLagMs } from './heartbeat.ts';
import type { Line, Point } from './line.ts';
import type { Moment, Share } from './moment.ts';

/** A line that may lack writes from before the moment. */
export interface Shortfall {
  readonly share: Share;
  readonly wholeToMs: number;
  /** Whether other shards have gone on for longer than a working one lags. */
  readonly isStalled: boolean;
  /** Whether other shards are whole up to the moment that was asked for. */
  readonly isAlone: boolean;
  /** Whether it stops without a shutdown, and longer before the moment that was asked for than a working one lags. */
  readonly isCutShort: boolean;
}

export function wholeToMsOf({ term, atMs }: Point): number {
  return Math.max(atMs, term.heartbeat?.wholeToMs ?? 0);
}

/** `askedMs` is Infinity for the latest moment. Of terms without heartbeats nothing is known, and they are taken as whole. */
export async function shortfallsOf({ atMs, shares }: Moment, askedMs: number): Promise<Shortfall[]> {
  const tips = await Promise.all(shares.map(async ({ line, point }) => (await line.tip(point))!));
  return shares.flatMap((share, index) => {
    const tip = tips[index]!;
    const wholeToMs = wholeToMsOf(tip);
    if (tip.term.hasHeartbeats !== true || wholeToMs >= askedMs) return [];
    // An idle cluster may take its time to stop node by node.
    const othersMs = Math.max(...tips.map((other, at) => (hasEnded(share.line) && hasEnded(shares[at]!.line) ? other.atMs : wholeToMsOf(other))));
    const isStalled = othersMs - wholeToMs > usualLagMs(tip.term);
    const isCutShort = askedMs !== Infinity && !hasEnded(share.line) && askedMs - wholeToMs > usualLagMs(tip.term);
    return isStalled || wholeToMs < atMs ? [{ share, wholeToMs, isStalled, isAlone: othersMs >= askedMs, isCutShort }] : [];
  });
}

function hasEnded({ terms }: Line): boolean {
  return terms.findLast(({ isRelease }) => isRelease !== true)?.heartbeat?.isEnded === true;
}
