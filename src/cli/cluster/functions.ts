/** Function libraries belong to a node and its replicas, not to slots, so they have to be brought to a primary that gets slots. */
import type { Reply } from '../connect.ts';
import { parsePairs } from '../replies.ts';
import { ignoring } from './fleet.ts';
import type { Fleet } from './fleet.ts';
import type { Peer } from './members.ts';

/** Loads the libraries of `from` that `to` lacks. */
export async function copyFunctions(fleet: Fleet, from: Peer, to: Peer): Promise<void> {
  const libraries = await fleet.call(from, 'FUNCTION', 'LIST', 'WITHCODE').catch(ignoring(/unknown command/i)) ?? [];
  await loadFunctions(fleet, to, (libraries as readonly Reply[]).map((library) => parsePairs(library).get('library_code') as Buffer), false);
}

/** Loads libraries. One that the node has under the same name stays, unless `replaces`. */
export async function loadFunctions(fleet: Fleet, node: Peer, sources: readonly Uint8Array[], replaces: boolean): Promise<void> {
  for (const source of sources) {
    await fleet.call(node, 'FUNCTION', 'LOAD', ...(replaces ? ['REPLACE'] : []), source).catch(ignoring(/Library .* already exists/));
  }
}
