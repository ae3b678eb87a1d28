import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

const moduleUrl = new URL('../../../src/lifecycle/exit-now.ts', import.meta.url).href;

function run(statements: string): { readonly status: number | null; readonly stdout: string } {
  const program = `import { writeSync } from 'node:fs'; import { exitNow } from '${moduleUrl}'; ${statements}`;
  return spawnSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8' });
}

it('runs the exit handlers, which write the last lines of the log', () => {
  const ended = run("process.on('exit', () => writeSync(1, 'last line')); exitNow(3);");
  expect(ended).toMatchObject({ status: 3, stdout: 'last line' });
});

it('does not try a shell that is missing, which would abort Node 24', () => {
  const ended = run("process.execve = () => writeSync(1, 'tried'); exitNow(3, '/missing/sh');");
  expect(ended).toMatchObject({ status: 3, stdout: '' });
});
