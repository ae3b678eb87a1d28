/**
 * Keeps the definitions of indexes the same on all primaries. Replicas get theirs by replication.
 *
 * The first primary makes all changes, one at a time. Before each it collects the definitions of all primaries, and gives every index that
 * any of them has to those that lack it. A change needs all primaries, so a dropped index is gone everywhere, and one whose change failed
 * halfway is completed or restored. Nodes ask for this agreement when the primaries change, and whenever they miss an index.
 */
import { OneAtATime } from '../../../base/one-at-a-time.ts';
import type { DoorCall } from '../../../commands/call/door-call.ts';
import type { Indexes } from '../../../commands/call/indexes.ts';
import type { Primary } from '../../../commands/call/peers.ts';
import type { DoorHandler } from '../../family-code.ts';
import { createWords } from '../create-words.ts';
import { changeCommands, changeLocally } from '../definition-commands.ts';
import { definitionsOf, findIndex, readerOf, type SearchNode } from '../node.ts';
import { argumentsOf } from '../query/arguments.ts';
import { perNode } from '../query/parked.ts';
import { definitionNamed, type IndexDefinition } from '../schema.ts';
import { noSuchIndex, SearchError } from '../search-error.ts';
import { allOf, type Answerer, asking, FormerPrimary, isAlone, type Messages, needsPeers, selfOf } from './messages.ts';

/** `agreed` and `requested` name the primaries among which this node last made an agreement, and last asked for one. */
const stateOf = perNode<Indexes, { turns: OneAtATime; agreed: string; requested: string }>(() => ({ turns: new OneAtATime(), agreed: '', requested: '' }));

export const definitionAnswerers: { [Of in 'definitions' | 'apply' | 'agree']: Answerer<Of> } = {
  definitions: async (node) => selfOf(node) && definitionsOf(node),
  async apply(node, { words, writer }) {
    await changeLocally(node, words, writer);
    return null;
  },
  agree: (node, question) => stateOf(node.indexes).turns.use(() => lead(node, question)),
};

const askDefinitions = asking('definitions', definitionAnswerers.definitions);
const askApply = asking('apply', definitionAnswerers.apply);
const askAgree = asking('agree', definitionAnswerers.agree);

export const definitionHandlers: Readonly<Record<string, DoorHandler>> = Object.fromEntries(changeCommands.map((name) => [name, async (call: DoorCall) => {
  if (name === 'ft.create' && call.session.modes.db !== 0) throw new SearchError('Cannot create index on db != 0');
  const [words, writer] = [[name, ...argumentsOf(call, 1)], readerOf(call, 'write')];
  await (needsPeers(call) ? agree(call.server, { change: { words, writer } }) : changeLocally(call.server, words, writer));
  call.reply.ok();
}]));

/** Finds an index by its name or an alias, even if only other nodes have it so far. */
export async function resolveIndex(call: DoorCall, name: string): Promise<IndexDefinition> {
  const { server } = call;
  return definitionNamed(definitionsOf(server), name) !== undefined || !needsPeers(call) ? findIndex(server, name) : agreedIndex(server, name);
}

export async function agreedIndex(node: SearchNode, name: string): Promise<IndexDefinition> {
  const definition = definitionNamed(await agree(node, {}), name);
  if (definition === undefined) throw noSuchIndex(name);
  return definition;
}

export async function allDefinitions(call: DoorCall): Promise<readonly IndexDefinition[]> {
  return needsPeers(call) ? agree(call.server, {}) : definitionsOf(call.server);
}

/** Is called every second on a node that has indexes. A failure is tried again at the next call. */
export async function spreadToNewPrimaries(indexes: Indexes): Promise<void> {
  const [state, members] = [stateOf(indexes), membersOf({ indexes })];
  if (state.requested === members || isAlone({ indexes })) return;
  try {
    await agree({ indexes }, { isRoutine: true });
    state.requested = members;
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
  }
}

/** Returns a text that is the same for definitions that index alike. */
export function fingerprintOf(definition: IndexDefinition): string {
  return JSON.stringify(copyWords(definition));
}

function agree(node: SearchNode, question: Messages['agree'][0]): Promise<readonly IndexDefinition[]> {
  return askAgree(node, node.indexes.peers.primaries[0]!, question);
}

async function lead(node: SearchNode, { change, isRoutine }: Messages['agree'][0]): Promise<readonly IndexDefinition[]> {
  const [state, members] = [stateOf(node.indexes), membersOf(node)];
  if (isRoutine === true && state.agreed === members) return [];
  const holders = (await allOf(node.indexes.peers.primaries.map((primary) => holderAt(node, primary)))).flat();
  const wanted = unionOf(holders.flatMap(({ held }) => held));
  await allOf(holders.map(async ({ primary, held }) => {
    for (const words of repairsOf(held, wanted)) await askApply(node, primary, { words });
  }));
  state.agreed = members;
  if (change === undefined) return wanted;
  // The first primary refuses a wrong command before anything has changed.
  await askApply(node, holders[0]!.primary, change);
  await allOf(holders.slice(1).map(({ primary }) => askApply(node, primary, change)));
  return [];
}

/** Returns a primary with its definitions, or nothing if it is none any more. */
async function holderAt(node: SearchNode, primary: Primary): Promise<{ primary: Primary; held: readonly IndexDefinition[] }[]> {
  try {
    return [{ primary, held: await askDefinitions(node, primary, {}) }];
  } catch (error) {
    if (error instanceof FormerPrimary) return [];
    throw error;
  }
}

/** Of two definitions of one name the one with more fields counts, since FT.ALTER only adds, and else the first. So does an alias's first index. */
function unionOf(all: readonly IndexDefinition[]): IndexDefinition[] {
  const byName = new Map<string, IndexDefinition>();
  const aliased = new Map<string, string>();
  for (const definition of all) {
    if (definition.fields.length > (byName.get(definition.name)?.fields.length ?? -1)) byName.set(definition.name, definition);
    for (const alias of definition.aliases) if (!aliased.has(alias)) aliased.set(alias, definition.name);
  }
  return [...byName.values()].map((definition) => ({ ...definition, aliases: [...aliased.keys()].filter((alias) => aliased.get(alias) === definition.name) }));
}

/** Returns the commands that make the wanted definitions of those that a node holds. None of them deletes a document. */
function repairsOf(held: readonly IndexDefinition[], wanted: readonly IndexDefinition[]): string[][] {
  return wanted.flatMap((definition) => {
    const { name, aliases } = definition;
    const own = held.find((each) => each.name === name);
    const isSame = own !== undefined && fingerprintOf(own) === fingerprintOf(definition);
    return [
      ...(isSame || own === undefined ? [] : [['FT.DROP', name, 'KEEPDOCS']]),
      ...(isSame ? [] : [['FT.CREATE', ...copyWords(definition)]]),
      ...aliases.filter((alias) => !isSame || !own.aliases.includes(alias)).map((alias) => ['FT.ALIASUPDATE', alias, name]),
    ];
  });
}

/** A node that gets an index late has to scan its keys, which may have been written since the index was created. */
function copyWords(definition: IndexDefinition): string[] {
  return createWords({ ...definition, options: definition.options.filter((option) => option !== 'SKIPINITIALSCAN') });
}

function membersOf({ indexes }: SearchNode): string {
  return indexes.peers.primaries.map(({ address }) => address).toSorted().join(' ');
}
