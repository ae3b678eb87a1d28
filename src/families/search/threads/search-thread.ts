/**
 * The thread that parses queries, merges their hits, computes aggregations, writes replies and keeps cursors. It starts with a node's first query.
 * The main thread passes on its questions to shards and the answers as bytes, since only it can put them behind the commands so far.
 */
import { MessageChannel } from 'node:worker_threads';
import type { IndexCode, Indexes } from '../../../commands/call/indexes.ts';
import { askAll } from '../node.ts';
import { SearchError } from '../search-error.ts';
import { usageOf } from '../usage.ts';
import { Link, type PeersView, remote } from './link.ts';

const links = new WeakMap<Indexes, Link>();

const noPeers: PeersView = { primaries: [], lacksSlots: false, hasMovingKeys: false };
const tellPeers = 'peers';
remote(tellPeers, async ({ indexes }, view: PeersView) => void Object.assign(indexes.peers, view));

/** Returns the main thread's end. If the thread fails, so do its queries and cursors, and the next one starts another. */
export function searchThreadOf(indexes: Indexes): Link {
  if (links.has(indexes)) return links.get(indexes)!;
  const { port1, port2 } = new MessageChannel();
  const link = new Link(port1, () => indexes);
  let told: PeersView = noPeers;
  // So the thread knows of every slot that has moved before an answer.
  link.headOfMessage = () => {
    const { primaries, lacksSlots, hasMovingKeys } = indexes.peers;
    const isTold = lacksSlots === told.lacksSlots && hasMovingKeys === told.hasMovingKeys &&
      primaries.length === told.primaries.length && primaries.every((primary, i) => primary === told.primaries[i]);
    return isTold ? undefined : { id: 0, name: tellPeers, words: [told = { primaries, lacksSlots, hasMovingKeys }] };
  };
  links.set(indexes, link);
  void indexes.runThread(port2).finally(async () => {
    links.delete(indexes);
    usageOf(indexes.control).cursors.clear();
    link.fail(new SearchError('ERR The search thread has failed: see the log'));
    await askAll({ indexes }, 'forget', {}).catch(() => undefined);
  });
  return link;
}

/** Makes the search thread's end. */
export const serveQueries: IndexCode['serveQueries'] = (control, clock, port) => {
  const main: Link = new Link(port, () => indexes);
  const indexes = { control, clock, main, peers: { ...noPeers } };
};
