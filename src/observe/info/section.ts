/** The parts of an INFO section. */
import type { CommandStatistics } from '../command-statistics.ts';
import type { ReplicationFigures } from '../replication-figures.ts';
import type { LogSizes } from '../log-sizes.ts';
import type { ProcessFigures } from '../process-figures.ts';
import type { RequestLatencies } from '../request-latencies.ts';
import type { Sampler } from '../sampler.ts';
import type { Traffic } from '../traffic.ts';
import type { InfoSource } from './info-source.ts';

export type Field = readonly [name: string, value: string | number];

export interface InfoContext {
  readonly source: InfoSource & { readonly stuckShards?: { readonly shards: readonly number[] } } &
    { readonly access?: { readonly needsPassword: boolean; readonly overriddenCount?: number } };
  readonly sampler: Sampler;
  readonly process: ProcessFigures;
  readonly traffic: Traffic;
  readonly commands: CommandStatistics;
  readonly requests: RequestLatencies;
  readonly logSizes: LogSizes;
  readonly replication: ReplicationFigures;
  readonly nowMs: number;
  /** The database of the client that asks. */
  readonly db: number;
  /** Whether a member of a group presents itself to that client as the primary. */
  readonly seesPrimary?: boolean;
}

export type Viewer = Pick<InfoContext, 'db' | 'seesPrimary'>;

export type DoorTask = 'watchedKeys' | 'throttled';

export interface Section {
  readonly title: string;
  /** The words in a request that ask for the section. */
  readonly names: readonly string[];
  /** Whether the section is part of INFO without arguments. */
  readonly isDefault: boolean;
  /** Whether it costs so much that `all` and `everything` leave it out, which monitoring sends all the time. */
  readonly isOnlyByName?: true;
  /** Whether it has only samples and figures about data, so that plain-info.ts may keep it for a moment. */
  readonly mayBeKept?: true;
  /** Whether this server has the section; every server does if this is absent. */
  readonly isThere?: (context: InfoContext) => boolean;
  /** Returns the task that all doors have to do for the section now, if there is one. `fields` gets their results, in one list. */
  readonly task?: (context: Pick<InfoContext, 'source'>) => DoorTask | undefined;
  readonly fields: (context: InfoContext, results: never[]) => readonly Field[];
}

/**
 * Returns fields with the value 0. They are counts and sizes of things that this server does not do, such as forks, and
 * dashboards then show that there are none. States and times would claim more than that, so such fields are left out.
 */
export function nothingOf(...names: readonly string[]): readonly Field[] {
  return names.map((name) => [name, 0]);
}

/** Returns the number with two decimals, as C's %.2f does. */
export function hundredths(value: number): string {
  return value.toFixed(2);
}
