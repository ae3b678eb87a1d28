/**
 * Switches on a bug that the sources name in a comment above a statement. `// Bug switch NAME: skip.` leaves the
 * statement out. Any other word replaces the condition of an `if`, or the value of a `const` or a `return`.
 */
import { parseAst } from 'rolldown/parseAst';

interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly test?: SyntaxNode;
  readonly argument?: SyntaxNode;
  readonly declarations?: readonly { readonly init?: SyntaxNode }[];
}

const mark = /\/\/ Bug switch ([\w-]+): (\w+)\.$/gm;

export function switchesIn(source: string): string[] {
  return Array.from(source.matchAll(mark), ([, name]) => name!);
}

/** Returns the source with the bug in it. Throws if a switch does not fit the statement below it. */
export function switchOn(source: string, bug: string): string {
  return [...source.matchAll(mark)]
    .filter(([, name]) => name === bug)
    .reduceRight((code, { 2: word, index }) => {
      const [comments] = /^(?:\/\/.*\s*)+/.exec(code.slice(index))!;
      const statement = statementAt(parseAst(code, { lang: 'ts' }), index + comments.length);
      const value = statement?.test ?? statement?.argument ?? statement?.declarations?.[0]?.init;
      const replaced = word === 'skip' ? statement : value;
      if (!replaced) throw new Error(`The bug switch ${bug} does not fit the code below it`);
      return code.slice(0, replaced.start) + (word === 'skip' ? ';' : word) + code.slice(replaced.end);
    }, source);
}

function statementAt(tree: unknown, start: number): SyntaxNode | undefined {
  if (typeof tree !== 'object' || tree === null) return undefined;
  const node = tree as SyntaxNode;
  if (node.start === start && /(Statement|Declaration)$/.test(node.type)) return node;
  return Object.values(tree)
    .values()
    .map((child) => statementAt(child, start))
    .find((found) => found !== undefined);
}
