/** A series of readings of one node's activity, and the rates, means and trends of its figures. */
import type { LoggedCommand, NodeActivity } from './activity.ts';
import { type Fields, fieldsOf, pairsOf } from './info-fields.ts';
import { latencyProblems, requestLatencyOf } from './request-latency.ts';

/** A field of INFO, a part of a field such as `calls=3,usec=9`, or a function of a reading. A missing field is 0. */
export type Figure =
  string | readonly [field: string, part: string] | ((info: Fields, reading: NodeActivity) => number);

export interface KeyPattern {
  readonly pattern: string;
  readonly keyCount: number;
  readonly bytes: number;
}

/** The result of a scan of all keys. */
export interface Survey {
  readonly heaviest?: KeyPattern | undefined;
  /** The bytes that keys without expiry gain in a second, and the pattern that gains the most. */
  readonly persistentPerSecond?: number;
  readonly growing?: KeyPattern | undefined;
}

/** The entries of a list, or of a stream's consumer group, that consumers have not finished. */
export interface Backlog {
  readonly db: number;
  readonly name: string;
  readonly group?: string;
  readonly kind: 'waiting' | 'unread' | 'unacknowledged';
  /** Their number at successive moments. */
  readonly counts: readonly number[];
}

export class Watch {
  readonly readings: readonly NodeActivity[];
  /** The readings of each member of the group, since a command may have come through any of them. */
  readonly members: readonly (readonly NodeActivity[])[];
  readonly first: NodeActivity;
  readonly last: NodeActivity;
  readonly before: Fields;
  readonly info: Fields;
  readonly seconds: number;
  /** A restart resets the node's clock and counters, so the readings before it are left out. */
  readonly hasRestarted: boolean;
  survey: Survey | undefined;
  backlogs: readonly Backlog[] | undefined;
  readonly #infos: readonly Fields[];

  constructor(all: readonly NodeActivity[], members = [all]) {
    const readings = sinceLastStart(all);
    this.hasRestarted = readings.length < all.length;
    this.readings = readings;
    this.members = members.map(sinceLastStart);
    this.first = readings[0]!;
    this.last = readings.at(-1)!;
    this.#infos = readings.map(({ info = '' }) => fieldsOf(info));
    this.before = this.#infos[0]!;
    this.info = this.#infos.at(-1)!;
    this.seconds = Math.max(1, this.last.atMs - this.first.atMs) / 1000;
  }

  /** Returns the names of the fields that have this form in the last reading. */
  fields(form: RegExp): string[] {
    return [...this.info.keys()].filter((name) => form.test(name));
  }

  series(figure: Figure): number[] {
    return this.#infos.map((info, i) => {
      if (typeof figure === 'function') return figure(info, this.readings[i]!);
      return Number(
        (typeof figure === 'string' ? info.get(figure) : pairsOf(info.get(figure[0]) ?? '').get(figure[1])) ?? 0,
      );
    });
  }

  now(figure: Figure): number {
    return this.series(figure).at(-1)!;
  }

  mean(figure: Figure): number {
    return sum(this.series(figure)) / this.readings.length;
  }

  /** Returns the changes from each reading to the next. */
  steps(figure: Figure): number[] {
    const values = this.series(figure);
    return values.slice(1).map((value, i) => value - values[i]!);
  }

  /** Returns by how much a counter has grown. An interval with a CONFIG RESETSTAT is left out. */
  increase(figure: Figure): number {
    return sum(this.steps(figure).filter((step) => step > 0));
  }

  perSecond(figure: Figure): number {
    return Math.round(this.increase(figure) / this.seconds);
  }

  /** Returns a counter of microseconds as a share of the watched time. */
  timeShare(figure: Figure): number {
    return this.increase(figure) / (this.seconds * 1e6);
  }

  /** Returns the steady growth of a gauge in a second. It is 0 for a jump, a sawtooth, and growth that levels off. */
  trend(figure: Figure): number {
    const values = this.series(figure);
    const slope = (from: number, to: number, series = values): number =>
      (1000 * (series[to]! - series[from]!)) / (this.readings[to]!.atMs - this.readings[from]!.atMs);
    const end = values.length - 1;
    const [early, late] = [slope(0, end >> 1), slope(end >> 1, end)];
    const risesMostly = values[end]! - values[0]! >= 0.8 * this.increase(figure);
    // Growth that slows down only as much as the whole load does is not levelling off.
    const commands = this.series('total_commands_processed');
    const loadRatio = slope(end >> 1, end, commands) / slope(0, end >> 1, commands);
    const lateMin = 0.6 * early * (loadRatio > 0 && loadRatio < 1 ? loadRatio : 1);
    return risesMostly && early > 0 && late >= lateMin ? Math.min(slope(0, end), 2 * early) : 0;
  }

  /** The share of the time in which the node's threads had a core when they wanted one; 1 if that is not known. */
  get coreShare(): number {
    const ranMs = this.increase((_, { cpu }) => cpu?.ranMs ?? NaN);
    return ranMs === 0 ? 1 : ranMs / (ranMs + this.increase((_, { cpu }) => cpu?.waitedMs ?? NaN));
  }

  /** Whether requests have waited too long for this node's threads or locks. */
  get isSlow(): boolean {
    return latencyProblems(requestLatencyOf(this.info, this.before)).some(({ code }) => code === 'slow-requests');
  }

  /** Whether this is a primary on which a look at the keys would not wait behind a command that hangs. */
  get canReadKeys(): boolean {
    const hangs = this.now(['oldest_request', 'usec']) >= 1e6 || /BUSY/.test(this.info.get('rejecting_commands') ?? '');
    return !hangs && this.info.get('role') === 'master';
  }

  /** Returns the entries that a log has gained, the worst first. */
  logged(log: 'slow' | 'largeReplies' | 'largeRequests'): LoggedCommand[] {
    const knownId = this.first[log]?.[0]?.id ?? -1;
    const entries = this.readings.flatMap((reading) => reading[log] ?? []).filter(({ id }) => id > knownId);
    return [...new Map(entries.map((entry) => [entry.id, entry])).values()].toSorted((a, b) => b.figure - a.figure);
  }
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function sinceLastStart(readings: readonly NodeActivity[]): readonly NodeActivity[] {
  return readings.slice(readings.findLastIndex(({ atMs }, i) => i === 0 || atMs < readings[i - 1]!.atMs));
}
