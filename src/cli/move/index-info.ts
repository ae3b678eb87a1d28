/** Reads indexes and dictionaries from a server that gives no snapshot. The reply to FT.INFO is turned back into FT.CREATE. */
import type { Index } from './indexes.ts';
import { pairsIn, type Value } from './resp-reader.ts';
import type { Side } from './side.ts';

type Words = readonly (string | number)[];

/** The options of FT.CREATE, by their names in FT.INFO. */
const indexOptions = {
  filter: 'FILTER', default_language: 'LANGUAGE', language_field: 'LANGUAGE_FIELD', default_score: 'SCORE', score_field: 'SCORE_FIELD', payload_field: 'PAYLOAD_FIELD',
} as const;
/** The options of a field that have a value, and those that have none, in the order that FT.CREATE wants. */
const valuedOptions = ['WEIGHT', 'PHONETIC', 'SEPARATOR'];
const flags = ['NOSTEM', 'CASESENSITIVE', 'WITHSUFFIXTRIE', 'INDEXEMPTY', 'INDEXMISSING', 'SORTABLE', 'UNF', 'NOINDEX'];
const vectorOptions = { data_type: 'TYPE', dim: 'DIM', distance_metric: 'DISTANCE_METRIC', M: 'M', ef_construction: 'EF_CONSTRUCTION' } as const;
const wordsPerCommand = 1000;

/** Is told of a part of an index that the server does not give. */
type Note = (text: string, part: 'aliases' | 'synonyms') => void;

export async function askForIndex(source: Side, name: string, note: Note): Promise<Index> {
  const node = source.nodes[0]!;
  const create = createCommandOf(await source.call(node, 0, 'FT.INFO', name));
  const aliases = await source.tryCall(node, 0, 'FT.ALIASLIST', name) as readonly string[] | undefined;
  if (aliases === undefined) {
    note(`${source.name} does not tell the aliases of its indexes: add those with FT.ALIASADD`, 'aliases');
  }
  const synonyms = await source.tryCall(node, 0, 'FT.SYNDUMP', name);
  if (synonyms === undefined) note(`${source.name} does not allow FT.SYNDUMP, so synonyms are left out`, 'synonyms');
  const pairs = [...pairsIn(synonyms)].flatMap(([word, groups]) => (groups as Words).map((group) => ({ group: String(group), word })));
  const additions = [...Map.groupBy(pairs, ({ group }) => group)]
    .flatMap(([group, members]) => inCommands(['FT.SYNUPDATE', name, group], members.map(({ word }) => word)));
  return { name, create, aliases: aliases ?? [], additions };
}

export async function askForDictionary(source: Side, name: string): Promise<Index> {
  const words = await source.call(source.nodes[0]!, 0, 'FT.DICTDUMP', name) as readonly string[];
  return { name, create: [], aliases: [], additions: inCommands(['FT.DICTADD', name], words) };
}

function inCommands(head: readonly string[], words: readonly string[]): string[][] {
  const length = Math.ceil(words.length / wordsPerCommand);
  return Array.from({ length }, (_, i) => [...head, ...words.slice(i * wordsPerCommand, (i + 1) * wordsPerCommand)]);
}

function createCommandOf(reply: Value): string[] {
  const info = pairsIn(reply);
  const definition = pairsIn(info.get('index_definition'));
  const prefixes = (definition.get('prefixes') as Words | undefined ?? []).filter((prefix) => prefix !== '');
  const stopWords = info.get('stopwords_list') as Words | undefined;
  return [
    'FT.CREATE', info.get('index_name') as string, 'ON', definition.get('key_type') as string,
    ...(prefixes.length === 0 ? [] : ['PREFIX', prefixes.length, ...prefixes]),
    ...optionsOf(definition, indexOptions),
    ...info.get('index_options') as Words | undefined ?? [],
    ...(stopWords === undefined ? [] : ['STOPWORDS', stopWords.length, ...stopWords]),
    'SCHEMA', ...(info.get('attributes') as readonly Words[]).flatMap(fieldOf),
  ].map(String);
}

/** `words` are the identifier, the name and the type, each behind a label, and then the options. */
function fieldOf(words: Words): Words {
  const [, identifier, , name, , type, ...rest] = words;
  const head = [identifier!, 'AS', name!, type!];
  const given = flags.filter((flag) => rest.includes(flag) && (flag !== 'UNF' || type !== 'NUMERIC'));
  if (type === 'VECTOR') {
    const facts = pairsIn(rest);
    const options = optionsOf(facts, vectorOptions);
    return [...head, facts.get('algorithm') as string, options.length, ...options, ...given];
  }
  const valued = rest.flatMap((word, at) => (valuedOptions.includes(String(word)) && rest[at + 1] !== '' ? [word, rest[at + 1]!] : []));
  return [...head, ...valued, ...given];
}

function optionsOf(facts: ReadonlyMap<string, Value>, options: Readonly<Record<string, string>>): Words {
  return Object.entries(options).flatMap(([name, option]) => (facts.has(name) ? [option, facts.get(name) as string | number] : []));
}
