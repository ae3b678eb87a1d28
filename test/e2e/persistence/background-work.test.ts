/** Snapshots, rewrites and the start of an AOF leave commands over all shards direct, and lose no write. */
import { expect, test } from 'vitest';
import { parseInfo } from '../../../src/cli/replies.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const keyCount = 60_000;
const counters = Array.from({ length: 8 }, (_, i) => `counter:${i}`);

async function field(client: RespClient, name: string): Promise<string | undefined> {
  return parseInfo((await client.call('INFO', 'persistence', 'shards')) as string).get(name);
}

async function open() {
  const server = await startTessera({ shards: 4 });
  const [client, operator] = [await connect(server), await connect(server)];
  await client.call('DEBUG', 'POPULATE', keyCount, 'key', 100);
  let writeCount = 0;
  const write = async (): Promise<void> => {
    await client.pipeline([['MULTI'], ...counters.map((key) => ['INCR', key]), ['EXEC']]);
    writeCount++;
  };
  /** Writes to all shards until a job has ended. Returns the share of those writes that were not direct. */
  const writeDuring = async (words: readonly string[], runningField: string): Promise<number> => {
    const [countBefore, directBefore] = [writeCount, Number(await field(client, 'direct_commands'))];
    const job = { isOver: false };
    const ended = (async () => {
      await operator.call(...words);
      await until('the job ends', async () => (await field(operator, runningField)) === '0');
      job.isOver = true;
    })();
    for (let count = 0; !job.isOver || count < 100; count++) await write();
    await ended;
    const waits = (await field(client, 'waited_by_reason'))!.match(/\d+/g)!.reduce((sum, count) => sum + +count, 0);
    const directCount = Number(await field(client, 'direct_commands')) - directBefore;
    await client.call('CONFIG', 'RESETSTAT');
    return 1 - (directCount - waits) / (writeCount - countBefore);
  };
  return { server, client, operator, write, writeDuring, writeCount: () => writeCount };
}

test('commands stay direct during a BGSAVE, the start of an AOF and its rewrite', async () => {
  const { server, client, writeDuring, writeCount } = await open();
  await client.call('CONFIG', 'RESETSTAT');
  const shares = [
    await writeDuring(['BGSAVE'], 'rdb_bgsave_in_progress'),
    await writeDuring(['CONFIG', 'SET', 'appendonly', 'yes'], 'aof_rewrite_in_progress'),
    await writeDuring(['BGREWRITEAOF'], 'aof_rewrite_in_progress'),
  ];
  // A few commands meet the orders that begin and end a job, or a worker that is preempted.
  for (const share of shares) expect(share).toBeLessThan(0.25);

  await server.kill();
  const again = await connect(await startTessera({ shards: 4, dir: server.dir, config: { appendonly: 'yes' } }));
  expect(await again.call('MGET', ...counters)).toEqual(counters.map(() => String(writeCount())));
  expect(await again.call('DBSIZE')).toBe(keyCount + counters.length);
});

test('clients are served while the first bases of an AOF wait, and those writes survive a crash', async () => {
  const { server, client, operator, write, writeCount } = await open();
  await client.call('DEBUG', 'PAUSE-WALKS', 3);
  const switched = operator.call('CONFIG', 'SET', 'appendonly', 'yes');
  await until('the AOF is being begun', async () => (await field(client, 'aof_rewrite_in_progress')) === '1');
  for (let i = 0; i < 200; i++) await write();
  expect(await field(client, 'aof_rewrite_in_progress')).toBe('1');
  await client.call('DEBUG', 'PAUSE-WALKS', 0);
  expect(await switched).toBe('OK');
  await write();

  await server.kill();
  const again = await connect(await startTessera({ shards: 4, dir: server.dir, config: { appendonly: 'yes' } }));
  expect(await again.call('MGET', ...counters)).toEqual(counters.map(() => String(writeCount())));
  expect(await again.call('DBSIZE')).toBe(keyCount + counters.length);
});

test('a stop gives the first bases of an AOF up, and saves the snapshot', async () => {
  const { server, client, operator } = await open();
  await client.call('DEBUG', 'PAUSE-WALKS', 3);
  operator.call('CONFIG', 'SET', 'appendonly', 'yes').catch(() => undefined);
  await until('the AOF is being begun', async () => (await field(client, 'aof_rewrite_in_progress')) === '1');
  await client.call('DEBUG', 'PAUSE-WALKS', 0);
  await client.call('SHUTDOWN', 'SAVE').catch(() => undefined);
  await server.stop();

  const again = await connect(await startTessera({ shards: 4, dir: server.dir, config: { appendonly: 'yes' } }));
  expect(await again.call('DBSIZE')).toBe(keyCount);
});
