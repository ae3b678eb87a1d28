import { expect, test } from 'vitest';
import { longOnly } from '../../support/long-run.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

test.each([...longOnly(1), 2])('a replica with %d shards follows changes of indexes among the writes of a transaction', async (shards) => {
  const primary = await startTessera({ shards: 2 });
  const replica = await startTessera({ shards, config: { appendonly: 'yes', replicaof: `127.0.0.1 ${primary.address.port}` } });
  const [writer, reader] = [await connect(primary), await connect(replica)];
  await until('the replica follows', async () => String(await reader.call('INFO', 'replication')).includes('master_link_status:up'));
  await writer.pipeline([
    'MULTI', 'HSET a t word', 'FT.CREATE i SCHEMA t TEXT', 'MSET {b}1 x {b}2 y', 'HSET b t word', 'FT.ALIASADD alias i', 'FT.ALIASUPDATE alias i', 'HSET c t word', 'EXEC',
    'HSET d t word',
  ].map((line) => line.split(' ')));
  await until('all are found', async () => String(await reader.call('FT.SEARCH', 'alias', 'word', 'LIMIT', 0, 0)) === '4');
  expect(await reader.call('DEBUG', 'DIGEST')).toEqual(await writer.call('DEBUG', 'DIGEST'));
  expect(replica.log).not.toContain('internal error');
  await Promise.all([primary.kill(), replica.kill()]);
});
