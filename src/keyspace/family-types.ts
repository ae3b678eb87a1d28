/** The types of the families (src/families). Each is a subtype of `ValueType.module`, numbered by its place in the list. */
import { assert } from '../base/assert.ts';
import type { Family, FamilyType } from '../families/family.ts';
import { families } from '../families/list.ts';
import { loadCode } from '../families/load.ts';
import { moduleType, subtypeCount, subtypeOf, ValueType } from './entry.ts';

export interface NumberedType {
  /** The number that `typeOf` returns. */
  readonly type: number;
  readonly facts: FamilyType;
  readonly family: Family;
}

export const familyTypes: readonly NumberedType[] = families
  .flatMap((family) => family.types.map((facts) => ({ facts, family })))
  .map((declared, subtype) => ({ ...declared, type: moduleType(subtype) }));
assert(familyTypes.length <= subtypeCount, 'the subtypes fit into an entry');

const indexFamily = families.find(({ indexes }) => indexes !== undefined);
export const indexFacts: Family['indexes'] = indexFamily?.indexes;

/** Returns the code of indexes over keys. The caller names the part that it knows. */
export function loadIndexCode<Part>(): Part {
  return loadCode<{ readonly indexes: Part }>(indexFamily!).indexes;
}

/** Returns undefined for a type of the core. */
export function familyTypeOf(type: number): NumberedType | undefined {
  return (type & 15) === ValueType.module ? familyTypes[subtypeOf(type)] : undefined;
}

const names: ReadonlyMap<number, string> = new Map([
  ...Object.entries(ValueType).filter(([, type]) => type !== ValueType.module).map(([name, type]) => [type, name] as const),
  ...familyTypes.map(({ type, facts }) => [type, facts.name] as const),
]);
const typesByName = new Map([...names].map(([type, name]) => [name.toLowerCase(), type]));

/** Returns the name that TYPE answers. */
export function typeName(type: number): string {
  return names.get(type)!;
}

/** Returns the type with this name in any letter case, or -1. */
export function findType(name: string): number {
  return typesByName.get(name.toLowerCase()) ?? -1;
}
