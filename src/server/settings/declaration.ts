/** What a member tells the primary of its files, and what the primary makes of it. server/group/member-files.ts explains the rule. */
import { type Changes, changesTo, type Digests, digestsOf, type Items, passwordsItemOf, updated } from './items.ts';

/**
 *   changed   the items have changed in the member's files. They take effect, unless another member has brought the same change
 *   apply     they take effect in any case
 *   record    the files have been brought in line with what runs, so nothing changes
 */
const modes = ['changed', 'apply', 'record'] as const;

/** Travels as JSON. */
export interface Declaration {
  readonly mode: (typeof modes)[number];
  /** The items that it is about, and all items of the files. */
  readonly names: readonly string[];
  readonly files: Readonly<Record<string, string>>;
}

export interface Outcome {
  readonly changes: Changes;
  /** What the group has last taken from files. */
  readonly declared: Digests;
}

/** `declared` is undefined in a group of an earlier release. The rest of these files then counts as applied. */
export function outcomeOf({ mode, names, files: fields }: Declaration, running: Items, declared: Digests | undefined): Outcome {
  const files = new Map(Object.entries(fields));
  const digests = digestsOf(files);
  const isNew = (name: string): boolean => declared === undefined || declared.get(name) !== digests.get(name);
  const due = mode === 'record' ? [] : names.filter((name) => mode === 'apply' || isNew(name));
  const needed = due.flatMap((name) => needsOf(name, files)).filter((name) => !running.has(name));
  return { changes: changesTo(files, [...due, ...needed]), declared: updated(declared ?? digests, digests, names) };
}

/** Returns undefined if the text is no declaration. */
export function parseDeclaration(text: string): Declaration | undefined {
  try {
    const declaration = JSON.parse(text) as Declaration;
    const texts = [...declaration.names.values(), ...Object.entries(declaration.files).flat()];
    return modes.includes(declaration.mode) && texts.every((each) => typeof each === 'string' && !/[\u0100-\uffff]/.test(each)) ? declaration : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the items without which a user cannot be made: its passwords and its roles. */
function needsOf(name: string, files: Items): string[] {
  if (!name.startsWith('user ') || !files.has(name)) return [];
  const roles = / role=([^ ]+)$/.exec(files.get(name)!)?.[1]!.split(',') ?? [];
  return [passwordsItemOf(name), ...roles.map((role) => `role ${role}`)];
}
