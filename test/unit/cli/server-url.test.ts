/** Every command reads the same words as the same server. */
import { describe, expect, test } from 'vitest';
import { requestOf } from '../../support/command-line.ts';

function sourceIn(request: object) {
  const { from, access } = request as { from: { addresses?: object[] }; access: object };
  return { address: from.addresses?.[0] ?? from, access };
}

const parsers: Record<string, (words: string[]) => object> = {
  'cluster status': (words) => sourceIn(requestOf(['cluster', 'status', ...words])),
  'cluster restore': (words) => sourceIn(requestOf(['cluster', 'restore', ...words, 'file'])),
  'group failover': (words) => sourceIn(requestOf(['group', 'failover', ...words])),
  'group restore': (words) => sourceIn(requestOf(['group', 'restore', ...words, 'file'])),
  backup: (words) => sourceIn(requestOf(['backup', ...words, 'file'])),
  restore: (words) => requestOf(['restore', 'file:///archive', '--into', ...words]).to!,
  keys: (words) => requestOf(['keys', ...words]).server!,
  import: (words) => requestOf(['import', ...words, 'target']).source!,
};
const secure = { login: { user: 'ann', password: 'p@,s' }, tls: { caFile: 'ca', insecure: false } };

describe.each(Object.entries(parsers))('tessera %s', (_, parse) => {
  test.each([
    ['db', { host: 'db', port: 6379 }, {}],
    [':1', { host: '127.0.0.1', port: 1 }, {}],
    ['::1:2', { host: '::1', port: 2 }, {}],
    ['unix:///run/a%20b', { socketPath: '/run/a b' }, {}],
    ['db:1 --user ann -a p@,s --tls --cacert ca', { host: 'db', port: 1 }, secure],
    ['db:1 --tls --sni=', { host: 'db', port: 1 }, { tls: { serverName: undefined } }],
    ['db:1 --user ann --pass=', { host: 'db', port: 1 }, { login: { user: 'ann', password: '' } }],
    ['redis://ann@db:1', { host: 'db', port: 1 }, { login: { user: 'ann', password: '' } }],
    ['rediss://ann:p%40,s@[::1]:1/0?cacert=ca&insecure=false -a other', { host: '::1', port: 1 }, secure],
  ])('takes %s', (line, address, access) => {
    expect(parse(line.split(' '))).toMatchObject({ address, access });
  });

  test.each(['http://:secret@a', 'redis://ann:1/secret@a', 'redis://ann:?secret@a', 'redis://:secret%@a'])('refuses %s quietly', (word) => {
    expect(() => parse([word])).toThrow(expect.objectContaining({ name: 'UsageError', message: expect.not.stringContaining('secret') }));
  });

  test.each(['redis://:secret@a', "rediss://ann:it's@ secret@a", 'ann:secret@a'])('does not show the password of a surplus %s', (word) => {
    expect(() => parse([':1', word, word, word])).toThrow(expect.objectContaining({ message: expect.not.stringContaining('secret') }));
  });

  test('does not take a port for a host', () => {
    expect(() => parse(['7000'])).toThrow('is :7000');
  });
});

test.each(Object.keys(parsers))('%s logs in with --user alone', (command) => {
  expect(parsers[command]!([':1', '--user', 'ann'])).toHaveProperty('access', { login: { user: 'ann', password: '' } });
});

test('--user alone counts beside --dir too', () => {
  const request = requestOf(['cluster', 'status', '--dir', 'nodes', '--user', 'ann']);
  expect(request).toHaveProperty('access', { login: { user: 'ann', password: '' } });
});

test.each(['cluster restore', 'group restore', 'backup', 'restore'])('%s refuses a database, which it would not keep to', (command) => {
  expect(() => parsers[command]!(['redis://a/3'])).toThrow('leave /3 out');
});

test('further nodes may be URLs with the same login', () => {
  expect(requestOf(['cluster', 'add', 'redis://:p@a:1,redis://:p@b:2', 'redis://c']))
    .toMatchObject({ from: { addresses: [{ host: 'a' }, { host: 'b' }] }, task: { primaries: [{ host: 'c', port: 6379 }] } });
  expect(requestOf(['group', 'add', 'rediss://a', 'rediss://b:1'])).toMatchObject({ member: 'b:1' });
  expect(() => requestOf(['group', 'add', 'a:1', 'redis://:p@b:1'])).toThrow('b:1 is reached with the login and TLS of the first');
});

test.each([['redis://:secret@a', 'redis://***@a'], ['s3://bucket/a', 's3://bucket/a']])('%s is not taken for a path', (url, shown) => {
  const message = `'${shown}' is a URL, where a path on this machine is needed`;
  expect(() => requestOf(['backup', ':1', url])).toThrow(message);
  expect(() => requestOf(['restore', 'file:///a', '--output', url])).toThrow(message);
  expect(() => requestOf(['cluster', 'backup', ':1', url])).toThrow(message);
  expect(() => requestOf(['cluster', 'restart', '--dir', url])).toThrow(message);
  for (const words of [['create'], ['stop'], ['status', '--dir'], ['status', '--socket'], ['backup', ':1'], ['restore', ':1']]) {
    expect(() => requestOf(['group', ...words, url])).toThrow(message);
  }
});
