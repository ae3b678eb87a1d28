/** Finds the words of a text that the query has asked for: as themselves, by their stem, sound or synonyms. It puts tags around them, or cuts the text to them. */
import { highlightedWordsMax } from '../query/limits.ts';
import type { SearchRequest, Statistics, Summary } from '../query-tree.ts';
import type { IndexDefinition, TextField } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { isTermQuery, nodesOf } from '../statistics.ts';
import { synonymTerms } from '../text/synonyms.ts';
import { clauseEnd, defaultStopWords, phoneticTerms, segmentsOf, separatorAt, stemTerm, wordsOf } from '../text/words.ts';
import type { Steps } from './steps.ts';

interface Span {
  readonly from: number;
  readonly to: number;
}

interface Mark extends Span {
  /** The number of words before it. */
  readonly position: number;
  readonly word: string;
}

const wordsPerStep = 32;
/** As in Redis, found words that are so near are in one fragment, and a word of context stands for so many bytes. */
const [fragmentGapWords, wordBytes] = [8, 6];
const wordCharacter = /[\w\x80-\xff]/;

export class Highlighter {
  readonly #definition: IndexDefinition;
  readonly #stemmedBytesMin: number;
  readonly #request: SearchRequest;
  readonly #terms: ReadonlySet<string>;
  readonly #stopWords: ReadonlySet<string>;

  constructor({ definition, stemmedBytesMin }: { definition: IndexDefinition; stemmedBytesMin: number }, request: SearchRequest, { terms }: Statistics) {
    const nodes = nodesOf(request.query);
    const negated = new Set(nodes.flatMap((node) => (node.kind === 'not' ? nodesOf(node) : [])));
    this.#terms = new Set(nodes.filter(isTermQuery).flatMap((node, i) => (node.kind === 'text' && !negated.has(node) ? terms[i]!.map(([term]) => term) : [])));
    this.#definition = definition;
    this.#stemmedBytesMin = stemmedBytesMin;
    this.#request = request;
    this.#stopWords = new Set(definition.stopWords ?? defaultStopWords);
  }

  /** Returns the value of a hash's field as the reply is to show it. */
  *mark(path: string, text: string, language: string): Steps<string> {
    const { highlight, summary } = this.#request;
    const [tagged, cut] = [highlight, summary].map((wish) => wish && this.#definition.fields.find((each): each is TextField =>
      each.path === path && each.type === 'TEXT' && (wish.fields?.includes(each.name) ?? true)));
    const field = tagged ?? cut;
    if (field === undefined) return text;
    const marks = yield* this.#find(field, text, language);
    const [open, close] = tagged === undefined ? ['', ''] : highlight!.tags;
    let next = 0;
    const shown = ({ from, to }: Span): string => {
      let [marked, copiedTo] = ['', from];
      for (; next < marks.length && marks[next]!.to <= to; next++) {
        const mark = marks[next]!;
        if (mark.from < from) continue;
        marked += text.slice(copiedTo, mark.from) + open + text.slice(mark.from, mark.to) + close;
        copiedTo = mark.to;
      }
      return marked + text.slice(copiedTo, to);
    };
    if (cut === undefined) return shown({ from: 0, to: text.length });
    if (marks.length === 0) return oneLine(text.slice(0, headEnd(text, summary!.contextWords * summary!.fragmentCount * wordBytes)));
    return fragmentsOf(text, marks, summary!).map((span) => oneLine(shown(span)) + summary!.separator).join('');
  }

  *#find(field: TextField, text: string, language: string): Steps<Mark[]> {
    const isFound = (word: string): boolean => this.#terms.has(word)
      || (!field.flags.includes('NOSTEM') && this.#terms.has(stemTerm(word, language, this.#stemmedBytesMin) ?? word))
      || synonymTerms(this.#definition.synonyms, word).some((group) => this.#terms.has(group))
      || (field.phonetic !== undefined && phoneticTerms(word).some((code) => this.#terms.has(code)));
    const marks: Mark[] = [];
    let position = 0;
    for (const { from, to } of spansOf(text, language)) {
      if (++position % wordsPerStep === 0) yield;
      const word = wordsOf(text.slice(from, to), this.#stopWords).find(isFound);
      if (word !== undefined && marks.push({ from, to, position, word }) > highlightedWordsMax) throw new SearchError(`HIGHLIGHT is limited to ${highlightedWordsMax} words of a value`);
    }
    return marks;
  }
}

function* spansOf(text: string, language: string): Generator<Span, void> {
  for (let from = 0, to = 0; from < text.length; from = to + 1) {
    to = separatorAt(text, from);
    if (language !== 'chinese') yield { from, to };
    else while (from < to) for (const segment of segmentsOf(text.slice(from, clauseEnd(text, from, to)))) yield { from, to: from += segment.text.length };
  }
}

/** Returns the runs of found words that have the most different ones, in the order of the text and with their context. */
function fragmentsOf(text: string, marks: readonly Mark[], { fragmentCount, contextWords }: Summary): Span[] {
  const runs: Mark[][] = [];
  for (const [i, mark] of marks.entries()) {
    if (i > 0 && mark.position - marks[i - 1]!.position <= fragmentGapWords && mark.position - runs.at(-1)![0]!.position < contextWords) runs.at(-1)!.push(mark);
    else runs.push([mark]);
  }
  const chosen = runs.map((run) => ({ from: run[0]!.from, to: run.at(-1)!.to, variety: new Set(run.map(({ word }) => word)).size }))
    .toSorted((a, b) => b.variety - a.variety).slice(0, fragmentCount).toSorted((a, b) => a.from - b.from);
  const contextBytes = (contextWords >> 1) * wordBytes;
  const isInWord = (at: number): boolean => wordCharacter.test(text[at] ?? '');
  let shownTo = 0;
  return chosen.map((fragment, i) => {
    let [from, last] = [Math.max(shownTo, fragment.from - contextBytes), Math.min(chosen[i + 1]?.from ?? text.length - 1, fragment.to + contextBytes)];
    while (from < fragment.from && (isInWord(from - 1) || !isInWord(from))) from++;
    // As in Redis, the context ends with a word that a separator follows, or else with the separator behind the fragment.
    while (last > fragment.to && isInWord(last)) last--;
    while (last > fragment.to && !isInWord(last)) last--;
    return { from, to: shownTo = last === fragment.to && isInWord(last) ? last : last + 1 };
  });
}

/** Returns where a word ends within so many bytes, or else a character. */
function headEnd(text: string, bytes: number): number {
  if (text.length <= bytes) return text.length;
  let end = text.lastIndexOf(' ', bytes);
  if (end <= 0) for (end = bytes; end > 0 && (text.charCodeAt(end) & 0xc0) === 0x80;) end--;
  return end;
}

function oneLine(text: string): string {
  return text.replaceAll(/[\t-\r ]+/g, ' ');
}
