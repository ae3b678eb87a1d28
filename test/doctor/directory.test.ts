/** A data directory that is deleted under a running server. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { examine } from '../../src/cli/doctor/examine.ts';
import { ask, nameOf } from '../group/members.ts';
import { runLine } from '../support/command-line.ts';
import { isLong } from '../support/long-run.ts';
import { startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

test.runIf(isLong).each([
  ['appendonlydir', 'yes'],
  ['.', 'yes'],
  ['.', 'no'],
])('doctor names the loss of %s with appendonly %s, and its remedy works', async (path, appendonly) => {
  const config = { appendonly, save: '3600 1', cores: '16', 'io-threads': '16', 'io-threads-always-active': 'no' };
  const [server, other] = await Promise.all([startTessera({ shards: 16, config }), startTessera({ config })]);
  onTestFinished(async () => void (await Promise.all([server.kill(), other.kill()])));
  await ask(server, 'SET', 'key', 'kept');
  rmSync(join(server.dir, path), { recursive: true });
  await until('it has looked', async () =>
    String(await ask(server, 'INFO', 'persistence')).includes('data_files_lost'),
  );
  const found = await Promise.all([server, other].map(({ address }) => examine({ name: '', address, access: {} }, 1)));
  expect(found.map(({ problems }) => problems.some(({ code }) => code === 'directory-missing'))).toEqual([true, false]);
  expect(await runLine(`import --scan ${nameOf(server)} ${nameOf(other)}`)).toMatchObject({ code: 0 });
  expect(await ask(other, 'GET', 'key')).toBe('kept');
});
