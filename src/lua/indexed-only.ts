/** Finds the globals with which a text does nothing but read single items, such as `KEYS[1]`. */
import { partsOf } from './syntax-parts.ts';
import type { Expression, Statement } from './syntax-tree.ts';

/** Returns those of `names` that are used in no other way, or not at all. */
export function indexedOnly(block: readonly Statement[], names: readonly string[]): string[] {
  const left = new Set(names);
  look(block, left);
  return [...left];
}

function look(node: object, left: Set<string>): void {
  if (Array.isArray(node)) {
    for (const each of node) if (typeof each === 'object' && each !== null) look(each as object, left);
    return;
  }
  const part = node as Expression | Statement;
  if (part.kind === 'global') left.delete(part.name);
  if (part.kind === 'index' && isItem(part)) return;
  if (part.kind === 'assign') for (const target of part.targets) if (isItem(target)) left.delete(target.object.name);
  for (const each of partsOf(part)) look(each, left);
}

function isItem(expression: Expression): expression is Expression & { readonly object: { readonly name: string } } {
  if (expression.kind !== 'index' || expression.object.kind !== 'global') return false;
  return expression.key.kind === 'number' && Number.isSafeInteger(expression.key.value) && expression.key.value > 0;
}
