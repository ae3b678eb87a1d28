/** What a member tells the primary of its files, and what the primary makes of it. server/group/member-files.ts explains the rule. */
import { type Digests, digestsOf, updated } from './items.ts';
import { type Resolution, resolveSettings, type State } from './resolve-settings.ts';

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
  /** As in resolve-settings.ts. */
  readonly hasAclFile: boolean;
  readonly unanimous: readonly string[];
}

export interface Outcome extends Pick<Resolution, 'items' | 'held'> {
  /** What the group has last taken from files. */
  readonly declared: Digests;
}

/** `declared` is undefined if the stored settings lack it. The rest of these files then counts as applied. */
export function outcomeOf(declaration: Declaration, current: State, declared: Digests | undefined): Outcome {
  const { mode, names, hasAclFile, unanimous } = declaration;
  const files = { written: new Map(Object.entries(declaration.files)), secrets: new Map(), hasAclFile };
  const digests = digestsOf(files.written);
  const isNew = (name: string): boolean => declared === undefined || declared.get(name) !== digests.get(name);
  const due = mode === 'record' ? [] : names.filter((name) => mode === 'apply' || isNew(name));
  const { items, held } = resolveSettings({ files, current, due, unanimous, isRequested: mode === 'apply' });
  return { items, held, declared: updated(declared ?? digests, digests, names) };
}

/** Returns undefined if the text is no declaration. */
export function parseDeclaration(text: string): Declaration | undefined {
  try {
    const declaration = JSON.parse(text) as Declaration;
    const { names, unanimous, files } = declaration;
    const texts = [...names.values(), ...unanimous.values(), ...Object.entries(files).flat()];
    return modes.includes(declaration.mode) && texts.every((each) => typeof each === 'string' && !/[\u0100-\uffff]/.test(each)) ? declaration : undefined;
  } catch {
    return undefined;
  }
}
