/** Measures PUBLISH to few and to many subscribers, and SET while a subscriber gets every keyspace event. */
import { createConnection } from 'node:net';
import type { Socket } from 'node:net';
import { encodeCommand } from '../../test/support/resp-client.ts';
import type { Server } from '../../test/support/server.ts';
import { type Contestant, withClient, withServers } from '../support/contestants.ts';
import type { Report } from '../support/report.ts';
import { benchmark, compare, type Effort, reportCosts, usualLoad, type Workload } from '../support/workloads.ts';

const { pipeline, valueBytes } = usualLoad;
const message = ['news', 'x'.repeat(valueBytes)];

export async function measureMessages(contestants: readonly Contestant[], effort: Effort, report: Report): Promise<void> {
  await withServers(contestants, {}, async (servers) => {
    report.section(`PUBLISH of ${valueBytes} bytes: one client, pipelines of ${pipeline}, counted for each subscriber, ${effort.rounds} rounds`);
    reportCosts(contestants, await compare(contestants, servers, [publishing(1), publishing(100)], effort), 'message', report);

    report.section(`SET with all keyspace events and one subscriber: pipelines of ${pipeline}, ${effort.rounds} rounds`);
    for (const server of servers) await withClient(server, (client) => client.call('CONFIG', 'SET', 'notify-keyspace-events', 'KEA'));
    const subscribers = await Promise.all(servers.map(async (server) => (await subscribe(server, 'PSUBSCRIBE', '__key*__:*')).resume()));
    reportCosts(contestants, await compare(contestants, servers, [benchmark('SET', 'set')], effort), 'request', report);
    if (subscribers.some(({ destroyed }) => destroyed)) throw new Error('a subscriber was disconnected');
    for (const socket of subscribers) socket.destroy();
  });
}

function publishing(subscriberCount: number): Workload {
  return {
    name: `to ${subscriberCount}`,
    run: (server, wanted) => withClient(server, async (client) => {
      const audience = await Promise.all(Array.from({ length: subscriberCount }, () => subscribe(server, 'SUBSCRIBE', 'news')));
      const pipelineCount = Math.ceil(wanted / (subscriberCount * pipeline));
      const heard = audience.map((socket) => receive(socket, encodeCommand(['message', ...message]).length * pipelineCount * pipeline));
      const fromMs = performance.now();
      for (let i = 0; i < pipelineCount; i++) await client.pipelineRaw(Array.from({ length: pipeline }, () => ['PUBLISH', ...message]));
      await Promise.all(heard);
      const count = pipelineCount * pipeline * subscriberCount;
      const perSecond = (count * 1000) / (performance.now() - fromMs);
      for (const socket of audience) socket.destroy();
      return { count, perSecond };
    }),
  };
}

/** Opens a connection that subscribes, and reads the confirmation. */
async function subscribe({ address }: Server, ...words: readonly string[]): Promise<Socket> {
  const socket = createConnection({ host: address.host, port: address.port });
  socket.write(encodeCommand(words));
  await new Promise<void>((resolve, reject) => {
    socket.once('data', () => resolve());
    socket.once('error', reject);
  });
  return socket;
}

async function receive(socket: Socket, byteCount: number): Promise<void> {
  let left = byteCount;
  await new Promise<void>((resolve, reject) => {
    socket.on('data', ({ length }) => {
      left -= length;
      if (left <= 0) resolve();
    });
    socket.once('close', () => reject(new Error('a subscriber was disconnected')));
  });
}
