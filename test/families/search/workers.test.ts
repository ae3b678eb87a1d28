/** Indexes need one worker while they are small, and go from worker to worker as they are. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RespClient, Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

let server: Server;
let client: RespClient;

const vector = (i: number): Buffer => Buffer.from(Float32Array.of(i, 0).buffer);
const note = (i: number): Word[] => ['HSET', `note:${i}`, 'text', `hello ${'word '.repeat(i % 7)}`, 'rank', i % 50 === 49 ? 'none' : i, 'v', vector(i)];
const search = async (...words: Word[]): Promise<unknown[]> => await client.call('FT.SEARCH', 'notes', ...words, 'TIMEOUT', 0) as unknown[];

async function figure(name: string): Promise<number> {
  const info = await client.call('FT.INFO', 'notes') as unknown[];
  return Number(info[info.indexOf(name) + 1]);
}

beforeAll(async () => {
  const config = { 'io-threads-always-active': 'no', 'enable-debug-command': 'yes', 'cold-directory': makeTempDir('cold'), save: '' };
  server = await startTessera({ shards: 16, config });
  client = await connect(server, 'tcp', 60_000);
  const vectors = ['v', 'VECTOR', 'HNSW', 6, 'TYPE', 'FLOAT32', 'DIM', 2, 'DISTANCE_METRIC', 'L2'];
  await client.call('FT.CREATE', 'notes', 'SCHEMA', 'text', 'TEXT', 'rank', 'NUMERIC', ...vectors);
});
afterAll(() => server.kill());

test('neither an index nor cold-directory starts all workers, and the first document of a shard is found at once', async () => {
  for (let i = 0; i < 20; i++) {
    expect(await search('hello', 'LIMIT', 0, 0)).toEqual([i]);
    await client.call(...note(i));
  }
  expect(Number(/running_workers:(\d+)/.exec(String(await client.call('INFO', 'shards')))![1])).toBeLessThan(6);
});

test('other workers go on with an index, with the same scores, order and counts', async () => {
  for (const [round, workerCount] of [3, 2, 1].entries()) {
    const count = 200 * (round + 1);
    await client.pipelineRaw(Array.from({ length: 200 }, (_, i) => note(count - 1 - i)));
    const state = async (): Promise<unknown> => [await search('word', 'WITHSCORES', 'NOCONTENT', 'LIMIT', 0, 99), await figure('num_records')];
    const before = await state();
    await client.call('DEBUG', 'THREADS', 1, workerCount);
    expect(await state()).toEqual(before);
    expect([await figure('num_docs'), await figure('hash_indexing_failures')]).toEqual([count * 0.98, count / 50]);
    expect(await search('*=>[KNN 1 @v $v]', 'PARAMS', 2, 'v', vector(77), 'NOCONTENT', 'DIALECT', 2)).toEqual([1, 'note:77']);
  }
});
