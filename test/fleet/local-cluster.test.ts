/** A cluster that `create` has made: its HTTP ports, and its restart without a supervisor. */
import { expect, test } from 'vitest';
import { withClient } from '../../src/cli/connect.ts';
import { newRoot, processesIn, runProgram, tessera } from '../support/cluster-command.ts';
import { claimPortRow } from '../support/free-port.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { killingAt, refusal, succeeds } from './support.ts';

test('each node gets an HTTP port of its own, and restart starts the nodes of a directory itself', async () => {
  const [dir, port] = [newRoot(), await claimPortRow(4)];
  const create = ['create', '--dir', dir, '--nodes', '1', '--replicas', '1', '--base-port', String(port), '--', '--requirepass', 'secret', '--repl-diskless-sync-delay', '0'];
  expect((await tessera([...create, '--http-port', String(port + 1)])).errors).toContain('the cluster needs it for something else');
  expect(await tessera([...create, '--http-port', String(port + 2)])).toMatchObject({ code: 0, output: expect.stringContaining(`http://127.0.0.1:${port + 2}/`) });
  const before = processesIn(dir);
  const [restart, environment] = [['cluster', 'restart', '--dir', dir], { XDG_STATE_HOME: makeTempDir('state') }];
  expect(await runProgram(restart, undefined, { ...environment, ...killingAt('Stopped') })).toMatchObject({ code: null });
  const output = expect.stringMatching(/Restarted \d of \d nodes, and left out 1 restarted before/);
  expect(await runProgram(restart, undefined, environment)).toMatchObject({ code: 0, errors: '', output });
  expect(processesIn(dir).filter((pid) => !before.includes(pid))).toHaveLength(2);
  for (const httpPort of [port + 2, port + 3]) expect((await fetch(`http://127.0.0.1:${httpPort}/health/live`)).status).toBe(200);
  expect(await refusal('rebalance', [`127.0.0.1:${port + 2}`])).toContain('this is an HTTP port');

  // The first node of the directory leaves the cluster, and no longer speaks for it.
  await withClient({ host: '127.0.0.1', port: port + 1 }, { login: { user: undefined, password: 'secret' } }, async (client) => {
    await client.call('CLUSTER', 'FAILOVER');
    await until('the replica leads', async () => (await client.text('ROLE')).startsWith('master'));
  });
  await succeeds('remove', ['--dir', dir, `127.0.0.1:${port}`]);
  expect(await tessera(['status', '--dir', dir])).toMatchObject({ code: 0, output: expect.stringContaining('1 primary ·') });
});
