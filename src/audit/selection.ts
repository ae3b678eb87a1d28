/**
 * Which commands `audit-commands` selects. Its rules are those of a user, but are read the other way round: one matching key is enough, and
 * a set of rules without key patterns stands for all keys.
 */
import { concerns, keyArgumentsOf, namesKey } from '../acl/judge.ts';
import { Selector } from '../acl/selector.ts';
import type { Request } from '../protocol/request.ts';

export class Selection {
  readonly rules: readonly string[];
  readonly #selectors: readonly Selector[];

  /** Throws if a rule is wrong. */
  constructor(rules: readonly string[]) {
    const sets: string[][] = [[]];
    let isOpen = false;
    for (const rule of rules) {
      const opens: boolean = !isOpen && rule.startsWith('(');
      const closes: boolean = (isOpen || opens) && rule.endsWith(')');
      if (opens) sets.push([]);
      sets.at(isOpen || opens ? -1 : 0)!.push(rule.slice(opens ? 1 : 0, closes ? -1 : undefined));
      isOpen = (isOpen || opens) && !closes;
    }
    if (isOpen) throw new Error('Unmatched parenthesis in audit-commands');
    this.rules = rules;
    this.#selectors = sets.map(selectorOf);
  }

  /** Returns the positions of the selected keys, which are none for a command without keys; undefined if the command is not selected. */
  keysOf(request: Request, db: number): readonly number[] | undefined {
    if (!this.#concerns(request, db)) return undefined;
    const selectors = this.#selectors.filter((selector) => concerns(selector, request, db));
    const keys = keyArgumentsOf(request);
    const selected = keys.filter((key) => selectors.some((selector) => selector.keys.length === 0 || namesKey(selector, request, key)));
    return keys.length > 0 && selected.length === 0 ? undefined : selected.map(({ position }) => position);
  }

  #concerns(request: Request, db: number): boolean {
    for (const selector of this.#selectors) if (concerns(selector, request, db)) return true;
    return false;
  }
}

function selectorOf(rules: readonly string[]): Selector {
  const selector = new Selector(true);
  for (const rule of rules.filter((each) => each !== '')) {
    const refusal = selector.apply(rule);
    if (!selector.hasAllChannels || /^&(?!\*$)/.test(rule)) throw new Error(`Error in audit-commands rule '${rule}': channels cannot be selected`);
    if (refusal !== undefined) throw new Error(`Error in audit-commands rule '${rule}': ${refusal}`);
  }
  return selector;
}
