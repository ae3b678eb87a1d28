/** Reads test/files.txt: which run has a test file, and what it costs there. Paths begin with `test/`. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isLong } from './long-run.ts';

interface Row {
  /** Undefined if only the long run has the file. */
  readonly shortSeconds: number | undefined;
  readonly longSeconds: number;
}

const root = join(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const unlistedSeconds = 3;

export const fileTable: ReadonlyMap<string, Row> = new Map(
  Array.from(read('test/files.txt').matchAll(/^ *(\d+|-) +(\d+) +(\S+)/gm), ([, short, long, name]) => [
    `test/${name}.test.ts`,
    { shortSeconds: short === '-' ? undefined : Number(short), longSeconds: Number(long) },
  ]),
);

export const longOnlyFiles: readonly string[] = [...fileTable]
  .filter(([, { shortSeconds }]) => shortSeconds === undefined)
  .map(([path]) => path);

/** Returns the CPU seconds of a file in the current run. */
export function costOf(path: string): number {
  return fileTable.get(path)?.[isLong ? 'longSeconds' : 'shortSeconds'] ?? unlistedSeconds;
}

/** Whether only the long run has a file, or the file imports long-run.ts, also through helpers. */
export function differsInLongRun(path: string): boolean {
  const reached = new Set([path]);
  for (const file of reached) {
    for (const [, name] of read(file).matchAll(/(?:from|import) '(\.[^']*\.ts)'/g)) {
      const imported = join(dirname(file), name!);
      if (imported.startsWith('test/') && existsSync(join(root, imported))) reached.add(imported);
    }
  }
  return longOnlyFiles.includes(path) || reached.has('test/support/long-run.ts');
}

/** Divides files into parts of about the same cost. The order of `paths` does not matter. */
export function divide(paths: readonly string[], count: number, cost = costOf): string[][] {
  const parts = Array.from({ length: count }, () => ({ seconds: 0, paths: [] as string[] }));
  for (const path of paths.toSorted().toSorted((a, b) => cost(b) - cost(a))) {
    const cheapest = parts.reduce((least, part) => (part.seconds < least.seconds ? part : least));
    cheapest.seconds += cost(path);
    cheapest.paths.push(path);
  }
  return parts.map((part) => part.paths);
}
