/** Thousands of clients wait for lists of two shards, one of which is busy for as long as it takes. */
import { once } from 'node:events';
import { connect as connectSocket } from 'node:net';
import type { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { sized } from '../../support/long-run.ts';
import { encodeCommand } from '../../support/resp-client.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const clientCount = sized(2000, 10_000);
const connectedAtOnce = 250;
const pushedAtOnce = 500;
/** Hash tags whose slots belong to different shards if there are two. */
const tags = ['{a}', '{b}'] as const;

/** A client that waits for a list of its own. */
interface Worker {
  readonly key: string;
  readonly socket: Socket;
  /** The answer that the client has to get. */
  readonly answer: string;
  heard: string;
}

test('clients of the other shard are served at once, and those of the busy one afterwards', async () => {
  const server = await startTessera({ shards: 2, config: { maxclients: String(clientCount + 100) } });
  const [client, looper] = [await connect(server), await connect(server, 'tcp', 60_000)];
  const workers: Worker[] = [];
  while (workers.length < clientCount) {
    workers.push(...await Promise.all(Array.from({ length: connectedAtOnce }, (_, i) => startWorker(server.address.port, `${tags[i % 2]!}${workers.length + i}`))));
  }
  await until('all wait', async () => String(await client.call('INFO', 'clients')).includes(`blocked_clients:${clientCount}\r`), 30_000);

  // A script that is known to be about its keys alone keeps no other shard busy.
  const run = async (isLoop: string): Promise<Buffer> => await looper.callRaw('EVAL', "while ARGV[1] == 'yes' do end", 1, `${tags[0]}loop`, isLoop);
  await run('no');
  const loop = run('yes');
  await serve(client, workers.filter(({ key }) => key.startsWith(tags[1])));
  expect(await client.call('PING')).toBe('PONG');
  expect(workers.filter(({ heard }) => heard !== '')).toHaveLength(clientCount / 2);
  expect(await client.call('SCRIPT', 'KILL')).toBe('OK');
  expect(String(await loop)).toContain('Script killed by user');
  await serve(client, workers.filter(({ key }) => key.startsWith(tags[0])));

  expect(workers.filter(({ heard, answer }) => heard !== answer).map(({ key }) => key)).toEqual([]);
  expect(String(await client.call('INFO', 'clients'))).toContain('blocked_clients:0\r');
  expect(await client.call('DBSIZE')).toBe(0);
  for (const { socket } of workers) socket.destroy();
  for (const one of [client, looper]) one.close();
  await server.stop();
});

async function startWorker(port: number, key: string): Promise<Worker> {
  const socket = connectSocket(port, '127.0.0.1');
  const worker = { key, socket, answer: encodeCommand([key, `for ${key}`]).toString(), heard: '' };
  socket.on('data', (bytes) => { worker.heard += bytes.toString(); });
  await once(socket, 'connect');
  socket.write(encodeCommand(['BLPOP', key, 0]));
  return worker;
}

/** Pushes an element to the list of each, and waits until all have theirs. */
async function serve(client: RespClient, workers: readonly Worker[]): Promise<void> {
  for (let i = 0; i < workers.length; i += pushedAtOnce) {
    await client.pipeline(workers.slice(i, i + pushedAtOnce).map(({ key }) => ['RPUSH', key, `for ${key}`]));
  }
  await until('all are served', () => workers.every(({ heard, answer }) => heard.length >= answer.length), 30_000);
}
