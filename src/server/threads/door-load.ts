/**
 * Measures the work of a door that further doors could share. That is its CPU time without two parts:
 *
 * - Spinning for locks, since further doors would only spin too.
 * - Going to sleep and waking up. A door that does so for every other request can use three quarters of a core at a
 *   third of its highest rate, and no request waits for it.
 */
import { usedUs } from '../../base/busy-share.ts';
import { linuxFfi, openSleepCount } from '../../base/ffi.ts';

/** The CPU time of a sleep in a virtual machine, with the cache misses after it. */
const sleepUs = 20;
/** Sleeps cost less on other hosts, so they account for at most this share of the CPU time. */
const sleepShareMax = 0.2;

/** The running totals of a thread. */
export interface ThreadUsage {
  readonly usedUs: number;
  readonly sleepCount: number;
}

export class DoorLoad {
  readonly #readUsage: () => ThreadUsage;
  #usage: ThreadUsage;
  #lockWaitUs = 0;

  constructor(readUsage: () => ThreadUsage = openThreadUsage()) {
    this.#readUsage = readUsage;
    this.#usage = readUsage();
  }

  /** Returns the work since the last call. `lockWaitUs` is a running total, which CONFIG RESETSTAT sets back. */
  measureMs(lockWaitUs: number): number {
    const usage = this.#readUsage();
    const cpuUs = usage.usedUs - this.#usage.usedUs;
    const sleepsUs = Math.min((usage.sleepCount - this.#usage.sleepCount) * sleepUs, cpuUs * sleepShareMax);
    const waitedUs = Math.max(0, lockWaitUs - this.#lockWaitUs);
    this.#usage = usage;
    this.#lockWaitUs = lockWaitUs;
    return Math.max(0, cpuUs - sleepsUs - waitedUs) / 1000;
  }
}

/** Sleeps are counted only on Linux. */
export function openThreadUsage(): () => ThreadUsage {
  const ffi = linuxFfi();
  const countSleeps = ffi && openSleepCount(ffi);
  return () => ({ usedUs: usedUs(), sleepCount: countSleeps?.() ?? 0 });
}
