/**
 * The commands that change definitions. They hold every shard, so each has one place among all other commands, and they do nothing
 * where there is nothing to do, so they can be repeated. Clients' commands are checked on the main thread and end here.
 */
import type { Call } from '../../../commands/call/call.ts';
import { emitCommands } from '../../../persistence/rdb/index-definitions.ts';
import type { Handler } from '../../family-code.ts';
import { createWords } from '../create-words.ts';
import { definitionEffects } from '../index-rows.ts';
import { argumentsMax } from '../query/limits.ts';
import { type Definition, definitionNamed, type Dictionary, dictionaryNamed, fieldNamed, type IndexDefinition, indexesIn, isDictionary } from '../schema.ts';
import { noKeyPermission, SearchError } from '../search-error.ts';
import { groupsOf, withGroup } from '../text/synonyms.ts';
import { lowerCase } from '../text/words.ts';
import { parseAlter, parseCreate, withFields } from './parse.ts';
import { readSerialized } from './rdb-codec.ts';
import { parseVersion } from './version.ts';

/** Returns the definitions after the change, which are the same array if nothing changes. */
type Change<Of = IndexDefinition> = (before: readonly Of[], words: readonly string[], call: Call) => readonly Of[];

const create: Change = (before, words, call) => {
  const definition = parseCreate(words);
  if (before.some(({ name }) => name === definition.name)) return before;
  // While a log is loaded there are no news, and the keys that it brings are found by a scan only.
  return [...before, call.news === undefined ? withInitialScan(definition) : definition];
};

/** Redis sends its definitions in this form to a node that imports slots, and that node to its replicas. */
const restore: Change = (before, [what, version, payload]) => {
  if (what!.toUpperCase() !== 'SCHEMA') throw new SearchError('ERR syntax error');
  const definition = readSerialized(payload!, Number(version));
  if (before.some(({ name }) => name === definition.name)) return before;
  return [...before, { ...definition, aliases: definition.aliases.filter((alias) => !before.some(({ aliases }) => aliases.includes(alias))) }];
};

const alter: Change = (before, [name, ...words]) => {
  const old = definitionNamed(before, name!);
  const added = old === undefined ? [] : parseAlter(words, old).filter((field) => fieldNamed(old, field.name) === undefined);
  return added.length === 0 ? before : before.with(before.indexOf(old!), { ...withInitialScan(withFields(old!, added)), id: 0 });
};

const drop: Change = (before, [name]) => {
  const old = definitionNamed(before, name!);
  return old === undefined ? before : before.filter((each) => each !== old);
};

const addAlias: Change = (before, [alias, name]) => {
  const owner = before.find((each) => each.name === name);
  if (owner === undefined || before.some(({ aliases }) => aliases.includes(alias!))) return before;
  return before.with(before.indexOf(owner), { ...owner, aliases: [...owner.aliases, alias!] });
};

const deleteAlias: Change = (before, [alias]) => {
  const owner = before.find(({ aliases }) => aliases.includes(alias!));
  return owner === undefined ? before : before.with(before.indexOf(owner), { ...owner, aliases: owner.aliases.filter((each) => each !== alias) });
};

/** Unless told not to, the index is built again, so that the keys which it has are found by the new synonyms. */
const addSynonyms: Change = (before, [name, group, ...words]) => {
  const old = definitionNamed(before, name!);
  const skipsScan = words[0]!.toUpperCase() === 'SKIPINITIALSCAN';
  const known = old?.synonyms ?? [];
  const synonyms = withGroup(known, group!, words.slice(skipsScan ? 1 : 0).map(lowerCase));
  if (old === undefined || synonyms === known) return before;
  return before.with(before.indexOf(old), skipsScan ? { ...old, synonyms } : { ...withInitialScan(old), synonyms, id: 0 });
};

const changingWords = (isAdded: boolean): Change<Dictionary> => (before, [name, ...given]) => {
  const old = dictionaryNamed(before, name!);
  const all = new Set(old?.words);
  for (const word of given) all[isAdded ? 'add' : 'delete'](word);
  if (all.size === (old?.words.length ?? 0)) return before;
  return [...before.filter((each) => each !== old), ...(all.size === 0 ? [] : [{ name: name!, id: 0, prefixes: [] as const, words: [...all].toSorted() }])];
};

const handlers: Record<string, Handler> = {
  [definitionEffects.create]: handlerOf(create, (words) => [[definitionEffects.create, ...words]]),
  '_FT._RESTOREIFNX': handlerOf(restore, (_, after) => commandsOf(after.at(-1)!)),
  [definitionEffects.alter]: handlerOf(alter, (words) => [[definitionEffects.alter, ...words]]),
  [definitionEffects.drop]: handlerOf(drop, dropEffects),
  '_FT._DROPIFX': handlerOf(drop, dropEffects),
  [definitionEffects.addAlias]: handlerOf(addAlias, (words) => [[definitionEffects.addAlias, ...words]]),
  [definitionEffects.deleteAlias]: handlerOf(deleteAlias, (words) => [[definitionEffects.deleteAlias, ...words]]),
};

export const effectHandlers: Readonly<Record<string, Handler>> = {
  ...Object.fromEntries(Object.entries(handlers).flatMap(([name, handler]) => [name, name.slice(1)].map((each) => [each.toLowerCase(), handler]))),
  '_ft.aliasupdate': handlerOf(
    (before, words, call) => addAlias(deleteAlias(before, words, call), words, call),
    (words) => [[definitionEffects.deleteAlias, words[0]!], [definitionEffects.addAlias, ...words]],
  ),
  '_ft.synupdate': handlerOf(addSynonyms, (words) => [[definitionEffects.addSynonyms, ...words]]),
  '_ft.dictadd': anyHandlerOf(ofKind(changingWords(true), (all) => all.filter(isDictionary)), (words) => [[definitionEffects.addWords, ...words]]),
  '_ft.dictdel': anyHandlerOf(ofKind(changingWords(false), (all) => all.filter(isDictionary)), (words) => [[definitionEffects.deleteWords, ...words]]),
  '_ft._setversion': handlerOf(
    (before, [version]) => {
      if (parseVersion(version!) === undefined) throw new SearchError('ERR syntax error');
      return [...before];
    },
    (words) => [[definitionEffects.setVersion, ...words]],
    ([version]) => version,
  ),
};

/** Returns the commands that make a dictionary again, or an index from all of its keys. */
export function commandsOf(definition: Definition): string[][] {
  if (isDictionary(definition)) return inPieces([definitionEffects.addWords, definition.name], definition.words);
  return [
    [definitionEffects.create, ...createWords(withInitialScan(definition))],
    ...definition.aliases.map((alias) => [definitionEffects.addAlias, alias, definition.name]),
    ...groupsOf(definition.synonyms).flatMap(([group, words]) => inPieces([definitionEffects.addSynonyms, definition.name, group], words)),
  ];
}

/** Returns commands with the same head, none of which has more arguments than a client may send. */
export function inPieces(head: readonly string[], words: readonly string[]): string[][] {
  const size = argumentsMax - head.length;
  return Array.from({ length: Math.ceil(words.length / size) }, (_, i) => [...head, ...words.slice(i * size, (i + 1) * size)]);
}

function withInitialScan(definition: IndexDefinition): IndexDefinition {
  return { ...definition, options: definition.options.filter((option) => option !== 'SKIPINITIALSCAN') };
}

function dropEffects([name]: readonly string[]): string[][] {
  return [[definitionEffects.drop, name!, '_FORCEKEEPDOCS']];
}

type EffectsOf = (words: readonly string[], after: readonly Definition[]) => string[][];
type VersionOf = (words: readonly string[]) => string | undefined;

/** Makes of a change of the definitions that `select` gives one of all. Those come last. */
function ofKind<Of extends Definition>(change: Change<Of>, select: (all: readonly Definition[]) => readonly Of[]): Change<Definition> {
  return (all, words, call) => {
    const before = select(all);
    const after = change(before, words, call);
    const selected = new Set<Definition>(before);
    return after === before ? all : [...all.filter((each) => !selected.has(each)), ...after];
  };
}

function handlerOf(change: Change, effectsOf: EffectsOf, versionOf?: VersionOf): Handler {
  return anyHandlerOf(ofKind(change, indexesIn), effectsOf, versionOf);
}

function anyHandlerOf(change: Change<Definition>, effectsOf: EffectsOf, versionOf?: VersionOf): Handler {
  return (call) => {
    const { definitions, userOfClient } = call.control;
    // A user with restrictions has to send FT.CREATE and its kind, which check their rights.
    if (call.news !== undefined && userOfClient[call.connection] !== 0) return call.fail(noKeyPermission);
    const words = Array.from({ length: call.argc - 1 }, (_, i) => call.latin1(i + 1));
    const before = definitions.all as readonly Definition[];
    try {
      const after = change(before, words, call);
      if (after === before) return call.reply.ok();
      if (!definitions.replace(after, versionOf?.(words))) throw new SearchError('There is no room for more definitions of indexes');
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      return call.fail(error.message);
    }
    call.effects.changeFunctions?.();
    call.effects.beginTransaction();
    emitCommands(call.effects, effectsOf(words, definitions.all as readonly Definition[]));
    call.effects.endTransaction();
    call.changes++;
    // The next commands of a transaction have to note their keys for a first index.
    call.host.watchesChanged();
    return call.reply.ok();
  };
}
