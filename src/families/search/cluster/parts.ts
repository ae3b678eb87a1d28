/**
 * Asks every primary about its keys. Each checks, before and after its work, that it has the definition and the slots which the asking node
 * expects, and none that moves key by key. So the parts of an answer cover every key once, or the client gets an error.
 */
import { callAt } from '../../../base/clock.ts';
import { attemptsMax, type Primary, retryStepMs, slotsOf } from '../../../commands/call/peers.ts';
import { definitionsOf, findIndex, type SearchNode } from '../node.ts';
import { definitionNamed, type IndexDefinition } from '../schema.ts';
import type { SearchCall } from '../search-call.ts';
import { SearchError } from '../search-error.ts';
import { onMain } from '../threads/link.ts';
import { fingerprintOf } from './agreement.ts';
import { agreedIndex, resolveIndex } from './definitions.ts';
import { definitionDiffers, FormerPrimary, type Part, selfOf, slotsDiffer } from './messages.ts';

export interface Target {
  readonly primary: Primary;
  readonly part: Part;
}

/** The main thread's answer brings the newest slots along. */
const wait = onMain('wait', ({ indexes: { clock } }, ms: number) => new Promise<void>((resolve) => { callAt(clock, clock.now() + ms, resolve); }));

/** Calls `use` for the index in the first argument, and again if the nodes did not agree about it or about their slots. */
export async function overPrimaries<Result>(call: SearchCall, use: (index: IndexDefinition, targets: readonly Target[]) => Promise<Result>): Promise<Result> {
  const { server } = call;
  const { peers } = server.indexes;
  const [name, reader] = [call.words[1]!, call.reader];
  let index = await resolveIndex(call, name);
  const leftOut = new Set<string>();
  for (let attempt = 1; ; attempt++) {
    if (peers.lacksSlots) throw new SearchError('CLUSTERDOWN The cluster is down');
    const part = { index: index.name, name, definition: fingerprintOf(index), reader };
    try {
      return await use(index, peers.primaries.filter(({ address }) => !leftOut.has(address)).map((primary) => ({ primary, part: { ...part, slots: slotsOf(primary) } })));
    } catch (error) {
      if (!(error instanceof SearchError) || attempt === attemptsMax) throw error;
      if (error instanceof FormerPrimary) leftOut.add(error.address);
      else if (error.message === definitionDiffers) index = await agreedIndex(server, name);
      else if (error.message === slotsDiffer) await wait(server, attempt * retryStepMs);
      else throw error;
    }
  }
}

/** Does this node's part of the work, if it is the node that the question takes it for. */
export async function doPart<Result>(node: SearchNode, part: Part, work: (index: IndexDefinition) => Promise<Result>): Promise<Result> {
  checkSlots(node, part);
  const definition = definitionNamed(definitionsOf(node), part.name ?? part.index);
  if (definition === undefined || fingerprintOf(definition) !== part.definition) throw new SearchError(definitionDiffers);
  const result = await work(findIndex(node, part.index));
  checkSlots(node, part);
  return result;
}

export function checkSlots(node: SearchNode, { slots }: Part): void {
  if (slotsOf(selfOf(node)) !== slots || node.indexes.peers.hasMovingKeys) throw new SearchError(slotsDiffer);
}
