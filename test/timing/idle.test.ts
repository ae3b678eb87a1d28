/** An idle node seldom wakes, and is as quick as ever with what follows its first request. */
import { readFileSync, readdirSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { median } from '../../src/benchmark/statistics.ts';
import { connect, startTessera } from '../support/start-server.ts';

/** Returns how often the threads of the server have gone to sleep, without those of V8. */
function sleepCount(pid: number): number {
  const statuses = readdirSync(`/proc/${pid}/task`).map((id) => readFileSync(`/proc/${pid}/task/${id}/status`, 'utf8'));
  const own = statuses.filter((status) => !status.includes('V8Worker'));
  return own.reduce((sum, status) => sum + Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)![1]), 0);
}

test.each(['1', '2'])('with io-threads %s', async (doors) => {
  const server = await startTessera({ shards: 2, config: { 'io-threads': doors, 'notify-keyspace-events': 'Ex' } });
  onTestFinished(() => server.kill());
  const [client, listener] = [await connect(server), await connect(server)];
  await listener.call('SUBSCRIBE', '__keyevent@0__:expired');
  const expiriesMs: number[] = [];
  const sleeps: number[] = [];
  for (let round = 0; round < 3; round++) {
    await delay(3400);
    const before = sleepCount(server.pid);
    await delay(2000);
    sleeps.push((sleepCount(server.pid) - before) / 2);
    const startMs = performance.now();
    await client.call('SET', 'key', 'value', 'PX', '20');
    await listener.readReply();
    expiriesMs.push(performance.now() - startMs);
  }
  expect(median(sleeps)).toBeLessThan(15);
  expect(median(expiriesMs)).toBeLessThan(300);
});
