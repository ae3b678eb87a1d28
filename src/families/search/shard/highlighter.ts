/** Puts tags around the words of a text that the query has asked for, as themselves, by their stem or by their sound. */
import { highlightedWordsMax } from '../query/limits.ts';
import type { Highlight, Query, Statistics } from '../query-tree.ts';
import type { IndexDefinition, TextField } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { isTermQuery, nodesOf } from '../statistics.ts';
import { defaultStopWords, phoneticTerms, separatorAt, stemTerm, wordsOf } from '../text/words.ts';
import type { Steps } from './steps.ts';

const wordsPerStep = 32;

export class Highlighter {
  readonly #tags: Highlight['tags'];
  readonly #terms: ReadonlySet<string>;
  readonly #stopWords: ReadonlySet<string>;
  /** By their paths. */
  readonly #fields: ReadonlyMap<string, TextField>;

  constructor({ fields, stopWords = defaultStopWords }: IndexDefinition, highlight: Highlight, query: Query, { terms }: Statistics) {
    const nodes = nodesOf(query);
    const negated = new Set(nodes.flatMap((node) => (node.kind === 'not' ? nodesOf(node) : [])));
    this.#terms = new Set(nodes.filter(isTermQuery).flatMap((node, i) => (node.kind === 'text' && !negated.has(node) ? terms[i]!.map(([term]) => term) : [])));
    this.#tags = highlight.tags;
    this.#stopWords = new Set(stopWords);
    this.#fields = new Map(fields.flatMap((field) => (field.type === 'TEXT' && (highlight.fields?.includes(field.name) ?? true) ? [[field.path, field]] : [])));
  }

  /** Returns the value of a hash's field, with tags if the field is to have them. */
  *mark(path: string, text: string, language: string): Steps<string> {
    const field = this.#fields.get(path);
    if (field === undefined) return text;
    const isFound = (word: string): boolean => this.#terms.has(word)
      || (!field.flags.includes('NOSTEM') && this.#terms.has(stemTerm(word, language) ?? word))
      || (field.phonetic !== undefined && phoneticTerms(word).some((code) => this.#terms.has(code)));
    const [open, close] = this.#tags;
    let [marked, copiedTo] = ['', 0];
    for (let from = 0, to = 0, count = 1, markedCount = 0; from < text.length; from = to + 1) {
      to = separatorAt(text, from);
      if (count++ % wordsPerStep === 0) yield;
      if (!wordsOf(text.slice(from, to), this.#stopWords).some(isFound)) continue;
      if (++markedCount > highlightedWordsMax) throw new SearchError(`HIGHLIGHT is limited to ${highlightedWordsMax} words of a value`);
      marked += text.slice(copiedTo, from) + open + text.slice(from, to) + close;
      copiedTo = to;
    }
    return marked + text.slice(copiedTo);
  }
}
