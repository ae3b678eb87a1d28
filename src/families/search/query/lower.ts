/** Makes of a parsed query what shards evaluate: each word gets its fields, and becomes the union of itself, its stem and its sound. */
import type { Query, TermMatch } from '../query-tree.ts';
import type { IndexDefinition, TextField } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { synonymTerms } from '../text/synonyms.ts';
import { phoneticTerms, stemOf } from '../text/words.ts';
import { type Attributes, metersPerUnit, type Range, type Syntax } from './syntax.ts';

/** What a node inherits from the command's options and from the nodes above it. */
export interface Scope extends Omit<Attributes, 'weight'> {
  readonly index: IndexDefinition;
  readonly language: string;
  readonly isVerbatim: boolean;
  readonly affixBytesMin: number;
  /** The one kind of expansion that EXPANDER has asked for. */
  readonly expander?: string;
}

export interface Expansion {
  readonly term: string;
  /** Absent for all TEXT fields. */
  readonly fields: readonly string[] | undefined;
}

type Text = Extract<Syntax, { kind: 'text' }>;
type ExpandedFields = Readonly<Record<'stemmed' | 'phonetic', Expansion['fields']>>;

const expandedFields = new WeakMap<object, ExpandedFields>();
const none: Query = { kind: 'none' };

export function lower(node: Syntax, outer: Scope): Query {
  const scope = scopeOf(node, outer);
  if (node.kind === 'text') return lowerText(node, scope);
  const query = lowerUnweighted(node, scope);
  return node.weight === undefined ? query : { ...query, weight: node.weight };
}

export function scopeOf({ fields, isPhonetic }: Syntax, outer: Scope): Scope {
  if (fields === undefined && isPhonetic === undefined) return outer;
  return {
    ...outer,
    ...(isPhonetic !== undefined && { isPhonetic }),
    ...(fields && { fields: fields.filter((name) => outer.fields?.includes(name) ?? true) }),
  };
}

/** Returns the terms that are searched beside a word. */
export function expansionsOf({ match: { text }, isExpandable }: Text, scope: Scope): Expansion[] {
  if (isExpandable !== true || scope.isVerbatim) return [];
  const { stemmed, phonetic } = expandedFieldsOf(scope);
  const expands = (expander: string): boolean => (scope.expander ?? expander) === expander;
  if (scope.isPhonetic === true && phonetic?.length === 0) throw new SearchError('field does not support phonetics');
  const stem = stemmed?.length === 0 || !expands('SBSTEM') ? undefined : stemOf(text, scope.language);
  return [
    ...(stem === undefined ? [] : stem === text ? [`+${stem}`] : [`+${stem}`, stem]).map((term) => ({ term, fields: stemmed })),
    ...(scope.isPhonetic === false || phonetic?.length === 0 || !expands('PHONETIC') ? [] : phoneticTerms(text)).map((term) => ({ term, fields: phonetic })),
    ...(expands('SYNONYM') ? synonymTerms(scope.index.synonyms, text) : []).map((term) => ({ term, fields: scope.fields })),
  ];
}

/** Is computed once for each list of fields, not for each word. */
function expandedFieldsOf({ index, fields: names }: Scope): ExpandedFields {
  let expanded = expandedFields.get(names ?? index);
  if (expanded === undefined) {
    const chosen = names && new Set(names);
    const fields = index.fields.filter((field): field is TextField => field.type === 'TEXT' && (chosen?.has(field.name) ?? true));
    const having = (test: (field: TextField) => boolean): Expansion['fields'] =>
      (fields.length > 0 && fields.every(test) ? names : fields.filter(test).map(({ name }) => name));
    expanded = { stemmed: having(({ flags }) => !flags.includes('NOSTEM')), phonetic: having(({ phonetic }) => phonetic !== undefined) };
    expandedFields.set(names ?? index, expanded);
  }
  return expanded;
}

function lowerUnweighted(node: Exclude<Syntax, Text>, scope: Scope): Query {
  switch (node.kind) {
    case 'and':
    case 'phrase': {
      const [slop, isInOrder] = node.kind === 'phrase' ? [0, true] : [node.slop ?? scope.slop ?? -1, node.isInOrder ?? scope.isInOrder ?? false];
      if ((slop >= 0 || isInOrder) && scope.index.options.includes('NOOFFSETS')) throw new SearchError('Phrases, SLOP and INORDER need an index without NOOFFSETS');
      return { kind: 'and', children: node.children.map((child) => lower(child, scope)), ...(slop >= 0 && { slop }), ...(isInOrder && { isInOrder }) };
    }
    case 'or':
      return { kind: 'or', children: node.children.map((child) => lower(child, scope)) };
    case 'not':
    case 'optional':
      return { kind: node.kind, child: lower(node.child, scope) };
    case 'tags':
      return anyOf(node.tags.filter(({ match }) => !isTooShort(match, scope)).map(({ match }) => ({ kind: 'tag', field: node.field, match })));
    case 'range':
      return lowerRange(node);
    case 'circle':
      return { kind: 'circle', field: node.field, longitude: node.longitude, latitude: node.latitude, radiusMeters: Math.min(node.radius * metersPerUnit[node.unit], Number.MAX_VALUE) };
    default:
      return node;
  }
}

/** As in Redis, the weight of a word does not reach its stem. */
function lowerText(node: Text, scope: Scope): Query {
  const { match, weight } = node;
  const { fields } = scope;
  if (fields?.length === 0 || isTooShort(match, scope)) return none;
  return anyOf([
    { kind: 'text', match, ...(fields && { fields }), ...(weight !== undefined && { weight }) },
    ...expansionsOf(node, scope).map(({ term, fields: some }): Query => ({ kind: 'text', match: { how: 'exact', text: term }, ...(some && { fields: some }) })),
  ]);
}

/** JSON has no infinity, so an infinite bound is absent, or is the largest number and the opposite about including it. */
function lowerRange({ field, min, max, excludesMin, excludesMax }: Range): Query {
  if ((min === Infinity && excludesMin) || (max === -Infinity && excludesMax)) return none;
  const from = Number.isFinite(min) ? { min, excludesMin } : (min > 0 || excludesMin) && { min: Math.sign(min) * Number.MAX_VALUE, excludesMin: min > 0 };
  const to = Number.isFinite(max) ? { max, excludesMax } : (max < 0 || excludesMax) && { max: Math.sign(max) * Number.MAX_VALUE, excludesMax: max < 0 };
  return { kind: 'range', field, ...from, ...to };
}

function isTooShort({ how, text }: TermMatch, { affixBytesMin }: Scope): boolean {
  return (how === 'prefix' || how === 'suffix' || how === 'infix') && text.length < affixBytesMin;
}

function anyOf(children: readonly Query[]): Query {
  return children.length > 1 ? { kind: 'or', children } : children[0] ?? none;
}
