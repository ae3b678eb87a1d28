/** Writes the section `databases` of INFO, which only this server has: a line for each database that has a limit, holds data, or has been read. */
import { allStats } from './info-source.ts';
import type { Field, InfoContext } from './section.ts';

export function databaseFields(context: InfoContext): readonly Field[] {
  const { pool: { keyspaces }, config: { values } } = context.source;
  const stats = allStats(context.source);
  const fields: Field[] = [];
  for (let db = 0; db < keyspaces[0]!.databaseCount; db++) {
    const limit = values['database-maxmemory'].find((each) => each.db === db);
    const usedBytes = keyspaces.reduce((sum, { accounts }) => sum + accounts.usedBytes(db), 0);
    const counts = stats.map((one) => one.databaseCounts(db));
    const total = (name: keyof (typeof counts)[number]): number => counts.reduce((sum, each) => sum + each[name], 0);
    const [evictions, hits, misses] = [total('evictions'), total('hits'), total('misses')];
    if (limit === undefined && usedBytes + evictions + hits + misses === 0) continue;
    fields.push([
      `database_${db}`,
      `used_bytes=${usedBytes},max_bytes=${limit?.limitBytes ?? 0},policy=${policyOf(context, db)},evictions=${evictions},hits=${hits},misses=${misses}`,
    ]);
  }
  return fields;
}

export function policyOf({ source: { config: { values } } }: InfoContext, db: number): string {
  return values['database-maxmemory'].find((limit) => limit.db === db)?.policy ?? values['maxmemory-policy'];
}
