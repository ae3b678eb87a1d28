/**
 * Keeps the definitions of indexes the same on all primaries. Replicas get theirs by replication.
 *
 * The first primary makes all changes, one at a time. Before each it collects the definitions of all primaries, and repairs those that
 * differ from the agreed ones (agreement.ts). A node gets a new version only when it has all that the version stands for, so a change
 * that fails halfway is completed or undone. Nodes ask for this agreement when they or the primaries change, and whenever they miss an index.
 */
import { OneAtATime } from '../../../base/one-at-a-time.ts';
import { Setting } from '../../../channel/control.ts';
import type { Indexes } from '../../../commands/call/indexes.ts';
import type { Primary } from '../../../commands/call/peers.ts';
import { changeCommands, changeLocally, dropIfIdle, idleMsOf, isIdle, setVersion } from '../definition-commands.ts';
import { after, type Changes, includes, isEmpty } from '../definitions/version.ts';
import { definitionsOf, dictionariesOf, findIndex, type SearchNode, useOf, versionOf } from '../node.ts';
import { perNode } from '../query/parked.ts';
import { type Definition, definitionNamed, dictionaryNamed, type IndexDefinition, indexesIn } from '../schema.ts';
import type { SearchCall, SearchHandler } from '../search-call.ts';
import { noSuchIndex, SearchError } from '../search-error.ts';
import { onMain } from '../threads/link.ts';
import { agreedDefinitions, heldBy, type Holding, repairsOf, restoredNames } from './agreement.ts';
import { Broadcasts } from './broadcasts.ts';
import {
  allOf, type Answerer, asking, type Change, FormerPrimary, isAlone, type Messages, needsPeers, selfOf,
} from './messages.ts';

interface Holder extends Holding {
  readonly primary: Primary;
}

interface State {
  readonly turns: OneAtATime;
  readonly broadcasts: Broadcasts;
  agreed: string;
  requested: string;
}

/** `agreed` and `requested` describe the primaries and the definitions with which this node last made an agreement, and last asked for one. */
const stateOf = perNode<SearchNode['indexes'], State>(
  () => ({ turns: new OneAtATime(), broadcasts: new Broadcasts(), agreed: '', requested: '' }),
);

export const definitionAnswerers: { [Of in 'holding' | 'apply' | 'version' | 'idle' | 'agree' | 'dictionary']: Answerer<Of> } = {
  holding: async (node) => ({ hasSlots: selfOf(node).ranges.length > 0, definitions: definitionsOf(node), dictionaries: dictionariesOf(node), version: versionOf(node) }),
  async apply(node, { words, writer }) {
    await changeLocally(node, words, writer);
    return null;
  },
  async version(node, version) {
    await setVersion(node, version);
    return null;
  },
  async idle(node, { index }) {
    const definition = definitionsOf(node).find(({ name }) => name === index);
    return definition === undefined ? Infinity : idleMsOf(node, definition);
  },
  dictionary: async (node, { name }) => dictionaryNamed(dictionariesOf(node), name)?.words ?? [],
  agree: (node, question) => stateOf(node.indexes).turns.use(() => lead(node, question)),
};

const askHolding = asking('holding', definitionAnswerers.holding);
const askApply = asking('apply', definitionAnswerers.apply);
const askVersion = asking('version', definitionAnswerers.version);
const askIdle = asking('idle', definitionAnswerers.idle);
const askDictionary = asking('dictionary', definitionAnswerers.dictionary);
const askAgree = asking('agree', definitionAnswerers.agree);

const agree = onMain('agree', (node, question: Messages['agree'][0]) => {
  const { primaries } = node.indexes.peers;
  const origin = primaries.find(({ isSelf }) => isSelf)?.address;
  const { change } = question;
  return askAgree(node, primaries[0]!, change === undefined ? question : { change: { ...change, origin } });
});

export const definitionHandlers: Readonly<Record<string, SearchHandler>> = Object.fromEntries(changeCommands.map((name) => [name, async (call: SearchCall) => {
  if (name === 'ft.create' && call.db !== 0) throw new SearchError('Cannot create index on db != 0');
  const { server } = call;
  const [words, writer] = [[name, ...call.words.slice(1)], call.writer];
  const count = name.startsWith('ft.dict') ? await changedWordCount(call, words) : undefined;
  await (needsPeers(call) ? agree(server, { change: { words, writer } }) : changeLocally(server, words, writer).then(() => advanceAlone(server)));
  if (count === undefined) call.reply.ok();
  else call.reply.integer(count);
}]));

/** Returns the words of a dictionary, even if only other nodes have it so far. */
export async function dictionaryWords(call: SearchCall, name: string): Promise<readonly string[]> {
  const { server } = call;
  const own = dictionaryNamed(dictionariesOf(server), name);
  if (own !== undefined || !needsPeers(call)) return own?.words ?? [];
  await agree(server, {});
  return askDictionary(server, server.indexes.peers.primaries[0]!, { name });
}

async function changedWordCount(call: SearchCall, [command, name, ...words]: readonly string[]): Promise<number> {
  const known = new Set(await dictionaryWords(call, name!));
  return new Set(words.filter((word) => known.has(word) === (command === 'ft.dictdel'))).size;
}

/** Finds an index by its name or an alias, even if only other nodes have it so far. */
export async function resolveIndex(call: SearchCall, name: string): Promise<IndexDefinition> {
  const { server } = call;
  return definitionNamed(definitionsOf(server), name) !== undefined || !needsPeers(call) ? findIndex(server, name) : agreedIndex(server, name);
}

export async function agreedIndex(node: SearchNode, name: string): Promise<IndexDefinition> {
  const definition = definitionNamed(await agree(node, {}), name);
  if (definition === undefined) throw noSuchIndex(name);
  return definition;
}

export async function allDefinitions(call: SearchCall): Promise<readonly IndexDefinition[]> {
  return needsPeers(call) ? agree(call.server, {}) : definitionsOf(call.server);
}

/** Is called every second on a node that has indexes. What fails is tried again at the next call. */
export async function maintainDefinitions(indexes: Indexes): Promise<void> {
  try {
    await agreeIfChanged({ indexes });
    await dropIdleIndexes({ indexes });
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
  }
}

async function agreeIfChanged(node: SearchNode): Promise<void> {
  const { peers, control } = node.indexes;
  const [state, situation] = [stateOf(node.indexes), `${membersOf(peers.primaries)} ${control.definitions.generation}`];
  if (state.requested === situation || isAlone(node)) return;
  await agree(node, { unlessAgreed: versionOf(node) });
  state.requested = situation;
}

/** Drops the TEMPORARY indexes that have been idle for their time on all primaries. */
async function dropIdleIndexes(node: SearchNode): Promise<void> {
  const { clock, control: { settings } } = node.indexes;
  for (const definition of definitionsOf(node).filter(({ temporarySeconds }) => temporarySeconds !== undefined)) {
    const use = useOf(node, definition);
    // A replica waits for its primary, and a paused node for its clients.
    if (settings[Setting.followsPrimary] === 1 || settings[Setting.pausedUntilMs]! > clock.now()) use.lastMs = clock.now();
    if (!isIdle(definition, clock.now() - use.lastMs)) continue;
    if (isAlone(node)) {
      if (await dropIfIdle(node, definition)) await advanceAlone(node);
    } else if (await isIdleEverywhere(node, definition)) {
      await agree(node, { idleIndex: definition.name });
    }
  }
}

/** A use on another node counts as one here, so the others are not asked again before the time is over. */
async function isIdleEverywhere(node: SearchNode, definition: IndexDefinition): Promise<boolean> {
  const { clock, peers } = node.indexes;
  const askedMs = clock.now();
  const idleMs = Math.min(...await allOf(peers.primaries.map((primary) => askIdle(node, primary, { index: definition.name }))));
  const use = useOf(node, definition);
  use.lastMs = Math.max(use.lastMs, askedMs - idleMs);
  return isIdle(definition, idleMs);
}

/** The last primary of a cluster keeps its version up, since those that have left may come back. */
async function advanceAlone(node: SearchNode): Promise<void> {
  const { changes } = versionOf(node);
  if (isEmpty(changes) || !node.indexes.peers.primaries.some(({ ranges }) => ranges.length > 0)) return;
  await setVersion(node, { changes: after([changes], node.indexes.clock.now()), restored: [] });
}

async function lead(node: SearchNode, { change, idleIndex, unlessAgreed }: Messages['agree'][0]): Promise<readonly IndexDefinition[]> {
  const state = stateOf(node.indexes);
  const { clock, peers: { primaries } } = node.indexes;
  if (unlessAgreed !== undefined && situationOf(primaries, unlessAgreed.changes) === state.agreed) return [];
  const holders = (await allOf(primaries.map((primary) => holderAt(node, primary)))).flat();
  const agreed = agreedDefinitions(holders);
  const restored = holders.map((holder) => restoredNames(holder, holders, agreed));
  let changes = holders[0]!.version.changes;
  const advance = async (): Promise<void> => {
    changes = after([changes, ...holders.map(({ version }) => version.changes)], clock.now());
    await allOf(holders.map(({ primary }, i) => askVersion(node, primary, { changes, restored: restored[i]! })));
  };
  const wereRepaired = await allOf(holders.map((holder, i) => repair(node, holder, agreed, restored[i]!)));
  const isOneVersion = holders.every(({ version }) => includes(version.changes, changes) && includes(changes, version.changes));
  if (wereRepaired.includes(true) || !isOneVersion || (isEmpty(changes) && agreed.length > 0)) await advance();
  const idle = definitionsOf(node).find(({ name }) => name === idleIndex);
  const wanted = idle !== undefined && await isIdleEverywhere(node, idle) ? { words: ['FT.DROPINDEX', idle.name] } : change;
  if (wanted !== undefined && await applyFirst(node, holders[0]!.primary, wanted)) {
    await allOf(holders.slice(1).map(({ primary }) => askApply(node, primary, wanted)));
    await advance();
  }
  state.agreed = situationOf(primaries, changes);
  return wanted === undefined ? indexesIn(agreed) : [];
}

/** The first primary refuses a wrong command before anything has changed. Resolves with false for a repeated one. */
async function applyFirst(node: SearchNode, primary: Primary, change: Change): Promise<boolean> {
  const { broadcasts } = stateOf(node.indexes);
  try {
    await askApply(node, primary, change);
  } catch (error) {
    if (error instanceof SearchError && broadcasts.isContinuedBy(change, node.indexes.clock.now())) return false;
    throw error;
  }
  broadcasts.noteApplied(change, node.indexes.clock.now());
  return true;
}

/** Returns a primary with what it holds, or nothing if it is none any more. */
async function holderAt(node: SearchNode, primary: Primary): Promise<Holder[]> {
  try {
    return [{ primary, ...await askHolding(node, primary, {}) }];
  } catch (error) {
    if (error instanceof FormerPrimary) return [];
    throw error;
  }
}

/** Returns whether anything was amiss. An index is marked as restored before it is there. */
async function repair(node: SearchNode, holder: Holder, agreed: readonly Definition[], restored: readonly string[]): Promise<boolean> {
  const { primary, version } = holder;
  if (restored.some((name) => !version.restored.includes(name))) await askVersion(node, primary, { ...version, restored });
  const repairs = repairsOf(heldBy(holder), agreed);
  for (const words of repairs) await askApply(node, primary, { words });
  return repairs.length > 0;
}

function situationOf(primaries: readonly Primary[], changes: Changes): string {
  return `${membersOf(primaries)} ${Object.entries(changes).map(String).toSorted().join(' ')}`;
}

function membersOf(primaries: readonly Primary[]): string {
  return primaries.map(({ address }) => address).toSorted().join(' ');
}
