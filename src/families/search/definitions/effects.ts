/**
 * The commands that change definitions. They hold every shard, so each has one place among all other commands, and they do nothing
 * where there is nothing to do, so they can be repeated. Clients' commands are checked on the main thread and end here.
 */
import type { Call } from '../../../commands/call/call.ts';
import { emitCommands } from '../../../persistence/rdb/index-definitions.ts';
import type { Handler } from '../../family-code.ts';
import { createWords } from '../create-words.ts';
import { definitionEffects } from '../index-rows.ts';
import { definitionNamed, fieldNamed, type IndexDefinition } from '../schema.ts';
import { noKeyPermission, SearchError } from '../search-error.ts';
import { parseAlter, parseCreate, withFields } from './parse.ts';
import { readSerialized } from './rdb-codec.ts';
import { parseVersion } from './version.ts';

type Definitions = readonly IndexDefinition[];
/** Returns the definitions after the change, which are the same array if nothing changes. */
type Change = (before: Definitions, words: readonly string[], call: Call) => Definitions;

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
  '_ft._setversion': handlerOf(
    (before, [version]) => {
      if (parseVersion(version!) === undefined) throw new SearchError('ERR syntax error');
      return [...before];
    },
    (words) => [[definitionEffects.setVersion, ...words]],
    ([version]) => version,
  ),
};

/** Returns the commands that make an index again from all of its keys. */
export function commandsOf(definition: IndexDefinition): string[][] {
  return [
    [definitionEffects.create, ...createWords(withInitialScan(definition))],
    ...definition.aliases.map((alias) => [definitionEffects.addAlias, alias, definition.name]),
  ];
}

function withInitialScan(definition: IndexDefinition): IndexDefinition {
  return { ...definition, options: definition.options.filter((option) => option !== 'SKIPINITIALSCAN') };
}

function dropEffects([name]: readonly string[]): string[][] {
  return [[definitionEffects.drop, name!, '_FORCEKEEPDOCS']];
}

function handlerOf(change: Change, effectsOf: (words: readonly string[], after: Definitions) => string[][], versionOf?: (words: readonly string[]) => string | undefined): Handler {
  return (call) => {
    const { definitions, userRules } = call.control;
    // A user with restrictions has to send FT.CREATE and its kind, which check their rights.
    if (call.news !== undefined && userRules.userOfClient[call.connection] !== 0) return call.fail(noKeyPermission);
    const words = Array.from({ length: call.argc - 1 }, (_, i) => call.latin1(i + 1));
    const before = definitions.all as Definitions;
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
    emitCommands(call.effects, effectsOf(words, definitions.all as Definitions));
    call.effects.endTransaction();
    call.changes++;
    // The next commands of a transaction have to note their keys for a first index.
    call.host.watchesChanged();
    return call.reply.ok();
  };
}
