/**
 * Writes the section `databases` of INFO, which only this server has: a line for each database that has a limit, holds
 * data, or has been read.
 */
import { allStats } from './info-source.ts';
import type { Field, InfoContext } from './section.ts';

export function databaseFields(context: InfoContext): readonly Field[] {
  const { pool: { keyspaces }, config: { values } } = context.source;
  const stats = allStats(context.source);
  const fields: Field[] = [];
  for (let db = 0; db < keyspaces[0]!.databaseCount; db++) {
    const limit = values['database-maxmemory'].find((each) => each.db === db);
    let [usedBytes, evictions, hits, misses] = [0, 0, 0, 0];
    for (const { accounts } of keyspaces) usedBytes += accounts.usedBytes(db);
    for (const one of stats) {
      const counts = one.databaseCounts(db);
      evictions += counts.evictions;
      hits += counts.hits;
      misses += counts.misses;
    }
    if (limit === undefined && usedBytes + evictions + hits + misses === 0) continue;
    fields.push([
      `database_${db}`,
      `used_bytes=${usedBytes},max_bytes=${limit?.limitBytes ?? 0},policy=${policyOf(context, db)},` +
      `evictions=${evictions},hits=${hits},misses=${misses}`,
    ]);
  }
  return fields;
}

export function policyOf({ source: { config: { values } } }: InfoContext, db: number): string {
  return values['database-maxmemory'].find((limit) => limit.db === db)?.policy ?? values['maxmemory-policy'];
}
