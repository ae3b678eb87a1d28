/**
 * The families of data types. Commands, ACL categories, events, directives, type numbers and RDB codecs follow from this list.
 * Its order is stored nowhere, so a line may go anywhere.
 */
import type { Directive, Family } from './family.ts';

export const families: readonly Family[] = [
];

export const familyDirectives: readonly Directive[] = families.flatMap(({ directives = [] }) => directives);
