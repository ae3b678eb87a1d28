/** The sets of rights that a user or a role has. The first one has the rules that are not in parentheses. */
import { byteText, fromBytes } from '../base/text-file.ts';
import { quoteWord, splitWords } from '../base/words.ts';
import { ruleErrors } from '../protocol/acl-errors.ts';
import { Selector } from './selector.ts';

export type SelectorList = readonly Selector[];

/**
 * Applies a rule to the list, in place. Returns the reason if that is not possible. `hasAllChannels` is the setting
 * acl-pubsub-default.
 */
export function applyRule(selectors: Selector[], rule: string, hasAllChannels: boolean): string | undefined {
  if (rule === '') return undefined;
  if (rule.toLowerCase() === 'clearselectors') return void selectors.splice(1);
  if (!rule.startsWith('(') || !rule.endsWith(')')) return selectors[0]!.apply(rule);
  const added = new Selector(hasAllChannels);
  const words = splitWords(fromBytes(rule.slice(1, -1)));
  if (words === undefined) return ruleErrors.syntax;
  for (const word of words) {
    const refusal = added.apply(byteText(word));
    if (refusal !== undefined) return refusal;
  }
  selectors.push(added);
  return undefined;
}

/** Returns the rules that would make this list again. */
export function describeSelectors([root, ...others]: SelectorList): string {
  return [root!.describe(), ...others.map(inParentheses)].join(' ');
}

/** Returns a selector as it stands in a line. A rule that would end it, or be read without its quotes, is quoted. */
function inParentheses(selector: Selector): string {
  const rules = selector.describe().split(' ').map((rule) => (/["']|\)$/.test(rule) ? quoteWord(fromBytes(rule)) : rule));
  return `(${rules.join(' ')})`;
}

/**
 * Returns the rules in these words. A rule in parentheses may take several words. If a parenthesis stays open, the position of
 * its word is returned instead.
 */
export function joinSelectors(words: readonly string[]): readonly string[] | number {
  const rules: string[] = [];
  let open = -1;
  for (const [i, word] of words.entries()) {
    if (open < 0 && word.startsWith('(') && !word.endsWith(')')) open = i;
    else if (open < 0) rules.push(word);
    else if (word.endsWith(')')) {
      rules.push(words.slice(open, i + 1).join(' '));
      open = -1;
    }
  }
  return open < 0 ? rules : open;
}
