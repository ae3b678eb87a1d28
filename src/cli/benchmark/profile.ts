/** Reads a running server's command mix and the sizes of some keys. It writes nothing there, and fetches no value. */
import type { Endpoint } from '../connect.ts';
import { callCounts } from '../move/check.ts';
import { someKeys } from '../move/key-sample.ts';
import { Side, StartOver } from '../move/side.ts';
import { CommandError } from '../usage.ts';

const lengthCommands = { string: 'STRLEN', hash: 'HLEN', list: 'LLEN', set: 'SCARD', zset: 'ZCARD', stream: 'XLEN' };
export type KeyType = keyof typeof lengthCommands;

/** The sizes of a key. A string has one element. */
export interface Shape {
  readonly type: KeyType;
  readonly nameBytes: number;
  readonly elementCount: number;
  /** Undefined if the server refuses MEMORY USAGE. */
  readonly elementBytes: number | undefined;
  readonly expires: boolean;
}

export interface Profile {
  readonly name: string;
  /** By the command's name in lower case, since the server's start or CONFIG RESETSTAT. */
  readonly calls: ReadonlyMap<string, number>;
  readonly shapes: readonly Shape[];
  readonly keyCount: number;
  readonly clientCount: number;
  readonly missShare: number;
  readonly hasAof: boolean;
}

const [sampleSize, batchKeys] = [1000, 50];
/** Roughly what MEMORY USAGE counts beside the data, by encoding. */
const overheadBytes: Readonly<Record<string, readonly [ofKey: number, ofElement: number]>> = {
  hashtable: [100, 35],
  skiplist: [700, 80],
  stream: [600, 12],
};
const packedOverheadBytes = [40, 3] as const;

/** Throws CommandError. */
export async function readProfile(endpoint: Endpoint): Promise<Profile> {
  const source = await Side.open(endpoint, { patienceMs: 10_000 });
  try {
    const calls = callCounts(await source.infos('commandstats'));
    // This command has logged in to each node twice by now.
    if (endpoint.access.login) calls.set('auth', Math.max(0, (calls.get('auth') ?? 0) - 2 * source.nodes.length));
    const databases = [...source.databases].filter(([db]) => db === (endpoint.db ?? db));
    const keyCount = databases.reduce((sum, [, { keys }]) => sum + keys, 0);
    const shapes: Shape[] = [];
    for (const [db, counts] of databases) {
      const keys = await someKeys(source, db, Math.ceil((sampleSize * counts.keys) / keyCount));
      for (let at = 0; at < keys.length; at += batchKeys) {
        const batch = await Promise.all(keys.slice(at, at + batchKeys).map((key) => shapeOf(source, db, key)));
        shapes.push(...batch.filter((shape) => shape !== undefined));
      }
    }
    const total = (field: string): number =>
      source.nodes.reduce((sum, { info }) => sum + Number(info.get(field) ?? 0), 0);
    return {
      name: source.name,
      calls,
      shapes,
      keyCount,
      clientCount: total('connected_clients'),
      missShare: total('keyspace_misses') / (total('keyspace_hits') + total('keyspace_misses')) || 0,
      hasAof: total('aof_enabled') > 0,
    };
  } catch (error) {
    throw error instanceof StartOver ? new CommandError(`${error.message}: run it again`) : error;
  } finally {
    source.close();
  }
}

async function shapeOf(source: Side, db: number, key: string): Promise<Shape | undefined> {
  const ask = (...words: readonly string[]): Promise<unknown> => source.tryCall(source.nodeOf(key), db, ...words, key);
  const type = (await ask('TYPE')) as KeyType;
  if (!Object.hasOwn(lengthCommands, type)) return undefined;
  const [length, leftMs] = await Promise.all([ask(lengthCommands[type]), ask('PTTL')]);
  if (typeof length !== 'number') return undefined;
  const common = { type, nameBytes: key.length, expires: Number(leftMs) >= 0 };
  if (type === 'string') return { ...common, elementCount: 1, elementBytes: length };
  if (length === 0) return undefined;
  const options = source.info.has('compression_saved_bytes') ? ['UNCOMPRESSED'] : [];
  const [usage, encoding] = await Promise.all([
    source.tryCall(source.nodeOf(key), db, 'MEMORY', 'USAGE', key, ...options),
    ask('OBJECT', 'ENCODING'),
  ]);
  const [ofKey, ofElement] = overheadBytes[String(encoding)] ?? packedOverheadBytes;
  const bytes = (Number(usage) - key.length - ofKey) / length - ofElement;
  return {
    ...common,
    elementCount: length,
    elementBytes: typeof usage === 'number' ? Math.max(1, Math.round(bytes)) : undefined,
  };
}
