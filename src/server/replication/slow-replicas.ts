/** Finds the replicas that are slow to answer, for INFO. */
import type { Feed } from './feed.ts';
import type { SyncPrimary } from './sync-primary.ts';

/** An asynchronous replica acknowledges once a second, however quick its link is. */
const [acknowledgementMs, asynchronousSlowMs] = [1000, 1000];
/** A single pause names nobody. */
const slowSecondsMin = 2;

/** Called once a second. `primary` is undefined outside a term. */
export function findSlowReplicas(feed: Feed, primary: SyncPrimary | undefined, nowMs: number): void {
  for (const replica of feed.replicas) {
    const { answerTime, acknowledged, hasSlowDisk } = replica;
    // One that has acknowledged nothing may still be loading its data set.
    if (!replica.isOnline || !replica.usesPsync || (acknowledged === 0 && replica.copyId === '')) continue;
    answerTime.tick(nowMs, feed.answerableOffset, acknowledged);
    const isSynchronous = primary !== undefined && replica.isSyncEligible;
    const delayMs = isSynchronous
      ? primary.delayMsOf(replica.syncName)
      : answerTime.streamDelayMs(nowMs) - acknowledgementMs;
    replica.slowSeconds =
      delayMs >= (isSynchronous ? primary.slowMs : asynchronousSlowMs) ? replica.slowSeconds + 1 : 0;
    const isAwaited = feed.isAwaited(replica);
    replica.slowness = replica.slowSeconds < slowSecondsMin ? undefined : { delayMs, isAwaited, hasSlowDisk };
  }
}
