/** Random definitions with every option stay the same through the AOF, its bases, RDB files and replication. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { createWords } from '../../../src/families/search/create-words.ts';
import { parseCreate } from '../../../src/families/search/definitions/parse.ts';
import { readDefinitions, versionFor, writeDefinitions } from '../../../src/families/search/definitions/rdb-codec.ts';
import { ModuleReader, ModuleWriter } from '../../../src/persistence/rdb/module-items.ts';
import { RdbReader } from '../../../src/persistence/rdb/rdb-reader.ts';
import { RdbWriter } from '../../../src/persistence/rdb/rdb-writer.ts';
import { isLong, sized } from '../../support/long-run.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { seed } from '../../unit/base/seed.ts';

const random = new Random(seed);
const pick = <Item>(...items: Item[]) => items[random.below(items.length)]!;
const some = (...choices: Word[][]) => choices.filter(() => random.below(3) === 0).toSorted(() => random.below(3) - 1).flat();

function fieldOf(name: string, isJson: boolean): Word[] {
  const head = isJson ? [`$.${name}`, ...some(['AS', name])] : [name, ...some(['AS', `${name} é`])];
  const common = pick([], ['SORTABLE'], ['SORTABLE', 'UNF'], ['NOINDEX'], ['INDEXMISSING']);
  const shape = ['TYPE', pick('FLOAT32', 'FLOAT64', 'FLOAT16', 'BFLOAT16', 'INT8', 'UINT8'), 'DIM', 1 + random.below(900), 'DISTANCE_METRIC', pick('L2', 'IP', 'COSINE')];
  const [flat, graph] = [[...shape, ...some(['BLOCK_SIZE', 7])], [...shape, ...some(['M', 5], ['EF_CONSTRUCTION', 77], ['EF_RUNTIME', 33], ['EPSILON', 0.5], ['INITIAL_CAP', 9])]];
  return [...head, ...pick<Word[]>(
    ['TEXT', ...some(['WEIGHT', 2.5], ['NOSTEM'], ['PHONETIC', 'dm:fr'], ['WITHSUFFIXTRIE'], ['INDEXEMPTY']), ...common],
    ['TAG', ...some(['SEPARATOR', pick(';', '1', '\0')], ['CASESENSITIVE'], ['WITHSUFFIXTRIE'], ['INDEXEMPTY']), ...common],
    [pick('NUMERIC', 'GEO'), ...common], ['VECTOR', 'FLAT', flat.length, ...flat], ['VECTOR', 'HNSW', graph.length, ...graph, ...some(['INDEXMISSING'])],
  )];
}

function commandsOf(name: string): Word[][] {
  const isJson = random.below(2) === 0;
  const options = some(
    ['PREFIX', 2, 'a:', 'é\r\n'], ['FILTER', '@f0 != "x y"'], ['LANGUAGE', pick('german', 'armenian', 'turkish')], ['LANGUAGE_FIELD', 'l'], ['SCORE', 0.25], ['SCORE_FIELD', 's'],
    ['PAYLOAD_FIELD', 'p'], pick(['STOPWORDS', 0], ['STOPWORDS', 2, 'The', '12']), ['TEMPORARY', 86_400], ['NOOFFSETS'], ['NOHL'], ['NOFIELDS'], ['NOFREQS'], ['MAXTEXTFIELDS'],
  );
  const fields = Array.from({ length: pick(1, 3, 8, 200) }, (_, i) => fieldOf(`f${i}`, isJson)).flat();
  return [
    ['FT.CREATE', name, 'ON', isJson ? 'JSON' : 'HASH', ...options, 'SCHEMA', ...fields],
    ['FT.ALTER', name, 'SCHEMA', 'ADD', ...fieldOf('added', isJson)], ['FT.ALIASADD', `alias of ${name}`, name],
  ];
}

/** Returns the version and the definitions as an RDB file has them, up to the last alias. */
async function definitionsOf(client: RespClient, { dir }: Server): Promise<string> {
  await client.call('SAVE');
  const file = readFileSync(`${dir}/dump.rdb`);
  return file.toString('hex', file.indexOf('tessera-indexes-version'), file.lastIndexOf('alias of'));
}

test(`a definition is read from its words and from an RDB file as it was (TEST_SEED=${seed})`, () => {
  const definitions = Array.from({ length: 100 }, (_, i) => parseCreate(commandsOf(`i${i}`)[0]!.slice(1).map((word) => Buffer.from(String(word)).toString('latin1'))));
  const writer = new RdbWriter();
  writeDefinitions(new ModuleWriter(writer), definitions);
  const reader = new ModuleReader(new RdbReader(writer.view(), 0, writer.length), versionFor(definitions));
  expect(readDefinitions(reader, () => undefined)).toEqual(definitions);
  expect(definitions.map((definition) => parseCreate(createWords(definition)))).toEqual(definitions);
});

/** The items of an index with one field, in version 25. */
const indexOf = (name: string, field: readonly number[]) => [name, 0x53, 1, 'f', 0, ...field, 'HASH', 1, `${name}:`, 0, 0, 0, 0, 0.5, 0, 0, -1000, 0];

function readerOf(items: readonly (string | number)[], version: number): ModuleReader {
  const rdb = new RdbWriter();
  const writer = new ModuleWriter(rdb);
  for (const item of items) {
    if (typeof item === 'string') writer.string(Buffer.from(`${item}\0`), 0, item.length + 1);
    else if (Number.isInteger(item)) writer.unsigned64(BigInt(item));
    else writer.double(item);
  }
  return new ModuleReader(new RdbReader(rdb.view(), 0, rdb.length), version);
}

test.each([[27, [0]], [28, [1, 10_240, 0]], [29, [0, 0, 0]]])('an HNSW field of version %i is read', (version, end) => {
  const hnsw = [16, 0, -1, 16, 2, 1, 0, 0, 4, 0, 0, 12, 100, 20, 0.25, ...end];
  const definitions = readDefinitions(readerOf([2, ...indexOf('a', hnsw), ...indexOf('b', hnsw)], version), () => {});
  const field = { algorithm: 'HNSW', dimension: 4, m: 12, efConstruction: 100, efRuntime: 20, epsilon: 0.25 };
  expect(definitions).toMatchObject(['a', 'b'].map((name) => ({ name, prefixes: [`${name}:`], fields: [field] })));
  expect(parseCreate(createWords(definitions[0]!)).fields).toMatchObject([field]);
});

// Each field has its type, flags and place among the sortable ones, and then what its type keeps.
test.each([
  ['TYPE', [16, 0, -1, 16, 0, 77, 4, 0, 0]],
  ['DISTANCE_METRIC', [16, 0, -1, 16, 0, 0, 4, 77, 0]],
])('an index that cannot be built for its %s is left out alone', (reason, oddField) => {
  const numeric = [2, 0, -1];
  const items = [3, ...indexOf('before', numeric), ...indexOf('odd', oddField), ...indexOf('behind', numeric)];
  const leftOut: string[] = [];
  const definitions = readDefinitions(readerOf(items, 25), (what) => leftOut.push(what));
  expect(definitions.map(({ name }) => name)).toEqual(['before', 'behind']);
  expect(leftOut).toEqual([expect.stringMatching(`^the index odd: .*${reason}`)]);
});

test.runIf(isLong)(`definitions survive every way of saving and sending them (TEST_SEED=${seed})`, async () => {
  const indexCount = sized(6, 20);
  const primary = await startTessera({ shards: 2, config: { 'appendonly': 'yes', 'repl-diskless-sync-delay': '0' } });
  const client = await connect(primary);
  const create = async (from: number) => {
    const replies = await client.pipeline(Array.from({ length: indexCount }, (_, i) => commandsOf(`i${from + i}`)).flat());
    replies.push(await client.call('_FT._SETVERSION', JSON.stringify({ changes: { 1: from }, restored: ['é'] })));
    expect(replies.filter((reply) => reply !== 'OK')).toEqual([]);
  };
  await create(0);
  const replica = await startTessera({ shards: 1, config: { replicaof: `127.0.0.1 ${primary.address.port}` } });
  const follower = await connect(replica);
  await until('the replica is in sync', async () => String(await follower.call('INFO', 'replication')).includes('master_link_status:up'));
  await create(indexCount);
  await client.call('WAIT', 1, 0);
  const definitions = await definitionsOf(client, primary);
  expect([(await client.call('FT._LIST') as string[]).length, definitions.length > 10_000]).toEqual([2 * indexCount, true]);
  expect(await definitionsOf(follower, replica)).toEqual(definitions);
  follower.close();
  await replica.kill();
  const reload = async (how: string) => expect([await client.call('DEBUG', how), await definitionsOf(client, primary)]).toEqual(['OK', definitions]);
  await reload('LOADAOF');
  for (const preamble of ['yes', 'no']) {
    await client.pipeline([['CONFIG', 'SET', 'aof-use-rdb-preamble', preamble], ['CONFIG', 'RESETSTAT'], ['BGREWRITEAOF']]);
    await until('the AOF is rewritten', async () => /aof_rewrite_in_progress:0[^]*aof_rewrites:[1-9]/.test(String(await client.call('INFO', 'persistence'))));
    await reload('LOADAOF');
  }
  await reload('RELOAD');
  client.close();
  await primary.kill();
});
