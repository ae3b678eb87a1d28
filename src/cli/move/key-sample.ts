/** Looks at some keys of a database: their types, whether their values can be read here, and the memory that they would take. */
import { PayloadScale } from '../../persistence/rdb/payload-facts.ts';
import type { Findings } from './check-settings.ts';
import { keyText } from './progress.ts';
import type { Side } from './side.ts';

export interface Sample {
  readonly keyCount: number;
  readonly sampledCount: number;
  /** How many of the sampled keys have each type. */
  readonly types: ReadonlyMap<string, number>;
  /** What all keys of the database would take here, and what they take in the source, to judge by the sample. */
  readonly expectedBytes: number;
  readonly sourceBytes: number;
  /** What value-compression would save once all values are idle. */
  readonly savedBytes: number;
}

/** A larger value is not fetched, which would hold the source up. It counts with the memory that it takes there. */
const fetchedBytesMax = 2 ** 20;
const batchKeys = 50;

export async function sampleDatabase(source: Side, db: number, sampleSize: number, { missing, unknown }: Findings): Promise<Sample> {
  const keyCount = source.databases.get(db)?.keys ?? 0;
  const keys = await someKeys(source, db, keyCount === 0 ? 0 : sampleSize);
  const [types, unreadable, scale] = [new Map<string, number>(), new Set<string>(), new PayloadScale()];
  let [ownBytes, theirBytes] = [0, 0];
  for (let from = 0; from < keys.length; from += batchKeys) {
    await Promise.all(keys.slice(from, from + batchKeys).map(async (key) => {
      const ask = (...words: readonly string[]): Promise<unknown> => source.tryCall(source.nodeOf(key), db, ...words);
      const [type, usage, leftMs] = await Promise.all([ask('TYPE', key), ask('MEMORY', 'USAGE', key), ask('PTTL', key)]) as [string, number | undefined, number];
      if (type === 'none') return;
      const isLarge = (usage ?? 0) > fetchedBytesMax;
      const payload = isLarge ? null : await ask('DUMP', key);
      const bytes = typeof payload === 'string' ? scale.bytesOf(Buffer.from(key, 'latin1'), Buffer.from(payload, 'latin1'), leftMs >= 0) : usage ?? 0;
      if (payload === undefined) unknown.push('DUMP is barred, so the memory is that of the source, and only PSYNC can import it');
      if (bytes === undefined && !unreadable.has(type)) missing.push(`values of the type ${type}, such as that of ${keyText(key)} in database ${db}`);
      if (bytes === undefined) unreadable.add(type);
      types.set(type, (types.get(type) ?? 0) + 1);
      [ownBytes, theirBytes] = [ownBytes + (bytes ?? 0), theirBytes + (usage ?? 0)];
    }));
  }
  const sampledCount = types.values().reduce((sum, count) => sum + count, 0);
  const factor = sampledCount === 0 ? 0 : keyCount / sampledCount;
  const expectedBytes = ownBytes * factor + PayloadScale.tableBytes(keyCount);
  return { keyCount, sampledCount, types, expectedBytes, sourceBytes: theirBytes * factor, savedBytes: scale.savedBytes * factor };
}

/** Keys come from SCAN in the order of their hashes, so the first ones are as good as any. */
export async function someKeys(source: Side, db: number, count: number): Promise<string[]> {
  const keys = new Set<string>();
  for await (const some of count === 0 ? [] : source.scan(db, Math.min(count, 1000))) {
    for (const key of some) keys.add(key);
    if (keys.size >= count) break;
  }
  return [...keys].slice(0, count);
}
