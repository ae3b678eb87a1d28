import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { claimPortRow } from '../support/free-port.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { processesIn, runProgram } from '../support/cluster-command.ts';
import { elapsedMsOf, expectBelow, mediansOf } from './medians.ts';

test('a primary does not wait three timeouts for the election of a replica that has stopped too', async () => {
  const dir = join(makeTempDir('group-stop'), 'group');
  onTestFinished(() => processesIn(dir).forEach((pid) => process.kill(pid, 'SIGKILL')));
  const group = async (action: string, ...words: string[]) =>
    expect(await runProgram(['group', action, dir, ...words])).toMatchObject({ code: 0 });
  await group('create', '--witness', '-p', String(await claimPortRow(3)), '--', '--group-timeout', '8000');
  await group('stop');
  // The control stops a group that does not run.
  const stopMs = () => elapsedMsOf(() => group('stop'));
  expectBelow(await mediansOf(() => group('start').then(stopMs), stopMs, 3), 16_000);
});
