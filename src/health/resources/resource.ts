/**
 * The method of `tessera doctor`. It asks the same questions about each resource of a node:
 *
 *   utilization   how much of it is in use?
 *   saturation    does work wait for it?
 *   errors        does work fail for lack of it?
 *   trend         will it run out?
 *
 * and then which client, command or key has the largest share.
 */
import type { Level } from '../problem.ts';
import type { Watch } from '../watch.ts';

export const aspects = ['utilization', 'saturation', 'errors', 'trend'] as const;
export type Aspect = (typeof aspects)[number];

export interface Resource extends Readonly<Record<Aspect, readonly Check[]>> {
  readonly name: string;
  /** Names the largest consumers, in sentences. */
  readonly largestShare: (watch: Watch) => string;
  /** The codes of the health problems whose evidence gets `largestShare` too. */
  readonly explains: readonly string[];
}

/** Returns no measurement if the node lacks the figure, and several if it has one for each replica or command. */
export type Check = (watch: Watch) => Measurement | readonly Measurement[];

export interface Measurement {
  /** The value as a clause, such as `3 of 100 connections are in use`. It begins the evidence of the finding. */
  readonly text: string;
  readonly finding?: Finding | false | undefined;
}

export interface Finding {
  readonly code: string;
  /** A note is unusual but may be intended, and leaves the exit code alone. */
  readonly level: Level | 'note';
  readonly summary: string;
  /** Sentences that name the cause. The default is the resource's `largestShare`. */
  readonly cause?: string | undefined;
  readonly remedy: string;
}

/** Events that are over are noted for this long. */
export const recentSeconds = 900;
export const megabyte = 1024 * 1024;

/** Returns a check of a counter in INFO that should not grow at all. */
export function counter(field: string, finding: Finding): Check {
  return (watch) => {
    const count = watch.increase(field);
    return watch.info.has(field) ? { text: `${field} grew by ${count}`, finding: count > 0 && finding } : [];
  };
}

/** Returns a check of a counter whose errors do lasting harm. Those from before the watch get a note. */
export function lastingCounter(field: string, finding: Finding): Check {
  return (watch) => {
    if (watch.increase(field) > 0) return counter(field, finding)(watch);
    const count = watch.now(field);
    return count > 0
      ? { text: `${field} is ${count}, from before the watch`, finding: { ...finding, level: 'note' } }
      : [];
  };
}

/** The level of a load that is unwise in any case, and may be the reason why requests are slow. */
export function burden(watch: Watch): Level {
  return watch.isSlow ? 'slow' : 'advice';
}
