/** A cluster in which no two neighbouring slots have the same owner. Its CLUSTER SLOTS is sent from one kept copy. */
import { expect, onTestFinished, test } from 'vitest';
import { SLOT_COUNT, keySlot } from '../../src/base/crc16.ts';
import { connect } from '../support/start-server.ts';
import { MixedCluster } from './mixed-cluster.ts';

const slotOf = (key: string): number => keySlot(Buffer.from(key), 0, key.length);

test('each client gets the whole reply of megabytes in its place, and each door redirects to the owner', async () => {
  const config = { 'cluster-announce-hostname': 'h'.repeat(60), 'io-threads': '2', 'io-threads-always-active': 'yes' };
  const cluster = await MixedCluster.start(['tessera', 'tessera'], config);
  onTestFinished(() => cluster.stop());
  const [first, second] = cluster.members;
  for (const [index, { client }] of cluster.members.entries()) {
    await client.call('CLUSTER', 'ADDSLOTS', ...Array.from({ length: SLOT_COUNT / 2 }, (_, at) => `${2 * at + index}`));
  }
  await first!.client.call(
    'CLUSTER',
    'MEET',
    '127.0.0.1',
    `${second!.port}`,
    second!.options.config!['cluster-port'] as string,
  );
  await first!.isUp();
  await first!.when(
    'the hostname is known',
    async () => String(await first!.client.call('CLUSTER', 'NODES')).split(',hhh').length === 3,
  );
  const whole = await first!.client.callRaw('CLUSTER', 'SLOTS');
  expect(whole.length).toBeGreaterThan(2 ** 21);
  const ranges = (await first!.client.call('CLUSTER', 'SLOTS')) as [number, number, [Buffer, number]][];
  expect(ranges.map(([start, end, [, port]]) => [start, end, port].join()).join()).toBe(
    Array.from({ length: SLOT_COUNT }, (_, slot) => [slot, slot, cluster.members[slot % 2]!.port].join()).join(),
  );
  const [mine, theirs] = [0, 1].map((owner) => [...'abcdefgh'].find((key) => slotOf(key) % 2 === owner)!);
  for (const client of [first!.client, await connect(first!.server), await connect(first!.server)]) {
    const slots = ['CLUSTER', 'SLOTS'];
    const replies = await client.pipelineRaw([
      ['PING'],
      slots,
      ['SET', mine!, '1'],
      slots,
      ['GET', theirs!],
      ['MULTI'],
      slots,
      ['EXEC'],
    ]);
    expect(
      replies.map((reply) => (reply.equals(whole) ? 'whole' : reply.toString('latin1', 0, 40))).slice(0, 5),
    ).toEqual(['+PONG\r\n', 'whole', '+OK\r\n', 'whole', `-MOVED ${slotOf(theirs!)} 127.0.0.1:${second!.port}\r\n`]);
    expect(replies.at(-1)!.subarray('*1\r\n'.length).equals(whole)).toBe(true);
    client.close();
  }
});
