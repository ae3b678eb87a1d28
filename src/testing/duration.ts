/** Durations as tests give them. */
import { inspect } from 'node:util';

/** A duration in any units, which are added up. */
export interface Duration {
  readonly days?: number;
  readonly hours?: number;
  readonly minutes?: number;
  readonly seconds?: number;
  readonly milliseconds?: number;
}

const unitsMs = { days: 86_400_000, hours: 3_600_000, minutes: 60_000, seconds: 1000, milliseconds: 1 } as const;
const units = Object.keys(unitsMs) as (keyof Duration)[];

/** Returns whole milliseconds. Throws for anything but a duration: a test whose clock did not move would pass for the wrong reason. */
export function inMilliseconds(duration: Duration): number {
  if (!isDuration(duration)) {
    throw new TypeError(`${inspect(duration)} is not a duration: give numbers of ${units.join(', ')}, as in { minutes: 5 }`);
  }
  const sumMs = units.reduce((sum, unit) => sum + (duration[unit] ?? 0) * unitsMs[unit], 0);
  if (!(sumMs >= 0 && sumMs <= Number.MAX_SAFE_INTEGER)) throw new RangeError('time moves forward only');
  return Math.round(sumMs);
}

function isDuration(given: unknown): boolean {
  if (typeof given !== 'object' || given === null) return false;
  const amounts = units.map((unit) => (given as Duration)[unit]).filter((amount) => amount !== undefined);
  return amounts.length > 0 && amounts.every(Number.isFinite) && Object.keys(given).every((name) => Object.hasOwn(unitsMs, name));
}
