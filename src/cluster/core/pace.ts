/**
 * Decides when the next tick is due. While anything is under way that is after a tenth of a second. A node at rest only
 * pings, and ticks every fifteenth of a node timeout, which by default is once a second.
 */
import { NodeFlag, hasFailed } from '../node-info.ts';
import { myRegister } from '../sync/bid.ts';
import type { CoreContext } from './context.ts';

export const tickMs = 100;
const restTime = 1 / 15;
const restMsMax = 1000;
/** So many ticks follow the last news at the short pace. */
const briskTicksMin = 10;
/** A node that has been silent for so many node timeouts is no longer waited for. */
const silenceTime = 2;

/** Has the next ticks come at the short pace. */
export function hurry(core: CoreContext): void {
  core.briskTicks = briskTicksMin;
  core.tickDelayMs = tickMs;
}

/** Called at the end of each tick. */
export function planTick(core: CoreContext): void {
  const { nodeTimeoutMs, pingIntervalMs } = core.settings;
  if (core.briskTicks > 0) core.briskTicks--;
  const restMs = Math.min(restMsMax, pingIntervalMs, nodeTimeoutMs * restTime);
  core.tickDelayMs = core.briskTicks > 0 || !isAtRest(core) ? tickMs : Math.max(tickMs, Math.floor(restMs));
}

function isAtRest(core: CoreContext): boolean {
  const { nowMs, sync, settings } = core;
  if (core.isHeld || core.manual !== undefined || core.candidacy !== undefined) return false;
  if (sync !== undefined && (core.isPrimary || sync.epoch !== 0n)) {
    if (sync.tenure?.mayServe !== true || sync.tenure.committed !== myRegister(core).roster) return false;
  }
  for (const [id, { pingSentMs }] of core.peers) {
    const node = core.state.nodes.get(id)!;
    const isOverdue = pingSentMs !== 0 && pingSentMs !== nowMs && !hasFailed(node);
    if (isOverdue && nowMs - pingSentMs < settings.nodeTimeoutMs * silenceTime) return false;
    if ((node.flags & NodeFlag.handshake) !== 0 || (isOverdue && (node.flags & NodeFlag.noAddress) !== 0)) return false;
  }
  return true;
}
