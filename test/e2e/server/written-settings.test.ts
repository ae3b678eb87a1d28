/** What CONFIG REWRITE and ACL SAVE write is what was set, byte for byte, when the server starts again. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { RespClient } from '../../support/resp-client.ts';
import type { Reply } from '../../support/resp-reply.ts';
import { claimPort } from '../../support/free-port.ts';
import { connect, startFromFile } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';


/** Bytes that have a meaning in files or in rules, letters of two bytes, and bytes that are no UTF-8. */
const pieces = [...'ab~&*%R()#@+-"\'\\|,=$', '\xc3\xa0', '\xc3\x80', '\xe2\x80\xa8', '\xff', '\xa0', '\x01', '\x7f', ' ', '\n', '\r', '\t', '\0'];
const word = fc.string({ unit: fc.constantFrom(...pieces), maxLength: 6 });
const roleRule = fc.oneof(word.map((text) => `~${text}`), word.map((text) => `&${text}`), fc.constantFrom('+get', '+@read', '(~a +set)'));
const roleName = fc.string({ unit: fc.constantFrom(...'ab~&*%R()#@+-|=$'), minLength: 1, maxLength: 6 });
const plainWord = fc.string({ unit: fc.constantFrom(...'ab~#"\'\\ \n\r\té'), minLength: 1, maxLength: 8 });
const rule = fc.oneof(
  word.map((text) => `~${text}`), word.map((text) => `%R~${text}`), word.map((text) => `&${text}`), word.map((text) => `>${text}`),
  word.map((text) => `+select|${text}`), fc.constantFrom('on', '+get', '-@all', '+@read', 'nopass'),
  fc.array(word.map((text) => `~${text}`), { maxLength: 3 }).map((rules) => `(${[...rules, '+get'].join(' ')})`),
);
const user = fc.tuple(word.map((name) => `u${name}`), fc.array(rule, { maxLength: 5 }));
const settings = fc.record({
  requirepass: plainWord, dbfilename: plainWord.map((text) => `${text.replaceAll('\\', '')}.rdb`), masteruser: plainWord,
  save: fc.constantFrom('', '5 1', '900 1 30 2'), 'notify-keyspace-events': fc.constantFrom('', 'KEA', 'Kg$'),
});

const seed = Number(process.env['TEST_SEED'] ?? 29);
const [users] = fc.sample(fc.array(user, { minLength: 150, maxLength: 150 }), { seed, numRuns: 1 });
const [roles] = fc.sample(fc.uniqueArray(fc.tuple(roleName, fc.array(roleRule, { maxLength: 4 })), { minLength: 9, maxLength: 9, selector: ([name]) => name }), { seed, numRuns: 1 });
const [changes] = fc.sample(settings, { seed, numRuns: 1 });

test.each(['CONFIG REWRITE', 'ACL SAVE'])(`%s keeps every byte (seed ${seed})`, async (command) => {
  const dir = makeTempDir('written');
  const path = join(dir, 'a "b" #c.conf');
  const port = await claimPort();
  const lines = [
    '\uFEFF# mine', '', 'BIND 127.0.0.1', `port ${port}`, `dir ${dir}`, 'shards 1', 'enable-protected-configs yes', "unixsocket \"s '#\\x41\\\"\"", 'rename-command DEBUG "\\xff \'x"',
    ...(command === 'ACL SAVE' ? ['aclfile "u \'#.acl"'] : []), '# the end',
  ];
  writeFileSync(path, lines.join('\r\n'));
  writeFileSync(join(dir, "u '#.acl"), '');
  const seen = async (change: (client: RespClient) => Promise<Reply[]>): Promise<{ answers: Reply[]; found: Reply[] }> => {
    const server = await startFromFile(path, port);
    const client = await connect(server);
    await client.call('AUTH', changes!.requirepass);
    const answers = await change(client);
    const found = [
      await client.call('ACL', 'LIST'), await client.call('CONFIG', 'GET', 'unixsocket', 'aclfile', ...Object.keys(changes!)),
      await client.call(Buffer.from("\xff 'x", 'latin1'), 'HELP'),
    ];
    client.close();
    await server.stop();
    return { answers, found };
  };
  const before = await seen(async (client) => {
    const names = roles!.map(([name]) => name);
    for (const name of names) expect(await client.call('ACL', 'SETROLE', name)).toBe('OK');
    for (const [name, rules] of roles!) await client.call('ACL', 'SETROLE', ...[name, ...rules].map((text) => Buffer.from(text, 'latin1')));
    for (const [i, [name, rules]] of users!.entries()) {
      const ofRoles = i % 3 === 0 ? [`role=${names.slice(i % 9, i % 9 + 2).join(',')}`] : [];
      await client.call('ACL', 'SETUSER', ...[name, 'reset', ...rules, ...ofRoles].map((text) => Buffer.from(text, 'latin1')));
    }
    const commands = [...Object.entries(changes!).map((pair) => ['CONFIG', 'SET', ...pair]), command.split(' '), ['CONFIG', 'REWRITE']];
    return await client.pipeline(commands);
  });
  expect(new Set(before.answers)).toEqual(new Set(['OK']));
  expect((before.found[0] as readonly Reply[]).length).toBeGreaterThan(30);
  expect((await seen(async () => [])).found).toEqual(before.found);
  const written = readFileSync(path, 'utf8');
  expect(written).toMatch(/^\uFEFF# mine\r\n\r\nBIND 127.0.0.1\r\n/);
  expect(written).toMatch(/\r\n# the end\r\n/);
});
