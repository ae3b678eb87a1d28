/** The option `--settings` of the commands that restore. */
import { UsageError } from '../usage.ts';

const modes = ['add', 'replace', 'skip'] as const;
export type SettingsMode = (typeof modes)[number];

/** Throws UsageError. */
export function settingsModeOf(word = 'add'): SettingsMode {
  const mode = modes.find((known) => known === word);
  if (mode === undefined) throw new UsageError(`--settings is add, replace or skip, not '${word}'`);
  return mode;
}
