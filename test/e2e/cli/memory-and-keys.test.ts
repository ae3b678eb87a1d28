/** `tessera memory` and `tessera keys`, on a cluster whose nodes forward commands and want a password. */
import { execFile } from 'node:child_process';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { join, type Member, password, plainClient, startMember } from '../../forward/support.ts';
import { run, times } from '../../move/support.ts';
import type { Outcome } from '../../support/cluster-command.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { requestOf } from '../../support/command-line.ts';

const launcher = new URL('../../../src/launch.sh', import.meta.url).pathname;
let members: Member[];
let client: RespClient;
let address: string, url: string;

function tessera(line: string, input = ''): Promise<Outcome> {
  return new Promise((resolve) => {
    execFile('sh', [launcher, ...line.split(' ')], (error, output, errors) => resolve({ code: Number(error?.code ?? 0), output, errors })).stdin!.end(input);
  });
}

beforeAll(async () => {
  members = await Promise.all([startMember(), startMember()]);
  await join(members);
  client = await plainClient(members[0]!);
  address = `127.0.0.1:${members[0]!.server.address.port}`;
  url = `redis://:${password}@${address}`;
});
beforeEach(() => run(client, ['FLUSHALL', ...times(100, (i) => `SET tmp:${i} v`), ...times(50, (i) => `HSET user:${i}:cart n ${i}`)]));
afterAll(() => Promise.all(members.map(({ server }) => server.kill())));

test('memory adds up the prefixes and indexes of all primaries', async () => {
  await run(client, ['FT.CREATE carts PREFIX 1 cart: SCHEMA n NUMERIC', ...times(20, (i) => `HSET cart:${i} n 1`), 'FT.SEARCH carts *']);
  const { code, output } = await tessera(`memory ${address} -a ${password}`);
  expect(code).toBe(0);
  expect(output).toMatch(/ in 170 keys\n/);
  expect(output).toMatch(/\n {4}user:\*:cart .* 50 +100% +0%\n/);
  expect(output).toMatch(/\n {2}carts +[1-9]\S+ +20\n/);
});

test('keys lists each key once, as text that no terminal obeys', async () => {
  await client.call('SET', Buffer.from('tmp:\x1B[2J\n\xFF\xC3\xA9', 'latin1'), 'v');
  const { output, errors } = await tessera(`keys ${url} --match tmp:*`);
  expect(output.trim().split('\n').toSorted()).toEqual([...times(100, (i) => `tmp:${i}`), String.raw`tmp:\x1b[2J\x0a\xffé`].toSorted());
  expect(errors).toBe('101 keys\n');
});

test('it deletes only after a yes, and within the rate', async () => {
  expect(await tessera(`keys ${url} --match tmp:* --delete`)).toMatchObject({ code: 1, errors: expect.stringMatching(/^100 keys match.*nothing was/s) });
  expect(await client.call('DBSIZE')).toBe(150);
  expect(await tessera(`keys ${url} --match tmp:* --delete --rate 60`, 'yes\n'))
    .toMatchObject({ code: 0, output: '100 keys deleted\n', errors: expect.stringContaining('deleted so far') });
  expect(await client.call('DBSIZE')).toBe(50);
});

test('a user sees and changes only its own keys, and no key lives longer than before', async () => {
  for (const { own } of members) await run(own, ['ACL SETUSER ann on >pw ~tmp:1? +@all']);
  await client.call('EXPIRE', 'tmp:10', 500);
  expect((await tessera(`keys ${address} --user ann --pass pw`)).output.trim().split('\n').toSorted()).toEqual(times(10, (i) => `tmp:1${i}`));
  expect(await tessera(`keys redis://ann:pw@${address} --match tmp:* --expire 2592000 --yes`))
    .toMatchObject({ code: 1, output: '9 keys set to expire in 2592000 s\n', errors: expect.stringContaining('may not change 90 other keys') });
  expect(await client.call('TTL', 'tmp:10')).toBeLessThanOrEqual(500);
  expect(await client.call('TTL', 'tmp:11')).toBeGreaterThan(500);
  expect(await client.call('TTL', 'tmp:2')).toBe(-1);
});

test.each([
  ['h:1 --delete', 'need --match'], ['h:1 --match a b --delete', 'one word too many'], ['h:1 --match a --match b', 'one --match'],
  ['h:1 --match a --delete --expire 1', 'exclude'], ['h:1 --match a --expire 0', 'from 1'], ['redis://h/1 --db 2', 'not in both'],
])('%s is refused', (line, reason) => {
  expect(() => requestOf(['keys', ...line.split(' ')])).toThrow(reason);
});
