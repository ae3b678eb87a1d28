/** Reads the arguments of FT.SPELLCHECK. Shards are asked for each word of the query, and then for the terms near it. */
import type { Query } from '../query-tree.ts';
import type { IndexDefinition } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import type { Settings } from '../settings.ts';
import { Arguments } from './arguments.ts';
import { patternBytesMax, scansMax } from './limits.ts';
import { readCount } from './numbers.ts';
import { QueryOptions } from './query-options.ts';
import type { Plan } from './search-plan.ts';
import type { Syntax } from './syntax.ts';

export interface SpellPlan extends Plan {
  readonly index: IndexDefinition;
  readonly words: readonly string[];
  readonly distance: number;
  /** The names of dictionaries. */
  readonly included: readonly string[];
  readonly excluded: readonly string[];
}

const distanceMax = 4;
/** The most terms that are looked at for one word. */
const candidatesMax = 10_000;

export function planSpellCheck(index: IndexDefinition, [text, ...rest]: readonly string[], settings: Settings): SpellPlan {
  const args = new Arguments(rest);
  const options = new QueryOptions(index, settings);
  const [included, excluded]: [string[], string[]] = [[], []];
  let distance = 1;
  while (!args.isAtEnd) {
    if (args.accept('DISTANCE')) {
      distance = readCount(args.text('DISTANCE'));
      if (!(distance >= 1 && distance <= distanceMax)) throw new SearchError(`bad distance given, distance must be a natural number between 1 to ${distanceMax}`);
    } else if (args.accept('TERMS')) {
      const list = args.accept('INCLUDE') ? included : args.accept('EXCLUDE') ? excluded : undefined;
      if (list === undefined) throw new SearchError('bad format, exclude/include operation was not given');
      list.push(args.text('TERMS'));
    } else {
      options.read(args);
    }
  }
  const words = [...new Set(wordsIn(options.compile(text!).root))].filter(({ length }) => length > 0 && length <= patternBytesMax);
  if (words.length > scansMax) throw new SearchError(`FT.SPELLCHECK checks at most ${scansMax} words`);
  const children = words.map((word): Query => ({ kind: 'text', match: { how: 'fuzzy', text: word, distance } }));
  const exact = words.map((word): Query => ({ kind: 'text', match: { how: 'exact', text: word } }));
  return {
    index, words, distance, included, excluded, dialect: options.dialect, time: { ...options.time, isLenient: false },
    request: { index: index.name, query: { kind: 'or', children: [...exact, ...children] }, order: 'age', load: [], expansionsMax: candidatesMax },
  };
}

function wordsIn(node: Syntax | undefined): string[] {
  if (node === undefined) return [];
  if (node.kind === 'text') return node.match.how === 'exact' ? [node.match.text] : [];
  return ('children' in node ? node.children : 'child' in node ? [node.child] : []).flatMap(wordsIn);
}
