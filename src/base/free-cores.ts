/** Measures how many cores this process could use beside those that it does: the host has them idle, and the container's quota allows them. */
import { hostLimits, readText } from './host-limits.ts';

/** A reading that is older says nothing about the present. */
const ageMsMax = 1000;

export class FreeCores {
  #last = { atMs: -Infinity, usedMs: 0, idleMs: 0, totalMs: 0, freeCount: 0 };

  /** Returns the number since the last call; 0 if that is long ago. */
  measure(nowMs: number): number {
    const last = this.#last;
    if (nowMs === last.atMs) return last.freeCount;
    const { user, system } = process.cpuUsage();
    // Linux tells hundredths of a second. The fourth and fifth are those without work.
    const times = /^cpu +(.*)/.exec(readText('/proc/stat'))?.[1]!.split(' ').map((hundredths) => Number(hundredths) * 10) ?? [];
    const next = { atMs: nowMs, usedMs: (user + system) / 1000, idleMs: (times[3] ?? 0) + (times[4] ?? 0), totalMs: times.reduce((sum, ms) => sum + ms, 0) };
    const passedMs = nowMs - last.atMs;
    const idle = next.totalMs === last.totalMs ? Infinity : (next.idleMs - last.idleMs) / passedMs;
    const freeCount = passedMs > ageMsMax ? 0 : Math.max(0, Math.min(idle, hostLimits().coreQuota - (next.usedMs - last.usedMs) / passedMs));
    this.#last = { ...next, freeCount };
    return freeCount;
  }
}
