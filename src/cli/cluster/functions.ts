/** Function libraries belong to a node and its replicas, not to slots, so they have to be brought to a primary that gets slots. */
import type { Reply } from '../connect.ts';
import { parsePairs } from '../replies.ts';
import { ignoring } from './fleet.ts';
import type { Fleet } from './fleet.ts';
import type { Peer } from './members.ts';

/** Loads the libraries of `from` that `to` lacks. */
export async function copyFunctions(fleet: Fleet, from: Peer, to: Peer): Promise<void> {
  for (const code of await missingLibraries(fleet, from, to)) {
    await fleet.call(to, 'FUNCTION', 'LOAD', code).catch(ignoring(/Library .* already exists/));
  }
}

/** Returns the code of each library of `from` that `to` lacks. */
export async function missingLibraries(fleet: Fleet, from: Peer, to: Peer): Promise<Buffer[]> {
  const libraries = await librariesOf(fleet, from);
  const present = libraries.size === 0 ? libraries : await librariesOf(fleet, to);
  return [...libraries].filter(([name]) => !present.has(name)).map(([, code]) => code);
}

async function librariesOf(fleet: Fleet, node: Peer): Promise<Map<string, Buffer>> {
  const reply = await fleet.call(node, 'FUNCTION', 'LIST', 'WITHCODE').catch(ignoring(/unknown command/i)) ?? [];
  const libraries = (reply as readonly Reply[]).map((library) => parsePairs(library));
  return new Map(libraries.map((fields) => [String(fields.get('library_name')), fields.get('library_code') as Buffer]));
}
