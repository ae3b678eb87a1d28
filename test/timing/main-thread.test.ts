/** Doors serve clients without waking the main thread. Its timers wake it too, and more often on a slow host. */
import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, test } from 'vitest';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { expectBelow, medianOf, mediansOf } from './medians.ts';

const isLinux = process.platform === 'linux';
let server: Server;

beforeAll(async () => {
  server = await startTessera({ shards: 4, unixSocket: true, config: { 'io-threads': '4' } });
});
afterAll(() => server.kill());

test.runIf(isLinux)(
  'the main thread sleeps while doors serve a unix socket, a subscriber and a caching client',
  async () => {
    // Clients that connect one after the other get different doors.
    const [subscriber, cache, writer] = await Array.fromAsync({ length: 3 }, () => connect(server, 'unix'));
    await subscriber!.call('SUBSCRIBE', 'news');
    await cache!.pipelineRaw([
      ['HELLO', 3],
      ['CLIENT', 'TRACKING', 'ON', 'BCAST'],
    ]);
    const rounds = await Array.fromAsync({ length: 5 }, async () => {
      const before = wakeUps();
      for (let i = 0; i < 2000; i++) {
        await writer!.pipeline([
          ['SET', 'k', i],
          ['PUBLISH', 'news', i],
          ['AUTH', 'default', 'any'],
        ]);
      }
      const after = wakeUps();
      return { main: after.main - before.main, doors: after.doors - before.doors };
    });
    const control = medianOf(rounds.map(({ doors }) => doors));
    expectBelow({ measured: medianOf(rounds.map(({ main }) => main)), control }, control / 4);
    for (const client of [subscriber, cache, writer]) client!.close();
  },
);

const wakeUpsWith = (lines: string[]) => async () => {
  const before = wakeUps();
  for (let i = 0; i < 50; i++) {
    const client = await connect(server);
    for (let round = 0; round < 8; round++) for (const line of lines) await client.callRaw(...line.split(' '));
    client.close();
  }
  return (wakeUps().main - before.main) / 50;
};

test.runIf(isLinux)('the main thread only accepts new clients, which log in at their doors', async () => {
  const logIn = ['AUTH default any', 'HELLO 2', 'CLIENT SETINFO lib-name test', 'SELECT 1', 'GET k'];
  // A connection wakes it when it comes and when it goes. Any of the commands would add eight times.
  expectBelow(await mediansOf(wakeUpsWith(logIn), wakeUpsWith(logIn.map(() => 'GET k'))), 8);
});

/** Returns how often the main thread and the doors have gone to sleep. */
function wakeUps() {
  const counts = { main: 0, doors: 0 };
  for (const thread of readdirSync(`/proc/${server.pid}/task`)) {
    const status = readFileSync(`/proc/${server.pid}/task/${thread}/status`, 'latin1');
    const count = Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)![1]);
    if (thread === String(server.pid)) counts.main += count;
    else if (/^Name:\s+door/.test(status)) counts.doors += count;
  }
  return counts;
}
