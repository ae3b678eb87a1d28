/**
 * Real threads: clients of several doors send pipelines, transactions, scripts and blocking pops at once. Their replies, the stream for replicas
 * and the append-only files have to fit one serial order. TEST_SEED is the first seed.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { connect as connectSocket } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { longOnly, roundsOf } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { type Change, changesIn, History } from '../../unit/order/history.ts';
import { type Operation, Operations, parseAll } from '../../unit/order/operations.ts';

const firstSeed = Number(process.env['TEST_SEED'] ?? 1);
const [shardCount, clientCount, operationCount] = [4, 9, roundsOf(1500)];
const keys = ['a', 'b', 'c', 'd', 'e'];
const lists = ['f', 'g'];

const shardOf = (key: string): number => keySlot(Buffer.from(key), 0, key.length) % shardCount;

/** Acts as a replica. Resolves with a function that returns the stream behind the snapshot. */
async function follow({ address }: Server): Promise<() => string> {
  const socket = connectSocket(address.port, '127.0.0.1').setEncoding('latin1');
  let text = '';
  onTestFinished(() => void socket.destroy());
  socket.on('data', (piece: string) => { text += piece; }).write('SYNC\r\n');
  const start = (): number => {
    const head = /\$(\d+)\r\n/.exec(text);
    return head === null ? Infinity : head.index + head[0].length + Number(head[1]);
  };
  await until('the snapshot has come', () => text.length >= start());
  return () => text.slice(start());
}

/** Returns the changes of each shard's own keys in its files. */
function logsIn(dir: string): Change[][] {
  const paths = readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.incr.aof')).toSorted();
  return paths.map((path, shard) => changesIn(readFileSync(join(dir, path), 'latin1')).filter(({ key }) => shardOf(key) === shard));
}

test.each([...longOnly(firstSeed), firstSeed + 1])('all observers see one serial order, with seed %i', async (seed) => {
  const isLogged = seed % 2 === 0;
  const server = await startTessera({ shards: shardCount, config: { 'io-threads': '3', appendonly: isLogged ? 'yes' : 'no' } });
  onTestFinished(() => server.kill());
  const stream = await follow(server);
  const random = new Random(seed);
  const operations = new Operations(random, keys, lists);
  let time = 0;

  const send = async (client: RespClient, pipeline: readonly Operation[]): Promise<void> => {
    for (const operation of pipeline) operation.sentAt = time++;
    const replies = await client.pipelineRaw(pipeline.flatMap(({ commands }) => commands));
    for (const operation of pipeline) {
      const last = replies.splice(0, operation.commands.length).at(-1)!;
      Object.assign(operation, { values: parseAll(last.toString('latin1')).items.flat(), answeredAt: time++ });
    }
  };
  const clients = await Promise.all(Array.from({ length: clientCount }, () => connect(server)));
  onTestFinished(() => clients.forEach((client) => client.close()));
  const running = new Set(clients.slice(1));
  await Promise.all(clients.map(async (client, number) => {
    while (operations.all.length < operationCount) {
      await send(client, Array.from({ length: 1 + random.below(6) }, () => operations.next(number, number > 0)));
      // This takes the client to the main thread, from where its next pipeline takes it back.
      if (random.below(8) === 0) await client.call('CLIENT', 'INFO');
    }
    // The first client never blocks, and serves those who still wait.
    if (number > 0) running.delete(client);
    else while (running.size > 0) await send(client, lists.map((list) => operations.push(0, list)));
  }));

  const { all } = operations;
  const changeCount = all.reduce((sum, { writes, pops }) => sum + writes.length + Number(pops), 0);
  expect(all.filter(({ values }) => values.some((value) => value?.startsWith('-')))).toEqual([]);
  expect(String(await clients[0]!.call('INFO', 'threads')).match(/io_thread_[123]:clients=[1-9]/g)).toHaveLength(3);
  await until('the replica has all changes', () => changesIn(stream()).length === changeCount);
  const history = new History(all, changesIn(stream())).observe(changesIn(stream()), 'stream');
  const logs = logsIn(server.dir);
  expect(logs.flat()).toHaveLength(isLogged ? changeCount : 0);
  for (const [shard, log] of logs.entries()) history.observe(log, `log ${shard}`);
  expect(history.findCycle()).toEqual([]);
});
