/** What commands over several shards leave in the append-only files, and what a start makes of it. */
import { readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { keyOf } from '../../unit/persistence/batch-history.ts';

const shards = 4;
const [a, b, c] = [0, 1, 2].map((shard) => keyOf(shard, shards)) as [string, string, string];
/** It declares no keys, and so holds all shards. */
const script = "for i = 2, #ARGV do redis.call('APPEND', ARGV[i], ARGV[1]) end";

test('each effect is in one file, and a script is dropped whole if a crash has torn one of its parts', async () => {
  const dir = makeTempDir('effects');
  const options = { dir, shards, config: { appendonly: 'yes' } };
  const pathOf = (shard: number): string => join(dir, `appendonlydir/gen-1/shard-${shard}/appendonly.aof.1.incr.aof`);
  const server = await startTessera(options);
  const client = await connect(server);
  await client.call('MSET', a, 'mset,', b, 'mset,');
  await client.pipeline([['MULTI'], ['APPEND', b, 'exec,'], ['GET', a], ['APPEND', c, 'exec,'], ['EXEC']]);
  await client.call('EVAL', script, 0, 'kept,', c);
  await client.call('EVAL', script, 0, 'torn,', b, c);
  client.close();
  await server.kill();

  const files = Array.from({ length: shards }, (_, shard) => readFileSync(pathOf(shard), 'latin1'));
  expect(files.map((file) => file.match(/\w+,/g)?.join('') ?? file)).toEqual(['mset,', 'mset,exec,torn,', 'exec,kept,torn,', '']);
  truncateSync(pathOf(1), files[1]!.lastIndexOf('#B:'));
  const again = await connect(await startTessera(options));
  expect(await again.call('MGET', a, b, c)).toEqual(['mset,', 'mset,exec,', 'exec,kept,']);
  again.close();
});
