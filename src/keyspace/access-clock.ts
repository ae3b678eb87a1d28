/**
 * What the 24 bits of an entry's access clock say (entry.ts), as in Redis: the second of its last use, or with an LFU
 * policy how often the key is used:
 *
 *     bits 8-23   the minute of the last use, of the low 16 bits of minutes since 1970
 *     bits 0-7    a counter that grows with the logarithm of the uses, and falls with the minutes without any
 *
 * After a change between the two the clocks of old keys mean little until they are used again.
 */
import type { Random } from '../base/random.ts';

const clockMask = 0xffffff;
const minuteMask = 0xffff;
const aheadSecondsMax = 3600;
const frequencyMax = 255;
const randomRange = 2 ** 32;
/** The counter of a new key, which gives it a chance to be used before it goes. */
const frequencyOfNew = 5;

/** So small that V8 always inlines it. A call would box the time, for each key that was last used a second ago. */
export function clockOfSecond(nowMs: number): number {
  return (nowMs / 1000) & clockMask;
}

/**
 * Returns the seconds since the last use. A clock ahead of `nowMs` is that of another thread, or the system's was put back: the key
 * has just been used.
 */
export function idleSeconds(clock: number, nowMs: number): number {
  return secondsBetween(clock, clockOfSecond(nowMs));
}

/** The same for two clocks, which are small integers: V8 allocates for a time that it passes to a function. */
export function secondsBetween(clock: number, nowClock: number): number {
  const idle = (nowClock - clock) & clockMask;
  return idle > clockMask - aheadSecondsMax ? 0 : idle;
}

export function clockOfFrequency(frequency: number, nowMs: number): number {
  return (minuteOf(nowMs) << 8) | frequency;
}

/**
 * Returns how often the key is used, from 0 to 255. The counter has fallen by one for each `decayMinutes` without a use; with 0 it
 * never falls.
 */
export function frequencyOf(clock: number, nowMs: number, decayMinutes: number): number {
  const frequency = clock & frequencyMax;
  return decayMinutes === 0 ? frequency : Math.max(0, frequency - Math.floor(idleMinutes(clock, nowMs) / decayMinutes));
}

/** Returns the minutes since the last use, from a clock that counts uses. */
export function idleMinutes(clock: number, nowMs: number): number {
  const idle = (minuteOf(nowMs) - (clock >>> 8)) & minuteMask;
  return idle > minuteMask - aheadSecondsMax / 60 ? 0 : idle;
}

/**
 * Returns the clock after one more use. `clock` is 0 for a new key. The larger `logFactor` is, the more uses it takes to raise the
 * counter.
 */
export function clockAfterCountedUse(clock: number, nowMs: number, logFactor: number, decayMinutes: number, random: Random): number {
  if (clock === 0) return clockOfFrequency(frequencyOfNew, nowMs);
  const frequency = frequencyOf(clock, nowMs, decayMinutes);
  const odds = Math.max(0, frequency - frequencyOfNew) * logFactor + 1;
  const rises = frequency < frequencyMax && random.uint32() * odds < randomRange;
  return clockOfFrequency(rises ? frequency + 1 : frequency, nowMs);
}

function minuteOf(nowMs: number): number {
  return Math.floor(nowMs / 60_000) & minuteMask;
}
