/** Function libraries belong to a node and its replicas, not to slots, so they have to be brought to a primary that gets slots. */
import type { Reply } from '../connect.ts';
import { parsePairs } from '../replies.ts';
import { ignoring } from './fleet.ts';
import type { Fleet } from './fleet.ts';
import type { Peer } from './members.ts';

/** Loads the libraries of `from` that `to` lacks. */
export async function copyFunctions(fleet: Fleet, from: Peer, to: Peer): Promise<void> {
  const libraries = await fleet.call(from, 'FUNCTION', 'LIST', 'WITHCODE').catch(ignoring(/unknown command/i)) ?? [];
  for (const library of libraries as readonly Reply[]) {
    await fleet.call(to, 'FUNCTION', 'LOAD', parsePairs(library).get('library_code') as Buffer).catch(ignoring(/Library .* already exists/));
  }
}
