/**
 * Decides whether this node serves. When the state is bad (health.ts) or the others are silent (lease.ts), it stops at once. When
 * all is well again, a primary that was out of reach of the majority first waits, so that it learns of a failover before it takes
 * writes. So does a primary that has just started among others. One that is new to clusters has nothing to learn. With synchronous
 * replication a primary also waits until the keepers of its roster have confirmed it.
 */
import type { CoreContext } from './context.ts';

const startDelayMs = 2000;
const rejoinDelayMinMs = 500;
const rejoinDelayMaxMs = 5000;

export function updateServing(core: CoreContext): void {
  const health = core.health();
  const isAlone = !health.inMajority || (core.isPrimary && !core.hearsMajority);
  if (isAlone) core.minorityMs = core.nowMs;
  const isUnconfirmed = core.sync !== undefined && core.isPrimary && core.sync.tenure === undefined;
  core.isHeld = health.up && (isAlone || isUnconfirmed || (!core.isUp && mustWait(core)));
  core.isUp = health.up && !core.isHeld;
  if (core.isUp && core.state.nodes.size > 1) core.isNew = false;
}

function mustWait({ state, isPrimary, isNew, nowMs, startedMs, minorityMs, settings }: CoreContext): boolean {
  if (!isPrimary || isNew || state.nodes.size === 1) return false;
  const rejoinDelayMs = Math.min(Math.max(settings.nodeTimeoutMs, rejoinDelayMinMs), rejoinDelayMaxMs);
  return nowMs - startedMs < startDelayMs || nowMs - minorityMs < rejoinDelayMs;
}
