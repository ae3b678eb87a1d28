/** A subscriber that does not read is closed at its limit, and neither those who publish nor other subscribers notice. */
import { expect, test } from 'vitest';
import { borrowSubject } from '../../support/server-pool.ts';
import { connect } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const messageCount = 60;

test('client-output-buffer-limit pubsub closes who does not read, and nobody else', async () => {
  const server = await borrowSubject({ config: { 'client-output-buffer-limit': 'pubsub 8mb 0 0' } });
  const [slow, reader, publisher] = [await connect(server), await connect(server), await connect(server)];
  for (const client of [slow, reader]) await client.call('SUBSCRIBE', 'news');
  slow.socket.pause();
  const message = 'x'.repeat(1024 * 1024);
  for (let i = 0; i < messageCount; i++) {
    expect(Number(await publisher.call('PUBLISH', 'news', message))).toBeGreaterThan(0);
    expect(((await reader.readReply()) as Buffer).length).toBeGreaterThan(message.length);
  }
  await until('the slow subscriber is closed', async () => (await publisher.callRaw('PUBSUB', 'NUMSUB', 'news')).includes(':1'));
  expect(String(await publisher.call('INFO', 'stats'))).toContain('client_output_buffer_limit_disconnections:1');
  for (const client of [slow, reader, publisher]) client.close();
  await server.stop();
});
