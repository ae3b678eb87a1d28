/** `tessera group`, as a person uses it: create, status, failover, stop and start. */
import { execFileSync } from 'node:child_process';
import { globSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { withClient } from '../../../src/cli/connect.ts';
import { killingAt } from '../../fleet/support.ts';
import { runLine } from '../../support/command-line.ts';
import { claimPortRow } from '../../support/free-port.ts';
import { isLong } from '../../support/long-run.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { newRoot, type Outcome, processesIn, runProgram } from '../../support/cluster-command.ts';

const launcher = new URL('../../../src/launch.sh', import.meta.url).pathname;
const dir = newRoot();
const access = { login: { user: undefined, password: 'open sesame' }, silenceMsMax: 0 };
const group = (...words: string[]): Promise<Outcome> => runProgram(['group', ...words]);

afterAll(async () => {
  for (const pid of processesIn(dir)) process.kill(pid, 'SIGKILL');
  await until('no process is left', () => processesIn(dir).length === 0);
});

test('a group is made by one command, fails over, and has its data after a stop and a start', async () => {
  const port = await claimPortRow(3);
  const call = (...words: string[]): Promise<unknown> => withClient({ host: '127.0.0.1', port }, access, (client) => client.call(...words));
  const passwordFile = join(makeTempDir(), 'password');
  writeFileSync(passwordFile, 'open sesame\n');
  // After a start, members wait for this timeout before they stand for election.
  const created = await group('create', dir, '--witness', '-p', String(port), '--', '--requirepass-file', relative('', passwordFile),
    '--group-timeout', '8000', '--repl-diskless-sync-delay', '0');
  expect(created).toMatchObject({ code: 0, errors: '' });
  expect(created.output).toMatch(new RegExp(`127\\.0\\.0\\.1:${port + 2} +witness +votes`));
  expect(created.output).toContain(`tessera group stop --dir ${dir}`);
  expect(await call('SET', 'job', '1')).toBe('OK');

  const replica = /(\S+) +replica +in sync/.exec(created.output)![1]!;
  expect(await group('failover', `127.0.0.1:${port + 2}`, replica, '-a', 'open sesame')).toMatchObject({ code: 0, errors: '', output: expect.stringMatching(`Group ok[^]*${replica} +primary +leads`) });
  const found = await runProgram(['status', `redis://:open%20sesame@127.0.0.1:${port}`, '--json']);
  expect(JSON.parse(found.output)).toMatchObject({ kind: 'group', primary: replica });
  expect((await runLine(`status --dir ${dir}`)).output).toMatch(/Group .* 3 members/);
  expect(await runProgram(['cluster', 'stop', dir])).toMatchObject({ code: 1, errors: `tessera cluster: ${dir} holds a group: use "tessera group"\n` });

  const file = join(makeTempDir(), 'backup.rdb');
  expect(await group('backup', '--dir', dir, file)).toMatchObject({ code: 0, errors: '' });
  expect(await call('SET', 'job', '2')).toBe('OK');
  expect(await group('restore', '--dir', dir, file)).toMatchObject({ code: 1, errors: expect.stringContaining('tessera group restore: the group has 1 key') });
  expect(await group('restore', '--dir', dir, file, '--replace')).toMatchObject({ code: 0, output: expect.stringContaining('Restored 1 key.') });
  const piped = 'sh "$0" group backup --dir "$1" - | gzip | sh "$0" group restore --dir "$1" - --keep';
  expect(execFileSync('sh', ['-c', piped, launcher, dir], { encoding: 'utf8', stdio: 'pipe' })).toContain('1 were there already');

  expect(await group('stop', dir)).toMatchObject({ code: 0, errors: '' });
  expect(processesIn(dir)).toEqual([]);
  const stopped = await group('status', '--dir', dir, '--json');
  expect([stopped.code, JSON.parse(stopped.output).error]).toEqual([1, expect.stringContaining('Connection refused')]);
  expect((await runLine(`doctor --dir ${dir}`)).errors).toContain(`${port + 2}: it does not run`);

  expect(await group('start', dir)).toMatchObject({ code: 0, errors: '' });
  expect(await call('GET', 'job')).toBe('1');
  const status = await group('status', '--dir', dir, '--json');
  expect(JSON.parse(status.output)).toMatchObject({ isWell: status.code === 0, members: [{ figures: { keys: 1 } }, { figures: { keys: 1 } }, { role: 'witness' }] });
});

test.runIf(isLong)('a restart takes the members one by one, the primary last', async () => {
  expect(await group('restart', '--dir', dir)).toMatchObject({ code: 0, output: expect.stringMatching(/3\. restart the primary [^]*Restarted all members/) });
  expect(JSON.parse((await group('status', '--dir', dir, '--json')).output)).toMatchObject({ isWell: true, members: [{ figures: { keys: 1 } }, { figures: { keys: 1 } }, {}] });
});

test.runIf(isLong)('a full group is restarted, and a journal that is left over excuses only those that it has stopped', async () => {
  const status = async () => JSON.parse((await group('status', '--dir', dir, '--json')).output);
  const runIds = async (): Promise<string[]> => (await status()).members.map(({ runId }: { runId: string }) => runId);
  const { primary, members } = await status();
  const call = (...words: string[]) => withClient({ host: '127.0.0.1', port: Number(primary.split(':')[1]) }, access, (client) => client.call(...words));
  const environment = { XDG_STATE_HOME: makeTempDir('state') };
  const restart = (...words: string[]) => runProgram(['group', 'restart', '--dir', dir, ...words], undefined, environment);
  await call('CONFIG', 'SET', 'value-compression', 'no');
  await call('SET', 'large', 'x'.repeat(3_000_000));
  await call('CONFIG', 'SET', 'maxmemory', '2mb');
  await until('it is full', async () => (await status()).problems.join().includes('memory is full'));

  await runProgram(['group', 'restart', '--dir', dir], undefined, { ...environment, ...killingAt('is back') });
  expect(await group('stop', dir)).toMatchObject({ code: 0, errors: '' });
  expect(await group('start', dir)).toMatchObject({ code: 0, errors: '', output: expect.stringContaining('memory is full') });
  const path = join(environment.XDG_STATE_HOME, globSync('*/*.json', { cwd: environment.XDG_STATE_HOME })[0]!);
  const before = await runIds();
  expect(await restart()).toMatchObject({ code: 0, output: expect.stringContaining('Restarted 2 of 3 members') });
  expect((await runIds()).filter((runId) => !before.includes(runId))).toHaveLength(2);

  const finished = Object.fromEntries(members.map(({ address }: { address: string }) => [address, 'earlier']));
  writeFileSync(path, JSON.stringify({ runIds: finished, primaryIds: [] }));
  expect((await restart('--dry-run')).output).toContain('3. restart the primary');
  await call('CONFIG', 'SET', 'maxmemory', '0');
});

test.runIf(isLong)('a restore fails if the group evicts keys meanwhile', async () => {
  const { primary } = JSON.parse((await group('status', '--dir', dir, '--json')).output);
  const call = (...words: string[]): Promise<unknown> => withClient({ host: '127.0.0.1', port: Number(primary.split(':')[1]) }, access, (client) => client.call(...words));
  const file = join(makeTempDir(), 'large.rdb');
  await call('EVAL', "for i = 1, 5000 do redis.call('SET', i, string.rep('x', 2000)) end", '0');
  await group('backup', '--dir', dir, file);
  await call('FLUSHALL');
  await call('CONFIG', 'SET', 'maxmemory', '4mb', 'maxmemory-policy', 'allkeys-lru', 'value-compression', 'no');
  expect(await group('restore', '--dir', dir, file)).toMatchObject({ code: 1, errors: expect.stringContaining('the group has evicted') });
});
