/**
 * A thread that reads and writes a small key once a millisecond, in the shard of the large ones. When it is told to stop, it answers with the
 * milliseconds that the slowest reply has taken.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { RespClient } from '../support/resp-client.ts';

const { port, key } = workerData as { port: number; key: string };
const client = await RespClient.connect({ host: '127.0.0.1', port }, { replyTimeoutMs: 600_000 });
const stopped = new AbortController();
parentPort!.once('message', () => stopped.abort());
parentPort!.postMessage('ready');

let slowestMs = 0;
for (let count = 0; !stopped.signal.aborted; count++) {
  const startMs = performance.now();
  await (count % 2 === 0 ? client.callRaw('GET', key) : client.callRaw('SET', key, count));
  slowestMs = Math.max(slowestMs, performance.now() - startMs);
  await delay(1);
}
client.close();
parentPort!.postMessage(slowestMs);
