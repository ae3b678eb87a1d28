/** `tessera cluster` with ports of one's own: for the bus, and of nodes that have moved since they were made. */
import { afterAll, expect, test } from 'vitest';
import { claimPortRow } from '../../support/free-port.ts';
import { RespClient } from '../../support/resp-client.ts';
import { until } from '../../support/until.ts';
import { newRoot, processesIn, tessera } from '../../support/cluster-command.ts';

const dir = newRoot();

afterAll(async () => {
  for (const pid of processesIn(dir)) process.kill(pid, 'SIGKILL');
  await until('no process is left', () => processesIn(dir).length === 0);
});

test('nodes are found where they are', async () => {
  const port = await claimPortRow(5);
  const created = await tessera(['create', '--dir', dir, '--nodes', '2', '--base-port', String(port), '--bus-port', String(port + 2), '--shards', '1']);
  expect(created).toMatchObject({ code: 0, errors: '' });
  const client = await RespClient.connect({ host: '127.0.0.1', port: port + 1 });
  const nodes = String(await client.call('CLUSTER', 'NODES'));
  for (const index of [0, 1]) expect(nodes).toContain(`127.0.0.1:${port + index}@${port + 2 + index} `);

  expect(await client.call('CONFIG', 'SET', 'port', String(port + 4))).toBe('OK');
  client.close();
  const other = await RespClient.connect({ host: '127.0.0.1', port });
  await until('the other node knows', async () => String(await other.call('CLUSTER', 'NODES')).includes(`127.0.0.1:${port + 4}@`));
  other.close();
  expect((await tessera(['status', `127.0.0.1:${port}`])).output).toContain(`127.0.0.1:${port + 4}`);
  const status = await tessera(['status', '--dir', dir, '--json']);
  expect(status).toMatchObject({ code: 0, errors: '' });
  const { nodes: shown } = JSON.parse(status.output) as { nodes: { figures: { processId: number } }[] };
  expect(shown.map(({ figures }) => figures.processId).toSorted()).toEqual(processesIn(dir).toSorted());
  expect(await tessera(['start', '--dir', dir])).toEqual({ code: 0, output: 'All 2 nodes run already.\n', errors: '' });
  expect(await tessera(['stop', '--dir', dir])).toMatchObject({ code: 0, errors: '' });
  expect(processesIn(dir)).toEqual([]);
});
