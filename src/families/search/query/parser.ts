/**
 * Parses a query by recursive descent. The dialects differ in what binds more tightly:
 *
 *              dialect 2                       dialect 1
 *   query      union [=> [KNN ...]]            sequence
 *   union      sequence { '|' sequence }       unit { '|' unit }
 *   sequence   unit { unit }                   union { union }
 *   unit       - unit, ~ unit, @field: unit    - sequence, ~ sequence, @field: union, and a run of plain words is one unit
 *
 * A part that has only stop words is undefined, and is left out of what contains it.
 */
import type { TermMatch } from '../query-tree.ts';
import type { IndexDefinition } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { lowerCase, segmentsOf, wordsOf } from '../text/words.ts';
import { attributeList, isAtAttributes, meaningOf } from './attributes.ts';
import { bracketClause, comparisonClause, missingClause, requireIndexEmpty, tagClause } from './field-clauses.ts';
import type { Token } from './lexer.ts';
import { depthMax } from './limits.ts';
import { QueryReader, type QuerySettings } from './query-reader.ts';
import type { ParsedQuery, Syntax } from './syntax.ts';
import { nearestClause } from './vector-clauses.ts';

type Part = Syntax | undefined;

const unitStarts = new Set<Token['kind']>(['word', 'number', 'parameter', 'quoted', 'wildcard', 'field', '(', '-', '~', '%', '"']);
const fuzzyDistanceMax = 3;

export function parseQuery(query: string, index: IndexDefinition, settings: QuerySettings): ParsedQuery {
  return new Parser(new QueryReader(query, index, settings)).query();
}

class Parser {
  readonly #reader: QueryReader;
  #depth = 0;
  /** The number of `@field:` around the current token. Only text may stand there in dialect 2. */
  #textScopes = 0;

  constructor(reader: QueryReader) {
    this.#reader = reader;
  }

  query(): ParsedQuery {
    const reader = this.#reader;
    const { distances } = reader;
    if (reader.is('end')) return { root: undefined, distances };
    const root = this.#clauses();
    // Redis wants parentheses around a filter of several parts, which LangChain does not write.
    const nearest = reader.is('=>') && !reader.isFirstDialect ? nearestClause(reader) : undefined;
    if (reader.is('=>') && root?.kind !== 'all') reader.next();
    reader.expect('end');
    return { root, distances, ...(nearest && { nearest }) };
  }

  #clauses(): Part {
    return this.#reader.isFirstDialect ? this.#sequenceOfUnions() : this.#unionOfSequences();
  }

  #unionOfSequences(): Part {
    const parts = [this.#sequenceOfUnits()];
    while (this.#reader.accept('|')) parts.push(this.#sequenceOfUnits());
    return joined('or', parts);
  }

  #sequenceOfUnits(): Part {
    const parts = [this.#unit()];
    while (unitStarts.has(this.#reader.token.kind)) parts.push(this.#unit());
    return joined('and', parts);
  }

  #sequenceOfUnions(stops = ''): Part {
    const reader = this.#reader;
    const parts = [this.#unionOfUnits()];
    while (unitStarts.has(reader.token.kind) && !stops.includes(reader.token.kind)) parts.push(this.#unionOfUnits());
    return joined('and', parts);
  }

  #unionOfUnits(): Part {
    const parts = [this.#unit()];
    while (this.#reader.accept('|')) parts.push(this.#unit());
    return joined('or', parts);
  }

  #unit(): Part {
    const reader = this.#reader;
    if (++this.#depth > depthMax) throw new SearchError(`Query is nested more than ${depthMax} levels deep`);
    let part = this.#bareUnit();
    while (isAtAttributes(reader) && part?.kind !== 'all') {
      for (const meaning of attributeList(reader).map(meaningOf)) part &&= { ...part, ...meaning };
    }
    this.#depth--;
    return part;
  }

  #bareUnit(): Part {
    const reader = this.#reader;
    const { isFirstDialect } = reader;
    if (reader.accept('-')) return wrapped('not', isFirstDialect ? this.#sequenceOfUnions('-~"') : this.#unit());
    if (reader.accept('~')) return wrapped('optional', isFirstDialect ? this.#sequenceOfUnions('~') : this.#unit());
    if (reader.accept('(')) {
      const part = this.#clauses();
      reader.expect(')');
      return part;
    }
    if (reader.is('field') && (isFirstDialect || this.#textScopes === 0)) return this.#fieldClause();
    if (this.#textScopes === 0 && (!isFirstDialect || this.#depth === 1) && reader.accept('*')) {
      reader.countTerms();
      return { kind: 'all' };
    }
    if (!isFirstDialect && reader.isAtKeyword('ISMISSING') && reader.isFollowedBy('(')) return missingClause(reader);
    return this.#text();
  }

  #fieldClause(): Part {
    const reader = this.#reader;
    const names = [reader.next()];
    reader.field(names[0]!);
    if (reader.is('comparison')) return comparisonClause(reader, names[0]!);
    while (reader.accept('|')) names.push(reader.expect('word'));
    reader.expect(':');
    if (names.length === 1 && reader.is('{')) return tagClause(reader, names[0]!);
    if (names.length === 1 && reader.is('[')) return bracketClause(reader, names[0]!);
    reader.countTerms(names.length - 1);
    this.#textScopes++;
    const part = reader.isFirstDialect ? this.#unionOfUnits() : this.#unit();
    this.#textScopes--;
    const fields = names.flatMap((name) => reader.field(name, 'TEXT') ?? []);
    if (part?.kind === 'text' && part.match.text === '') requireIndexEmpty(fields);
    return part && { ...part, fields: fields.map(({ name }) => name).filter((name) => part.fields?.includes(name) ?? true) };
  }

  #text(): Part {
    const reader = this.#reader;
    const pattern = reader.pattern();
    if (pattern !== undefined) return this.#term({ ...pattern, text: lowerCase(pattern.text) });
    if (reader.is('%')) return this.#fuzzy();
    if (reader.is('quoted')) {
      const { text } = reader.next();
      return text === '' ? this.#term({ how: 'exact', text }) : this.#phrase(wordsOf(text, reader.stopWords, reader.language));
    }
    if (reader.isFirstDialect && reader.accept('"')) {
      const words = [lowerCase(reader.plainTerm())];
      while (!reader.accept('"')) words.push(lowerCase(reader.plainTerm()));
      return this.#phrase(words.flatMap((word) => this.#partsOf(word)));
    }
    const words = [this.#word()];
    while (reader.isFirstDialect && reader.isAtPlainTerm()) words.push(this.#word());
    return joined('and', words);
  }

  #word(): Part {
    const reader = this.#reader;
    const isNumber = reader.is('number');
    const text = lowerCase(reader.plainTerm());
    reader.countTerms();
    return joined('and', this.#partsOf(text).map((word) => {
      reader.countWord();
      return { kind: 'text', match: { how: 'exact', text: word }, isExpandable: !isNumber && word !== '' };
    }));
  }

  /** Returns the words of a term other than stop words, which are several only in Chinese. */
  #partsOf(term: string): string[] {
    const { language, stopWords } = this.#reader;
    const words = language === 'chinese' ? segmentsOf(term).filter(({ isWord }) => isWord).map(({ text }) => text) : [term];
    return words.filter((word) => !stopWords.has(word));
  }

  #phrase(words: readonly string[]): Part {
    return joined('phrase', words.map((text) => this.#term({ how: 'exact', text })));
  }

  #fuzzy(): Syntax {
    const reader = this.#reader;
    let distance = 0;
    while (distance < fuzzyDistanceMax && reader.accept('%')) distance++;
    const text = lowerCase(reader.scanned(reader.plainTerm()));
    for (let i = 0; i < distance; i++) reader.expect('%');
    return this.#term({ how: 'fuzzy', text, distance });
  }

  #term(match: TermMatch): Syntax {
    this.#reader.countTerms();
    return { kind: 'text', match };
  }
}

function joined(kind: 'and' | 'or' | 'phrase', parts: readonly Part[]): Part {
  const children = parts.filter((part) => part !== undefined);
  return children.length > 1 ? { kind, children } : children[0];
}

function wrapped(kind: 'not' | 'optional', child: Part): Part {
  return child && { kind, child };
}
