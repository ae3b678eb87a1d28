/** What MEMORY PREFIXES tells. Bytes are those of MEMORY USAGE. Names and patterns have one character for each byte. */

export interface Usage {
  keyCount: number;
  bytes: number;
  /** Of the keys without expiry. */
  persistentKeyCount: number;
  persistentBytes: number;
  idleBytes: number;
}

export interface Prefix extends Usage {
  /** A glob pattern such as `user:*:cart`. Its stars do not stand for what a sibling names. */
  readonly pattern: string;
  /** The databases of its keys, that with the most bytes first. Absent if all are in database 0. */
  readonly databases?: readonly number[];
  /** The largest comes first. They need not add up to the whole. */
  readonly children: readonly Prefix[];
}

/** Its own sums are always exact. */
export interface PrefixReport extends Usage {
  /** Whether the prefixes are computed from all keys, and not from a sample. */
  readonly isExact: boolean;
  readonly prefixes: readonly Prefix[];
}

export interface SampledKey {
  readonly db: number;
  readonly name: string;
  /** Whether the name is longer than what is given of it. */
  readonly isCut: boolean;
  /** The number of keys that it stands for. */
  readonly weight: number;
  readonly bytes: number;
  readonly isPersistent: boolean;
  readonly isIdle: boolean;
}

/** The exact sums for a pattern of `metrics-key-patterns`. */
export interface PatternUsage extends Usage {
  readonly db: number;
  readonly pattern: string;
}

export const usualIdleSeconds = 3600;

export function sumOf(usages: readonly Usage[]): Usage {
  const sum = (field: keyof Usage): number => usages.reduce((total, usage) => total + usage[field], 0);
  return {
    keyCount: sum('keyCount'), bytes: sum('bytes'),
    persistentKeyCount: sum('persistentKeyCount'), persistentBytes: sum('persistentBytes'), idleBytes: sum('idleBytes'),
  };
}

/** Joins the reports of the nodes of a cluster. */
export function joinReports(reports: readonly PrefixReport[]): PrefixReport {
  return { ...sumOf(reports), isExact: reports.every(({ isExact }) => isExact), prefixes: joined(reports.flatMap(({ prefixes }) => prefixes)) };
}

function joined(prefixes: readonly Prefix[]): Prefix[] {
  const byPattern = Map.groupBy(prefixes, ({ pattern }) => pattern);
  return Array.from(byPattern, ([pattern, same]) => ({ pattern, ...sumOf(same), children: joined(same.flatMap(({ children }) => children)) }))
    .toSorted((a, b) => b.bytes - a.bytes);
}
