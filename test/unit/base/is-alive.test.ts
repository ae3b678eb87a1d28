import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { isAlive } from '../../../src/base/is-alive.ts';
import { until } from '../../support/until.ts';

test.runIf(process.platform === 'linux')('a process that has ended is not alive, although its parent never collects it', async () => {
  const parent = spawn('sh', ['-c', 'sleep 100 & echo $!; exec cat']);
  onTestFinished(() => void parent.kill());
  const pid = Number(String(await once(parent.stdout, 'data')));
  // A shell would collect it, so cat has to be running.
  parent.stdin.write('x');
  await once(parent.stdout, 'data');
  expect(isAlive(pid)).toBe(true);
  process.kill(pid, 'SIGKILL');
  await until('it has ended', () => !isAlive(pid));
  expect(process.kill(pid, 0)).toBe(true);
});
