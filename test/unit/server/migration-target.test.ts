/** A connection for MIGRATE, and a thread that is held up while the other side answers: the answer counts, however late it is read. */
import { setImmediate as turnOfLoop } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Clock } from '../../../src/base/clock.ts';
import type { ConfigValues } from '../../../src/config/options.ts';
import { Target } from '../../../src/server/cluster/key-migration/target.ts';

const timeoutMs = 10;
/** The first word tells the other side to answer, and the second that it has. */
const signals = new Int32Array(new SharedArrayBuffer(8));
const values = { 'tls-cluster': false } as unknown as ConfigValues;

/** Answers each request with OK, but for one that says so. */
const other = `
const { parentPort, workerData: signals } = require('node:worker_threads');
const server = require('node:net').createServer((socket) => {
  socket.on('error', () => undefined);
  socket.on('data', (bytes) => {
    if (String(bytes).includes('silence')) return;
    Atomics.wait(signals, 0, 0);
    socket.write('+OK\\r\\n');
    Atomics.store(signals, 1, 1);
    Atomics.notify(signals, 1);
  });
});
server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));
`;
let worker: Worker;
let nowMs = 0;
const clock = { now: () => nowMs } as Clock;
let port: string;

beforeAll(async () => {
  worker = new Worker(other, { eval: true, workerData: signals });
  port = String(await new Promise((resolve) => { worker.once('message', resolve); }));
});
afterAll(() => worker.terminate());

async function open(): Promise<Target> {
  return (await Target.open({ values, clock }, '127.0.0.1', port, timeoutMs)) as Target;
}

test('an answer that came in time is taken, though this thread comes to it much later', async () => {
  const target = await open();
  const exchange = target.exchange(Buffer.from('request'), 1, timeoutMs);
  for (let turns = 0; turns < 5; turns++) await turnOfLoop();
  Atomics.store(signals, 0, 1);
  Atomics.notify(signals, 0);
  Atomics.wait(signals, 1, 0);
  nowMs += 5 * timeoutMs;
  // The timer is due as well.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5 * timeoutMs);
  expect(await exchange).toEqual({ replies: ['OK'], failure: '', isTimeout: false });
  target.close();
});

test('an answer that does not come is not waited for', async () => {
  const target = await open();
  const exchange = target.exchange(Buffer.from('silence'), 1, timeoutMs);
  for (let turns = 0; turns < 5; turns++) await turnOfLoop();
  nowMs += timeoutMs;
  expect(await exchange).toEqual({ replies: [], failure: 'reading', isTimeout: true });
  target.close();
});
