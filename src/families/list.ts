/**
 * The families of data types. Commands, ACL categories, events, directives, type numbers and RDB codecs follow from this list.
 * Its order is stored nowhere, so a line may go anywhere.
 */
import { array } from './array/family.ts';
import type { Directive, Family } from './family.ts';
import { json } from './json/family.ts';
import { pathHash } from './path-hash/family.ts';
import { search } from './search/family.ts';
import { sketches } from './sketches/family.ts';
import { timeSeries } from './time-series/family.ts';
import { vectorSet } from './vector-set/family.ts';

export const families: readonly Family[] = [
  vectorSet,
  array,
  pathHash,
  json,
  sketches,
  timeSeries,
  search,
];

/** The versions of the modules that Redis has these families in, by name. */
export const moduleVersions: ReadonlyMap<string, number> = new Map(
  families.flatMap(({ module }) => (module === undefined ? [] : [[module.name, module.version] as const])));

export const familyDirectives: readonly Directive[] = families.flatMap(({ directives = [] }) => directives);
