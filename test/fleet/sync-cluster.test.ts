/** The tools make a synchronous cluster with a witness, restart it, and turn `sync-replication` off and on again. The tests share the cluster. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { withClient } from '../../src/cli/connect.ts';
import { newRoot, type Outcome, processesIn, runProgram, tessera } from '../support/cluster-command.ts';
import { claimPortRow } from '../support/free-port.ts';
import { sized } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

const dir = newRoot();
const environment = { XDG_STATE_HOME: makeTempDir('state') };
let port = 0;
let created: Outcome;

const ask = (at: number, ...words: string[]) => withClient({ host: '127.0.0.1', port: port + at }, { silenceMsMax: 0 }, (client) => client.text(...words));
const restart = (...words: string[]) => runProgram(['cluster', 'restart', '--dir', dir, ...words], undefined, environment);
const restartPrimariesFirst = async () => expect(await restart('--primaries-first', '--allow-downtime')).toMatchObject({ code: 0, errors: '' });
const configure = (line: string) => [0, 1].forEach((at) => appendFileSync(join(dir, String(port + at), 'node.conf'), `${line}\n`));

beforeAll(async () => {
  port = await claimPortRow(3);
  // With these timeouts a busy machine causes no election.
  const directives = ['--sync-replication', 'yes', '--group-timeout', '4000', '--cluster-node-timeout', '8000', '--repl-diskless-sync-delay', '0'];
  created = await tessera(['create', '--dir', dir, '--nodes', '1', '--replicas', '1', '--witness', '--base-port', String(port), '--', ...directives]);
});

afterAll(async () => {
  for (const pid of processesIn(dir)) process.kill(pid, 'SIGKILL');
  await until('no process is left', () => processesIn(dir).length === 0);
});

test('create ends once the witness votes and the replica is in sync', async () => {
  expect(created).toMatchObject({ code: 0, errors: '', output: expect.stringMatching(`:${port + 2} +witness`) });
  expect(created.output).not.toContain('no majority');
  expect(await ask(1, 'CLUSTER', 'INFO')).toMatch(/cluster_voters:3\r\ncluster_in_sync:\w+,\w+\r/);
  expect(await ask(0, 'SET', 'key', 'kept')).toBe('OK');
});

test('restart --primaries-first turns sync-replication off', { timeout: 600_000 }, async () => {
  configure('sync-replication no');
  expect((await restart('--primaries-first')).errors).toContain('--primaries-first needs --allow-downtime');
  await restartPrimariesFirst();
  for (const at of [0, 1]) expect(await ask(at, 'CLUSTER', 'INFO')).not.toContain('cluster_in_sync');
  expect(await ask(1, 'CONFIG', 'GET', 'cluster-replica-no-failover')).toMatch(/,no$/);
  expect(await ask(0, 'GET', 'key')).toBe('kept');
});

describe.runIf(sized(false, true))('in the long run', { timeout: 600_000 }, () => {
  test('restart --primaries-first turns it on, also after the usual order has stopped at the first replica', async () => {
    configure('sync-replication yes');
    expect((await restart()).errors).toMatch(/does not follow its primary.*--primaries-first/);
    await restartPrimariesFirst();
    await until('the replica is in sync', async () => /cluster_in_sync:\w+,\w+\r/.test(await ask(0, 'CLUSTER', 'INFO')));
    expect(await ask(0, 'GET', 'key')).toBe('kept');
  });

  test('both orders restart a cluster that stays synchronous', async () => {
    expect(await restart()).toMatchObject({ code: 0, output: expect.stringContaining('has taken over the slots') });
    await restartPrimariesFirst();
    expect(await ask(0, 'GET', 'key')).toBe('kept');
  });

  test('the usual order stops before a failover to a replica that has turned it off', async () => {
    configure('sync-replication no');
    expect((await restart()).errors).toMatch(/lacks sync-replication yes.*--primaries-first/);
    expect(await ask(0, 'GET', 'key')).toBe('kept');
  });
});
