/** Nobody else notices clients that do not read, or that send slowly. The control is a server with nothing to do. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, test } from 'vitest';
import { neverRead, sendSlowly, unreadValue } from '../e2e/memory/greedy-clients.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startSubject } from '../support/start-server.ts';
import { elapsedMsOf, expectBelow, type Medians, medianOf, mediansOf } from './medians.ts';

/** How much longer other clients may wait, since large values are copied. */
const othersMsMax = 300;
/** Commands of one client that are executed before the sizes of its replies limit them. */
const firstWindow = 64;

let server: Server;
let idleServer: Server;
let other: RespClient;
let idleClient: RespClient;

beforeAll(async () => {
  const options = { asOperatorsDo: true, shards: 2 };
  [server, idleServer] = [await startSubject(options), await startSubject(options)];
  [other, idleClient] = [await connect(server), await connect(idleServer)];
});
afterAll(() => Promise.all([server.kill(), idleServer.kill()]));

test('a client that never reads its replies hardly delays others', async () => {
  await idleClient.call('SET', 'large', unreadValue);
  const reads = Array.from({ length: firstWindow }, () => ['GET', 'large']);
  const readMs = () => elapsedMsOf(() => idleClient.pipelineRaw(reads));
  const firstMs = medianOf(await Array.fromAsync({ length: 5 }, readMs));
  const medians = await waitsBeside(async () => [await neverRead(server, other)]);
  expectBelow(medians, medians.control + othersMsMax + 2 * firstMs);
});

test('large values that are announced by many and sent slowly hardly delay others', async () => {
  const medians = await waitsBeside(() => sendSlowly(server));
  expectBelow(medians, medians.control + othersMsMax);
});

async function waitsBeside(disturb: () => Promise<RespClient[]>): Promise<Medians> {
  return await mediansOf(
    async () => {
      const clients = await disturb();
      return await slowWaitMsOf(other).finally(() => clients.forEach((client) => client.close()));
    },
    () => slowWaitMsOf(idleClient),
  );
}

/** Returns the 90th percentile of a client's waits in about a second. */
async function slowWaitMsOf(client: RespClient): Promise<number> {
  const timesMs: number[] = [];
  for (; timesMs.length < 80; await delay(10)) {
    timesMs.push(await elapsedMsOf(() => client.call('PING').then(() => client.call('GET', 'other'))));
  }
  return timesMs.toSorted((a, b) => b - a)[timesMs.length / 10]!;
}
