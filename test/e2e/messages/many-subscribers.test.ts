/** Subscribers share the memory of their messages. Each still gets its own, whole and in order, whenever it reads. */
import { expect, test } from 'vitest';
import { connect, startTessera } from '../../support/start-server.ts';

const lengths = [10, 3000, 3000, 3000, 5000, 20_000, 70_000, 100, 300_000];
const messages = Array.from({ length: 120 }, (_, i) => ({
  channel: i % 7 < 5 ? 'a' : 'b',
  text: `${i} `.padEnd(i === 60 ? 3_000_000 : lengths[i % lengths.length]!, String(i % 10)),
}));
const subscriptions = [
  { command: ['SUBSCRIBE', 'a'], channels: 'a' },
  { command: ['SUBSCRIBE', 'b'], channels: 'b' },
  { command: ['PSUBSCRIBE', '[ab]'], channels: 'ab' },
];

test.each(['auto', 'node'])('with socket-driver %s, over TCP and TLS and in both protocols', async (driver) => {
  const config = { 'socket-driver': driver, 'client-output-buffer-limit': 'pubsub 0 0 0' };
  const server = await startTessera({ shards: 2, tls: true, config });
  const publisher = await connect(server);
  const subscribers = [];
  for (let i = 0; i < 24; i++) {
    const client = await connect(server, i % 4 === 0 ? 'tls' : 'tcp');
    const { command, channels } = subscriptions[i % 3]!;
    if (i % 5 < 2) await client.call('HELLO', 3);
    await client.callRaw(...command);
    if (i >= 12) client.socket.pause();
    subscribers.push({ client, channels, type: i % 5 < 2 ? '>' : '*' });
  }
  await publisher.pipeline(messages.map(({ channel, text }) => ['PUBLISH', channel, text]));
  await publisher.call('MEMORY', 'PURGE');
  for (const { client, channels, type } of subscribers) {
    client.socket.resume();
    for (const { channel, text } of messages.filter((message) => channels.includes(message.channel))) {
      const reply = String(await client.readReply());
      const isWhole = reply.endsWith(`\r\n${channel}\r\n$${text.length}\r\n${text}\r\n`);
      expect([text.slice(0, 4), reply[0], isWhole]).toEqual([text.slice(0, 4), type, true]);
    }
    client.close();
  }
  await server.stop();
});
