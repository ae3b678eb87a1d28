/** The timing of heartbeats, on which a term's server, those that would succeed it, and restores agree. */
import type { Term } from './line.ts';

const intervalsPerHeartbeat = 3;
const periodMsMax = 60_000;
const lateMsMax = 5000;

export function heartbeatPeriodMs(intervalMs: number): number {
  return Math.min(periodMsMax, intervalsPerHeartbeat * intervalMs);
}

/** Returns the age of its last heartbeat at which a term's server counts as gone. */
export function heartbeatTimeoutMs(term: Term): number {
  return heartbeatPeriodMs((term.heartbeat ?? term).intervalMs) + lateMsMax;
}

/** Returns how far behind the present a term is known to be whole at most, while its server works. */
export function usualLagMs(term: Term): number {
  return heartbeatTimeoutMs(term) + (term.heartbeat ?? term).intervalMs;
}

export function wasAliveAt(term: Term, atMs: number): boolean {
  return term.heartbeat !== undefined && atMs >= term.startMs && atMs <= term.heartbeat.wholeToMs + usualLagMs(term);
}
