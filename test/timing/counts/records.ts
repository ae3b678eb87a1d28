/** The recorded counts in counts.json, and the rules by which new ones are compared with them and replace them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export type Counts = Record<string, number>;

export interface RecordedCount {
  readonly count: number;
  /** The count before its last rise, and why it has risen. */
  readonly roseFrom?: number;
  readonly reason?: string;
}

export type RecordedCounts = Record<string, RecordedCount>;

export interface Records {
  /** The version of Node with which the instructions were counted. */
  node: string;
  instructions: RecordedCounts;
  bytes: RecordedCounts;
}

export const recordsPath = join(import.meta.dirname, 'counts.json');
export const growthMax = 1.05;
/** A count this far below its record more likely misses work that has moved to another thread or wake-up. */
const shareMin = 0.5;
/** A smaller change is not recorded, so small rises add up until they need a reason. */
export const noiseFactor = 1.02;

export function readRecords(): Records {
  return JSON.parse(readFileSync(recordsPath, 'utf8')) as Records;
}

/** Returns the names whose counts are out of bounds, or missing on one side. */
export function failingNames(counts: Counts, recorded: RecordedCounts): string[] {
  return Object.keys({ ...counts, ...recorded }).filter((name) => {
    const ratio = (counts[name] ?? Number.NaN) / (recorded[name]?.count ?? Number.NaN);
    return !(ratio >= shareMin && ratio <= growthMax);
  });
}

/** Returns the new records. Throws if a count has risen and `reason` is empty. */
export function updated(counts: Counts, recorded: RecordedCounts, reason: string): RecordedCounts {
  const entries = Object.entries(counts).map(([name, count]): [string, RecordedCount] => {
    const old = recorded[name];
    if (old === undefined || count < old.count / noiseFactor) return [name, { count }];
    if (count <= old.count * noiseFactor) return [name, old];
    if (reason.trim() === '')
      throw new Error(`'${name}' has risen from ${old.count} to ${count}. Say why with --reason.`);
    return [name, { count, roseFrom: old.count, reason }];
  });
  return Object.fromEntries(entries);
}
