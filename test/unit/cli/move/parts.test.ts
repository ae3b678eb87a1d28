import { expect, test } from 'vitest';
import type { CompareRequest } from '../../../../src/cli/move/requests.ts';
import { keyText } from '../../../../src/cli/move/progress.ts';
import { ErrorReply, longBytes, ProtocolError, RespReader, type Value } from '../../../../src/cli/move/resp-reader.ts';
import { requestOf } from '../../../support/command-line.ts';

function read(...chunks: readonly string[]): Value[] {
  const values: Value[] = [];
  const reader = new RespReader((value) => values.push(value), (byteLength) => {
    let text = '';
    return { take: (piece) => { text += piece.toString('latin1'); }, end: () => ({ byteLength, ends: text.at(0)! + text.at(-1)!, taken: text.length }) };
  });
  for (const chunk of chunks) reader.push(Buffer.from(chunk, 'latin1'));
  return values;
}

test('replies are the same wherever their bytes are cut', () => {
  const text = '+OK\r\n\n-ERR no\r\n*3\r\n$4\r\n\xff\r\n\0\r\n*2\r\n:-7\r\n$-1\r\n*0\r\n$0\r\n\r\n*-1\r\n';
  for (let cut = 0; cut <= text.length; cut++) expect(read(text.slice(0, cut), text.slice(cut))).toEqual(['OK', new ErrorReply('ERR no'), ['\xff\r\n\0', [-7, null], []], '', null]);
  expect(() => read('HTTP/1.1 400\r\n')).toThrow(ProtocolError);
});

test('a long string goes to its sink, whole and without its line end', () => {
  const text = `*2\r\n$${longBytes}\r\n<${'x'.repeat(longBytes - 2)}>\r\n:1\r\n`;
  for (const cut of [0, 13, 14, 15, -8, -7, -6, -5, -4]) expect(read(text.slice(0, cut), text.slice(cut))).toEqual([[{ byteLength: longBytes, ends: '<>', taken: longBytes }, 1]]);
});

test('URLs tell the address, the login, TLS and the databases', () => {
  const { source, target, databases } = requestOf<CompareRequest>(['compare', 'rediss://me:p%40ss@[::1]/3?cacert=ca.pem', 'localhost:7000/1'], { TESSERA_TARGET_AUTH: 'secret' });
  expect(source).toMatchObject({ name: '[::1]:6379', address: { host: '::1', port: 6379 }, access: { login: { user: 'me', password: 'p@ss' }, tls: { caFile: 'ca.pem' } } });
  expect([target.access, databases]).toEqual([{ login: { user: undefined, password: 'secret' } }, new Map([[3, 1]])]);
  expect(requestOf(['import', 'a', 'b', '--db', '0:1,2', '--db', '4:0', '--rate', '1mb'])).toMatchObject({ databases: new Map([[0, 1], [2, 2], [4, 0]]), rate: { bytesPerSecond: 2 ** 20 } });
});

test.each(['a', 'http://:secret@a b', 'redis://:secret#@a b', 'a/0 b --db 0:1', 'a b --db 0:1,2:1', 'a b --db x', 'a b --rate 0', 'a b --merge --flush', 'a b --until-quiet 1', 'a?tls=1 b'])(
  'import %s is refused, without a word of the password', (line) => {
    expect(() => requestOf(['import', ...line.split(' ')])).toThrow(expect.objectContaining({ name: 'UsageError', message: expect.not.stringContaining('secret') }));
  });

test('keys are shown as text, whatever bytes they have', () => {
  const keys = ['a "b"', 'größe', '\u001B[2J\n', 'a\u202Eb'].map((key) => Buffer.from(key).toString('latin1'));
  expect([...keys, '\xff\x9b'].map((key) => keyText(key)))
    .toEqual(['"a \\"b\\""', '"größe"', '"\\x1b[2J\\x0a"', '"a\\xe2\\x80\\xaeb"', '"\\xff\\x9b"']);
});
