/** A client that writes to all shards while the server does background work. */
import { parseInfo } from '../../../src/cli/replies.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

export const keyCount = 60_000;
export const counters = Array.from({ length: 8 }, (_, i) => `counter:${i}`);

/** The commands that begin a job, in the order of their use, and the fields of INFO that tell that it runs. */
export const jobs = [
  [['BGSAVE'], 'rdb_bgsave_in_progress'],
  [['CONFIG', 'SET', 'appendonly', 'yes'], 'aof_rewrite_in_progress'],
  [['BGREWRITEAOF'], 'aof_rewrite_in_progress'],
] as const;

export async function field(client: RespClient, name: string): Promise<string | undefined> {
  return parseInfo((await client.call('INFO', 'persistence', 'shards')) as string).get(name);
}

export async function startWriter() {
  const server = await startTessera({ shards: 4 });
  const [client, operator] = [await connect(server), await connect(server)];
  await client.call('DEBUG', 'POPULATE', keyCount, 'key', 100);
  await client.call('CONFIG', 'RESETSTAT');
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
