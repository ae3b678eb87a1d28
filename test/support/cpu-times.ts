/**
 * test/cpu-times.json: the CPU seconds of the costly test files, with their servers, at both sizes of the suite. They
 * only order the files and balance the shares of CI. A run with TEST_RECORD_TIMES=yes records those of its files.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sized } from './long-run.ts';

export type CpuTimes = Readonly<Record<string, number>>;

const root = join(import.meta.dirname, '../..');
const path = join(root, 'test/cpu-times.json');
const size = sized('small', 'full');
/** What a file counts for that has no record. Files that take less get none. */
const unrecordedSeconds = 1.5;

export const recorded: Readonly<Record<'small' | 'full', CpuTimes>> = JSON.parse(readFileSync(path, 'utf8'));

/** Returns the CPU seconds of a file at the size of the current run. */
export function costOf(file: string): number {
  return recorded[size][file] ?? unrecordedSeconds;
}

export function record(measured: CpuTimes): void {
  const times = { small: merge(recorded.small, sized(measured, {})), full: merge(recorded.full, sized({}, measured)) };
  writeFileSync(path, `${JSON.stringify(times, undefined, 2)}\n`);
}

/** Returns the records with new ones, sorted and rounded, and without cheap files and those that are gone. */
export function merge(old: CpuTimes, measured: CpuTimes): CpuTimes {
  const kept = Object.entries({ ...old, ...measured })
    .filter(([file, seconds]) => seconds > unrecordedSeconds && existsSync(join(root, file)))
    .map(([file, seconds]) => [file, Math.round(seconds)] as const);
  return Object.fromEntries(kept.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** Divides files into parts of about the same cost. The order of `paths` does not matter. */
export function divide(paths: readonly string[], count: number, cost = costOf): string[][] {
  const parts = Array.from({ length: count }, () => ({ seconds: 0, paths: [] as string[] }));
  for (const file of paths.toSorted().toSorted((a, b) => cost(b) - cost(a))) {
    const cheapest = parts.reduce((least, part) => (part.seconds < least.seconds ? part : least));
    cheapest.seconds += cost(file);
    cheapest.paths.push(file);
  }
  return parts.map((part) => part.paths);
}
