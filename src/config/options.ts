/**
 * The table of all options, and its index by name. It has the options of Redis 7.0 to 8.12 and Valkey 8 to 9.2,
 * and some of our own, such as `shards`.
 * Aliases appear in CONFIG GET and CONFIG SET as names of their own, with the same value.
 */
import type { Option } from './option.ts';
import { archiveOptions } from './table/archive.ts';
import { clusterOptions } from './table/cluster.ts';
import { familyOptions } from './table/families.ts';
import { groupOptions } from './table/group.ts';
import { memoryOptions } from './table/memory.ts';
import { networkOptions } from './table/network.ts';
import { observeOptions } from './table/observe.ts';
import { persistenceOptions } from './table/persistence.ts';
import { processOptions } from './table/process.ts';
import { securityOptions } from './table/security.ts';
import { allGroupWide } from './table/traits.ts';

export const options = {
  ...networkOptions,
  ...processOptions,
  ...securityOptions,
  ...allGroupWide(memoryOptions),
  ...persistenceOptions,
  ...archiveOptions,
  ...clusterOptions,
  ...groupOptions,
  ...observeOptions,
  ...allGroupWide(familyOptions),
};

export type OptionName = keyof typeof options;

/** The value of every option by its name: numbers (in the unit that the manual says), booleans, texts and lists. */
export type ConfigValues = {
  readonly [Name in OptionName]: (typeof options)[Name] extends Option<infer Value> ? Value : never;
};

export interface NamedOption {
  /** The name of the row. `alias` is set if the option was found by another name. */
  readonly name: OptionName;
  readonly alias: string | undefined;
  readonly option: Option<unknown>;
}

/** All options by name, in the order of the table. Each row is followed by its aliases. */
export const optionsByName: ReadonlyMap<string, NamedOption> = new Map(
  Object.entries<Option<unknown>>(options).flatMap(([key, option]) => {
    const name = key as OptionName;
    const aliases = option.aliases.map((alias): [string, NamedOption] => [alias, { name, alias, option }]);
    return [[name as string, { name, alias: undefined, option }] as [string, NamedOption], ...aliases];
  }),
);

/** The names of the options that a group keeps for all its members. */
export const groupWideNames: readonly string[] = Object.entries<Option<unknown>>(options).filter(([, row]) => row.groupWide).map(([name]) => name);

/** Finds an option by its name, in any letter case. */
export function findOption(name: string): NamedOption | undefined {
  return optionsByName.get(name.toLowerCase());
}

/** Whether the value of the option must be kept out of logs. */
export function isSensitive(name: string): boolean {
  return findOption(name)?.option.sensitive ?? false;
}

/** Returns a new object with all defaults. */
export function defaultValues(): ConfigValues {
  const values = Object.entries<Option<unknown>>(options).map(([name, option]) => [name, option.fallback]);
  return Object.fromEntries(values) as ConfigValues;
}
