/** Traits that many rows of the table share. */
import type { Option } from '../option.ts';

/** A group keeps the value for all its members. */
export const groupWide = { groupWide: true } as const;

/** Returns a table all of whose options are `groupWide`, but those that are read at the start or have no effect. */
export function allGroupWide<Table extends object>(table: Table): Table {
  const rows = Object.entries(table) as [string, Option<unknown>][];
  return Object.fromEntries(rows.map(([name, row]) => [name, { ...row, groupWide: !row.immutable && row.unused === undefined }])) as Table;
}

/** The option is read once, at the start, and CONFIG SET refuses to change it. */
export const atStart = { immutable: true } as const;

/** The option is known to Redis or Valkey and accepted, but this server does not have the feature yet. */
export function awaits(feature: string): { readonly unused: string } {
  return { unused: `this version has no ${feature}` };
}

/** The option is known to Redis or Valkey and accepted, but concerns something that does not exist in this design. */
export function foreign(reason: string): { readonly unused: string } {
  return { unused: reason };
}

/** Like `foreign`, where this server always does what the value `actual` says, which takes more memory or protects less than the default. */
export function always<const Value>(actual: Value, reason: string): { readonly unused: string; readonly idle: Value; readonly defaultAsks: true } {
  return { unused: reason, idle: actual, defaultAsks: true };
}

/**
 * Like `awaits`, for features that protect data or that somebody may rely on. Only the value `idle` is accepted, which asks for
 * nothing. `advice` tells the operator what to do.
 */
export function refuses<Value>(feature: string, idle: Value, advice: string): {
  readonly unused: string;
  readonly idle: Value;
  readonly check: (value: unknown) => string | undefined;
} {
  const unused = `this version has no ${feature}`;
  return { unused, idle, check: (value) => (value === idle ? undefined : `${unused}: ${advice}`) };
}
