/** More doors than cores, as under a container's quota: the holder of a lock is often not running. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { sized } from '../../support/long-run.ts';
import { connect, startTessera } from '../../support/start-server.ts';

const keys = ['a', 'b', 'c', 'd'];
const exchange = [['MGET', ...keys], ['MULTI'], ...keys.map((key) => ['INCR', key]), ['EXEC']];
const [clientCount, roundCount, depth] = [8, sized(20, 200), 50];

test.runIf(process.platform === 'linux')('four doors on one core serve all clients, and stay atomic', async () => {
  const server = await startTessera({ shards: 4, config: { 'io-threads': '4', 'io-threads-always-active': 'yes' } });
  onTestFinished(() => server.kill());
  const [, core] = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))!;
  execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', core!, String(server.pid)]);
  const clients = await Promise.all(Array.from({ length: clientCount }, () => connect(server)));
  onTestFinished(() => clients.forEach((client) => client.close()));
  await clients[0]!.call('MSET', ...keys.flatMap((key) => [key, '0']));

  const pipeline = Array.from({ length: depth }, () => exchange).flat();
  await Promise.all(
    clients.map(async (client) => {
      for (let round = 0; round < roundCount; round++) {
        const arrays = (await client.pipelineRaw(pipeline)).map(String).filter((reply) => reply.startsWith('*'));
        expect(arrays.filter((reply) => /^\*4\r\n(.+)\1{3}$/s.test(reply))).toHaveLength(2 * depth);
      }
    }),
  );

  expect(String(await clients[0]!.call('GET', 'a'))).toBe(String(clientCount * roundCount * depth));
  const info = String(await clients[0]!.call('INFO', 'shards'));
  const figure = (name: string) => Number(new RegExp(`${name}:(\\d+)`).exec(info)![1]);
  expect(figure('lock_waits')).toBeGreaterThan(0);
  expect(figure('direct_commands') + figure('queued_commands')).toBe(2 * clientCount * roundCount * depth + 2);
});
