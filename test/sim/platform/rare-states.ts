/**
 * Counts the rare states that the sources name in comments of one line, such as `// Rare: the ring is full.` Above an `if` the state is
 * reached when the condition holds, and above any other statement when that runs. A real node pays nothing for it, and the name moves with its code.
 */
import { globSync, readFileSync } from 'node:fs';

/** Tells the counts of states from those of faults. */
export const statePrefix = 'reached: ';

const mark = /\/\/ Rare: (.*)\.\n\s*(?:((?:else )?if )\()?/g;

export function markedStates(): Set<string> {
  const sources = globSync(`${import.meta.dirname}/../../../src/**/*.ts`).toSorted().map((path) => readFileSync(path, 'utf8'));
  return new Set(sources.flatMap((source) => Array.from(source.matchAll(mark), ([, state]) => state!)));
}

/** Returns the source with a call of `simulator.reach` in place of each such comment. */
export function countStates(source: string): string {
  return [...source.matchAll(mark)].reduceRight((code, { 0: text, 1: state, 2: keyword, index }) => {
    const [before, after] = [code.slice(0, index), code.slice(index + text.length)];
    const call = `simulator.reach(${JSON.stringify(statePrefix + state!)}, `;
    if (keyword === undefined) return `${before}${call}true);\n${after}`;
    const end = conditionLength(after);
    return `${before}\n${keyword}(${call}${after.slice(0, end)})${after.slice(end)}`;
  }, source);
}

function conditionLength(code: string): number {
  let depth = 1;
  return code.matchAll(/[()]/g).find(([bracket]) => (depth += bracket === '(' ? 1 : -1) === 0)!.index;
}
