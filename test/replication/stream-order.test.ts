/** Long pipelines through several doors, which put their batches in order for the stream. */
import { expect, it, onTestFinished } from 'vitest';
import { longOnly, sized } from '../support/long-run.ts';
import type { Word } from '../support/resp-client.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

/** Returns a command that makes the listener hear of a key. */
function write(i: number, db: number, key: string): Word[] {
  if (i % 500 === 7) return ['EVAL', "return redis.call('PUBLISH', ARGV[1], ARGV[2])", 0, `__keyevent@${db}__:set`, key];
  return i % 50 === 3 ? ['PUBLISH', `__keyevent@${db}__:set`, key] : ['SET', key, 'x'.repeat(i % 97 === 0 ? 3000 : 20)];
}

it.each([...longOnly('1'), '2'])("a replica gets each client's writes and messages in the order sent, and in their databases, from %s doors", async (doors) => {
  const primary = await startTessera({ shards: 4, config: { 'io-threads': doors } });
  const replica = await startTessera({ shards: 1, config: { replicaof: ['127.0.0.1', String(primary.address.port)], 'notify-keyspace-events': 'E$' } });
  const [listener, ...writers] = await Promise.all([replica, primary, primary, primary, primary].map((server) => connect(server)));
  onTestFinished(async () => {
    for (const client of [listener!, ...writers]) client.close();
    await Promise.all([primary.kill(), replica.kill()]);
  });
  await until('the link is up', async () => String(await listener!.call('INFO', 'replication')).includes('master_link_status:up'));
  await listener!.call('PSUBSCRIBE', '__keyevent@*__:set');
  const sent = writers.map((_, writer) => Array.from({ length: sized(2200, 3000) }, (_value, i) => ({ db: (writer + Math.floor(i / 700)) % 3, key: `${writer}:${i}` })));
  await Promise.all(writers.map((client, writer) => client.pipeline(sent[writer]!.flatMap(({ db, key }, i) => [
    ...(i % 700 === 0 ? [['SELECT', db]] : []), write(i, db, key),
  ]))));
  const received = writers.map((): unknown[] => []);
  for (let left = sent.flat().length; left > 0; left--) {
    const [, db, key, writer] = /@(\d+)__:set\r\n\$\d+\r\n((\d):\d+)/.exec(String(await listener!.readReply()))!;
    received[Number(writer)]!.push({ db: Number(db), key });
  }
  expect(received).toEqual(sent);
});
