/** Questions to several nodes, for which nobody has to wait long. */
import type { Exchange } from './exchange.ts';
import type { Link } from './link.ts';
import type { Peer } from './router.ts';

/** A node that has been silent for so long is not asked, and nobody waits longer for its answer. */
const askedMsMax = 1000;

/** Has `ask` put a question to each of some nodes. Resolves with the answers that come in time. */
export async function askNodes(exchange: Exchange, peers: readonly Peer[], ask: (link: Link) => Promise<Buffer | undefined>): Promise<Buffer[]> {
  const { links, after } = exchange.parts;
  const late = Promise.withResolvers<undefined>();
  const cancel = after(askedMsMax, () => late.resolve(undefined));
  const asked = peers.map((peer) => links.shared(peer)).filter(({ silentMs }) => silentMs < askedMsMax);
  const answers = await Promise.all(asked.map((link) => Promise.race([ask(link), late.promise])));
  cancel();
  return answers.filter((answer) => answer !== undefined);
}
