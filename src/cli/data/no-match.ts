/** The usual reasons why `tessera keys` finds nothing: a misspelled type, which SCAN accepts, or the wrong database. */
import { suggestion } from '../../config/nearest-name.ts';
import { families } from '../../families/list.ts';
import { type Side, StartOver } from '../move/side.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError, UsageError } from '../usage.ts';
import { coreTypeNames, type KeysRequest } from './requests.ts';
import { visibleKeys } from './matching-keys.ts';

const typeNames = [...coreTypeNames, ...families.flatMap(({ types }) => types.map(({ name }) => name))];
/** The time for all other databases together, since a hint is not worth a scan of a large server. */
const searchMs = 2000;

/** Throws UsageError. Redis and Valkey may have types of other modules, whose names have nine characters. */
export function checkType(side: Side, type: string | undefined): void {
  const known = typeNames.map((name) => name.toLowerCase());
  if (type === undefined || known.includes(type.toLowerCase())) return;
  if (!side.info.has('tessera_version') && /^[\w-]{9}$/.test(type)) return;
  const hint = suggestion(type.toLowerCase(), known) || `; the types are ${typeNames.join(', ')}`;
  throw new UsageError(`there is no type '${type}'${hint}`);
}

export async function tellOfOtherDatabases(side: Side, request: KeysRequest, { complain }: Terminal): Promise<void> {
  const others = [...side.databases.keys()].filter((db) => db !== request.db);
  const endMs = performance.now() + searchMs;
  const found: Record<Outcome, number[]> = { match: [], none: [], unknown: [] };
  for (const [at, db] of others.entries()) {
    found[await search(side, { ...request, db }, (endMs - performance.now()) / (others.length - at))].push(db);
  }
  if (found.match.length > 0)
    complain(`No key matches in database ${request.db}, but some do in ${namesOf(found.match)}: use --db.`);
  if (found.unknown.length > 0)
    complain(`Keys may match in ${namesOf(found.unknown)}: --db searches there to the end.`);
}

type Outcome = 'match' | 'none' | 'unknown';

async function search(side: Side, request: KeysRequest, limitMs: number): Promise<Outcome> {
  if (limitMs <= 0) return 'unknown';
  const endMs = performance.now() + limitMs;
  try {
    await side.expectDatabase(request.db);
    for await (const keys of visibleKeys(side, request)) {
      if (keys.length > 0) return 'match';
      if (performance.now() > endMs) return 'unknown';
    }
  } catch (error) {
    // The user may lack the rights for this database, and the command itself has succeeded.
    if (!(error instanceof CommandError || error instanceof StartOver)) throw error;
  }
  return 'none';
}

function namesOf(databases: readonly number[]): string {
  return `${databases.length === 1 ? 'database' : 'databases'} ${databases.join(', ')}`;
}
