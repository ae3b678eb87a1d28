/**
 * FT.CREATE, FT.ALTER, FT.DROPINDEX, aliases, synonyms and dictionaries. The main thread checks one change at a time, and then has the shards execute the
 * command that is logged for it (definitions/effects.ts).
 */
import { isDefect } from '../../base/assert.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import { Setting } from '../../channel/control.ts';
import { readOnlyReplica } from '../../protocol/replication-errors.ts';
import { parseAlter, parseCreate, withFields } from './definitions/parse.ts';
import type { Version } from './definitions/version.ts';
import { definitionEffects } from './index-rows.ts';
import { askAll, definitionsOf, openHits, type SearchNode, useOf } from './node.ts';
import { definitionNamed, type IndexDefinition } from './schema.ts';
import { noKeyPermission, noSuchIndex, SearchError } from './search-error.ts';
import { onMain } from './threads/link.ts';

/** `writer` has the patterns of the keys that the client may write, as a Command has them. */
type Change = (node: SearchNode, words: readonly string[], writer: string | undefined) => Promise<void>;

const turns = new OneAtATime();
/** The check whether an index is idle waits at most so long for writes to be indexed, since all changes wait for it. */
const idleWaitMs = 250;
/** Keys that are not indexed after so long get new synonyms in spite of SKIPINITIALSCAN. */
const synonymsWaitMs = 3000;

/** The node may have become a replica since the client's command was accepted. */
const execute = onMain('execute', async ({ indexes }, commands: readonly (readonly string[])[]) => {
  if (indexes.control.settings[Setting.followsPrimary] === 1) throw new SearchError(readOnlyReplica);
  await indexes.execute(commands).catch((error: Error) => { throw isDefect(error) ? error : new SearchError(error.message); });
});

/** Whether the options of a drop have it delete the documents; undefined if they do not say. */
const deletions: Readonly<Record<string, (options: readonly string[]) => boolean | undefined>> = {
  'ft.dropindex': (options) => hasOption(options, 'DD') || undefined,
  'ft.drop': (options) => !hasOption(options.filter((option) => option !== ''), 'KEEPDOCS'),
};

const changes: Readonly<Record<string, Change>> = {
  async 'ft.create'(node, words, writer) {
    if (definitionsOf(node).some(({ name }) => name === words[0])) throw new SearchError('Index already exists');
    expectRights(parseCreate(words), writer);
    await execute(node, [[definitionEffects.create, ...words]]);
  },
  async 'ft.alter'(node, [name, ...words], writer) {
    const definition = definitionNamed(definitionsOf(node), name!);
    if (definition === undefined) throw noSuchIndex(name!);
    expectRights(definition, writer);
    withFields(definition, parseAlter(words, definition));
    await execute(node, [[definitionEffects.alter, definition.name, ...words]]);
  },
  'ft.dropindex': (node, [name, ...options], writer) => drop(node, name!, deletions['ft.dropindex']!(options), writer),
  'ft.drop': (node, [name, ...options], writer) => drop(node, name!, deletions['ft.drop']!(options), writer),
  async 'ft.aliasadd'(node, [alias, name], writer) {
    expectRights(withOwnName(node, name!), writer);
    if (withAlias(node, alias!) !== undefined) throw new SearchError('Alias already exists');
    await execute(node, [[definitionEffects.addAlias, alias!, name!]]);
  },
  async 'ft.aliasupdate'(node, [alias, name], writer) {
    for (const definition of [withOwnName(node, name!), withAlias(node, alias!)]) expectRights(definition, writer);
    await execute(node, [['_FT.ALIASUPDATE', alias!, name!]]);
  },
  async 'ft.aliasdel'(node, [alias], writer) {
    if (withAlias(node, alias!) === undefined) throw new SearchError('Alias does not exist');
    expectRights(withAlias(node, alias!), writer);
    await execute(node, [[definitionEffects.deleteAlias, alias!]]);
  },
  async 'ft.synupdate'(node, [name, ...words], writer) {
    const definition = definitionNamed(definitionsOf(node), name!);
    if (definition === undefined) throw noSuchIndex(name!);
    expectRights(definition, writer);
    await execute(node, [[definitionEffects.addSynonyms, definition.name, ...words]]);
  },
  'ft.dictadd': (node, words) => execute(node, [[definitionEffects.addWords, ...words]]),
  'ft.dictdel': (node, words) => execute(node, [[definitionEffects.deleteWords, ...words]]),
};

export const changeCommands: readonly string[] = Object.keys(changes);

/** Executes a client's command, whose name is the first word, on this node. Rejects with SearchError. */
export function changeLocally(node: SearchNode, [name, ...words]: readonly string[], writer?: string): Promise<void> {
  return turns.use(() => changes[name!.toLowerCase()]!(node, words, writer));
}

/** Returns how long a client's command waits until its index has all keys: 0 for no limit, and undefined if it does not depend on them. */
export function waitMsOf(node: SearchNode, [command, name, ...options]: readonly string[]): number | undefined {
  if (command!.toLowerCase() === 'ft.synupdate') return options[1]?.toUpperCase() === 'SKIPINITIALSCAN' ? synonymsWaitMs : undefined;
  const [deletion, definition] = [deletions[command!.toLowerCase()], definitionNamed(definitionsOf(node), name!)];
  return deletion !== undefined && definition !== undefined && (deletion(options) ?? definition.temporarySeconds !== undefined) ? 0 : undefined;
}

export function setVersion(node: SearchNode, { changes: vector, restored }: Version): Promise<void> {
  return execute(node, [[definitionEffects.setVersion, JSON.stringify({ changes: vector, restored })]]);
}

/** Whether an index is TEMPORARY, and has to go after so long a time without use. */
export function isIdle({ temporarySeconds = Infinity }: IndexDefinition, idleMs: number): boolean {
  return idleMs > temporarySeconds * 1000;
}

/** Returns the time since an index was last used or added to on this node. */
export async function idleMsOf(node: SearchNode, definition: IndexDefinition): Promise<number> {
  const use = useOf(node, definition);
  const figures = await askAll(node, 'figures', { index: definition.name, waitMs: idleWaitMs });
  use.lastMs = Math.max(use.lastMs, ...figures.map(({ addedAtMs }) => addedAtMs));
  return node.indexes.clock.now() - use.lastMs;
}

/** Drops an index on this node if it is idle. Returns whether it has. */
export function dropIfIdle(node: SearchNode, definition: IndexDefinition): Promise<boolean> {
  return turns.use(async () => {
    const isDropped = isIdle(definition, await idleMsOf(node, definition)) && definitionsOf(node).some(({ id }) => id === definition.id);
    if (isDropped) await drop(node, definition.name, true, undefined);
    return isDropped;
  });
}

/** Unless `deletesDocuments` says, those of a TEMPORARY index are deleted, as in Redis. */
async function drop(node: SearchNode, name: string, deletesDocuments: boolean | undefined, writer: string | undefined): Promise<void> {
  const definition = definitionNamed(definitionsOf(node), name);
  if (definition === undefined) throw new SearchError('Unknown Index name');
  expectRights(definition, writer);
  if (deletesDocuments ?? definition.temporarySeconds !== undefined) await deleteDocuments(node, definition);
  await execute(node, [[definitionEffects.drop, definition.name]]);
}

/** Deletes a page of keys at a time, so others are served in between. */
async function deleteDocuments(node: SearchNode, { name }: IndexDefinition): Promise<void> {
  const sources = openHits(node, { index: name, query: { kind: 'all' }, order: 'age', load: [], expansionsMax: 0 });
  try {
    for (const source of sources) {
      for (let isLast = false; !isLast;) {
        const page = await source.next();
        if (page.hits.length > 0) await execute(node, page.hits.map(({ key }) => ['DEL', key]));
        ({ isLast } = page);
      }
    }
  } finally {
    for (const source of sources) source.close();
  }
}

/** Only a user who may write all keys of an index changes it, since its documents can be deleted with it. */
export function expectRights(definition: IndexDefinition | undefined, writer: string | undefined): void {
  if (definition?.prefixes.some((prefix) => !coversPrefix(writer, prefix)) === true) throw new SearchError(noKeyPermission);
}

/** Whether one of the patterns is a beginning of the prefix and a star. */
function coversPrefix(patterns: string | undefined, prefix: string): boolean {
  return patterns === undefined || (JSON.parse(patterns) as string[]).some((pattern) => /^[^*?[\\]*\*$/.test(pattern) && prefix.startsWith(pattern.slice(0, -1)));
}

function hasOption(options: readonly string[], name: string): boolean {
  if (options.length > 1 || options.some((option) => option.toUpperCase() !== name)) throw new SearchError('Unknown argument');
  return options.length === 1;
}

function withAlias(node: SearchNode, alias: string): IndexDefinition | undefined {
  return definitionsOf(node).find(({ aliases }) => aliases.includes(alias));
}

function withOwnName(node: SearchNode, name: string): IndexDefinition {
  const definition = definitionsOf(node).find((each) => each.name === name);
  if (definition === undefined) throw new SearchError('Unknown index name (or name is an alias itself)');
  return definition;
}
