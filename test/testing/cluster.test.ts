/** Clusters for tests: what is done to their nodes and links, and that each method resolves when the others have noticed. */
import { expect, test } from 'vitest';
import { startCluster } from '../../src/testing/library.ts';
import type { TestServer } from '../../src/testing/library.ts';
import { isLong } from '../support/long-run.ts';
import { until } from '../support/until.ts';

const info = async (node: TestServer): Promise<string> => String(await node.command('CLUSTER', 'INFO'));

/** Returns the flags with which a node sees another one: `master`, `master,fail`. */
async function flagsOf(other: TestServer, by: TestServer): Promise<string> {
  const lines = String(await by.command('CLUSTER', 'NODES')).split('\n');
  return lines.find((line) => line.includes(`:${other.port}@`))!.split(' ')[2]!;
}

test.runIf(isLong)('the others notice when a node dies, hangs, is cut off, and comes back', async () => {
  await using cluster = await startCluster({ primaries: 3 });
  const [first, second, third] = cluster.nodes as [TestServer, TestServer, TestServer];
  expect(await info(first)).toContain('cluster_state:ok');
  await cluster.advanceTime({ hours: 1 });
  await cluster.settled();
  expect(cluster.slotOf('foo')).toBe(await first.command('CLUSTER', 'KEYSLOT', 'foo'));
  expect(await (await cluster.primaryOf('foo')).command('SET', 'foo', '1')).toBe('OK');

  await third.kill();
  expect(await flagsOf(third, first)).toBe('master,fail');
  await third.restart();
  expect(await flagsOf(third, first)).toBe('master');

  await second.pause();
  expect(await flagsOf(second, third)).toBe('master,fail');
  await second.resume();
  expect(await flagsOf(second, third)).toBe('master');

  await Promise.all([first.kill(), second.kill()]);
  expect(await flagsOf(first, third)).toBe('master,fail?');
  await Promise.all([first.restart(), second.restart()]);
  await cluster.settled();
  // A report that the third node has not withdrawn yet would make a majority with the first one's own suspicion.
  const secondId = String(await second.command('CLUSTER', 'MYID'));
  await until('no failure is reported any more', async () => await first.command('CLUSTER', 'COUNT-FAILURE-REPORTS', secondId) === 0);

  await cluster.cut(first);
  expect(await first.command('PING')).toBe('PONG');
  expect(await info(first)).toContain('cluster_state:fail');
  expect(await flagsOf(second, first)).toBe('master,fail?');
  expect([await flagsOf(first, second), await flagsOf(third, second)]).toEqual(['master,fail', 'master']);
  await cluster.heal();
  await cluster.settled();
  expect(await flagsOf(second, first)).toBe('master');
  await expect(first.command('DEBUG', 'PARTITION', 'nobody')).rejects.toThrow('Unknown node nobody');
});

test('a replica takes over, slots move with their keys, and a replica that is cut off gets nothing', async () => {
  await using cluster = await startCluster({ primaries: 2, replicas: 1, requirepass: 'secret' });
  const [first, second, copy] = cluster.nodes as [TestServer, TestServer, TestServer, TestServer];
  await first.command('SET', '{b}1', 'x');
  await cluster.failOver(copy);
  expect(await copy.command('GET', '{b}1')).toBe('x');
  const slot = Number(await copy.command('CLUSTER', 'KEYSLOT', 'b'));
  await cluster.moveSlots(slot, slot, second);
  expect(await second.command('GET', '{b}1')).toBe('x');
  await cluster.flush();
  expect(await second.command('DBSIZE')).toBe(0);

  await cluster.cut(copy, first);
  expect(await first.command('INFO', 'replication')).toContain('master_link_status:down');
  await copy.command('SET', '{b}2', 'y').catch(() => undefined);
  expect(await copy.command('WAIT', '1', '1')).toBe(0);
  await cluster.heal();
});

test.runIf(isLong)('time stands still for the keys of all nodes, while the nodes go on noticing failures', async () => {
  await using cluster = await startCluster({ primaries: 3, replicas: 1 });
  const [first, second, third, copy] = cluster.nodes as [TestServer, TestServer, TestServer, TestServer];
  const times = () => Promise.all([second, third, copy].map((node) => node.command('TIME')));
  await cluster.freezeTime();
  const from = await times();
  await second.command('SET', 'c', 'x', 'PX', '50');
  await first.kill();
  await cluster.settled();
  expect(await copy.command('SET', 'b', 'x')).toBe('OK');
  await first.restart();
  await until('it is a replica with all data', async () => await first.command('DBSIZE') === 1);
  await cluster.moveSlots(0, 0, third);
  expect(await times()).toEqual(from);
  expect(await second.command('PTTL', 'c')).toBe(50);
  await cluster.advanceTime({ milliseconds: 51 });
  expect(await second.command('GET', 'c')).toBe(null);
  const stoodAt = await times();
  await cluster.unfreezeTime();
  await until('all clocks go on', async () => (await times()).every((time, i) => String(time) !== String(stoodAt[i])));
  await cluster.settled();
});
