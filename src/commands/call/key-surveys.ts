/** The walks through all keys that tell what fills the memory, as commands see them. */
import type { PrefixReport } from '../../observe/prefixes/report.ts';

/** Patterns have one character for each byte. */
export interface PrefixQuestion {
  readonly match: string;
  readonly idleSeconds: number | undefined;
  /** Returns the patterns of the keys of a database that count; undefined for all. */
  readonly visibleIn: (db: number) => readonly string[] | undefined;
  /** Whether the user who asks may not do everything. */
  readonly isRestricted?: boolean;
  /** Whether somebody still waits for the answer. */
  readonly isWanted: () => boolean;
}

export interface KeySurveys {
  prefixes(question: PrefixQuestion): Promise<PrefixReport>;
  /** Brings INFO's section `keysizes` up to date. */
  countSizes(isWanted: () => boolean): Promise<void>;
}
