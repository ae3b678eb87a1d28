/** A cluster that `create` has made: its HTTP ports, and its restart without a supervisor. */
import { expect, test } from 'vitest';
import { newRoot, processesIn, runProgram, tessera } from '../e2e/cluster-command.ts';
import { claimPortRow } from '../support/free-port.ts';
import { makeTempDir } from '../support/temp-dir.ts';

test('each node gets an HTTP port of its own, and restart starts the nodes of a directory itself', async () => {
  const [dir, port] = [newRoot(), await claimPortRow(4)];
  const create = ['create', '--dir', dir, '--nodes', '1', '--replicas', '1', '--base-port', String(port), '--', '--requirepass', 'secret', '--repl-diskless-sync-delay', '0'];
  expect((await tessera([...create, '--http-port', String(port + 1)])).errors).toContain('the cluster needs it for something else');
  expect(await tessera([...create, '--http-port', String(port + 2)])).toMatchObject({ code: 0, output: expect.stringContaining(`http://127.0.0.1:${port + 2}/`) });
  const before = processesIn(dir);
  expect(await runProgram(['cluster', 'restart', '--dir', dir], undefined, { XDG_STATE_HOME: makeTempDir('state') })).toMatchObject({ code: 0, errors: '' });
  expect(processesIn(dir).filter((pid) => !before.includes(pid))).toHaveLength(2);
  for (const httpPort of [port + 2, port + 3]) expect((await fetch(`http://127.0.0.1:${httpPort}/health/live`)).status).toBe(200);
});
