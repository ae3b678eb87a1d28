/** The guidance that a new user gets from a single server. */
import { beforeAll, expect, test } from 'vitest';
import { tesseraVersion } from '../../../src/config/version.ts';
import { ask } from '../../group/members.ts';
import { runLine } from '../../support/command-line.ts';
import { startTessera } from '../../support/start-server.ts';

let server: Awaited<ReturnType<typeof startTessera>>;
const keys = (options: string) => runLine(`keys -h 127.0.0.1 -p ${server.address.port} ${options}`);

beforeAll(async () => {
  server = await startTessera({ shards: 2 });
  await ask(server, 'MSET', 'a:0', 'v', 'b:2', 'v', 'b:3', 'v', 'a:4', 'v');
  for (const key of ['b:2', 'b:3', 'a:4']) await ask(server, 'MOVE', key, key.at(-1)!);
});

test('the log of a start tells the version, the directory, the cores and the address', async () => {
  const [, dir] = (await ask(server, 'CONFIG', 'GET', 'dir')) as string[];
  const address = `Listening on 127.0.0.1:${server.address.port}`;
  for (const text of [`version=${tesseraVersion}`, `Data directory: ${dir}`, '(shards 2)', address, 'Live page: off']) {
    expect(server.log).toContain(text);
  }
});

test('keys refuses a misspelled type', async () => {
  expect(await keys('--type hsah')).toMatchObject({ code: 2, errors: expect.stringContaining("did you mean 'hash'?") });
  expect(await keys('--type sortedset')).toMatchObject({ code: 2, errors: expect.stringContaining('set, zset') });
  expect(await keys('--type STRING --count')).toEqual({ code: 0, output: '1\n', errors: '' });
  expect(await keys('--type ReJSON-RL --count')).toEqual({ code: 0, output: '0\n', errors: '' });
});

test.each(['--count', '--delete', '--delete --yes'])('keys %s names the other databases that match', async (option) => {
  const hint = 'No key matches in database 0, but some do in databases 2, 3: use --db.\n';
  expect(await keys(`--match b:* ${option}`)).toMatchObject({ code: 0, errors: expect.stringContaining(hint) });
  expect(await keys('--match b:* --db 2 --count')).toEqual({ code: 0, output: '1\n', errors: '' });
});

test.each(['~a:* +@all', '~* +@all -select'])('keys tells a user with %s of no forbidden keys', async (rules) => {
  await ask(server, 'ACL', 'SETUSER', 'ann', 'reset', 'on', '>pw', ...rules.split(' '));
  expect(await keys('--match b:* --count --user ann -a pw')).toEqual({ code: 0, output: '0\n', errors: '' });
});
