import { expect, test } from 'vitest';
import { commandInJson, commandInUrl, commandsInJson, jsonBytesMax, tokenIn } from '../../../src/http/commands/read-commands.ts';

const nothing = new Uint8Array();
const text = (words: readonly (string | Uint8Array)[]): string[] => words.map((word) => Buffer.from(word as Uint8Array).toString('latin1'));

test.each([
  ['/set/foo/bar', '', ['set', 'foo', 'bar']],
  ['/set/foo?EX=100', 'the value', ['set', 'foo', 'the value', 'EX', '100']],
  ['/set/foo/a%2Fb%20c+d?NX&_token=secret&EX=10', '', ['set', 'foo', 'a/b c+d', 'NX', 'EX', '10']],
  ['/get/%FF%00', '', ['get', '\xFF\0']],
  ['/hset/h?token=YQ==&question=why?not&a+b=%3D', '', ['hset', 'h', 'token', 'YQ==', 'question', 'why?not', 'a b', '=']],
  ['/set/foo/bar?NX=&&EX=1', '', ['set', 'foo', 'bar', 'NX', 'EX', '1']],
  ['/set/foo/', '', ['set', 'foo', '']],
])('%s is a command', (url, body, words) => {
  expect(text(commandInUrl(url, Buffer.from(body)))).toEqual(words);
});

test('numbers in JSON are taken as they are written', () => {
  expect(text(commandInJson(Buffer.from('["SET","a",9223372036854775807]')))).toEqual(['SET', 'a', '9223372036854775807']);
  expect(text(commandInJson(Buffer.from('["SET","a",1,true]')))).toEqual(['SET', 'a', '1', 'true']);
});

test.each(['1.0', '1.50', '1e3', '1E400', '-0', '-0.0', '0.0000001', '9007199254740993', '-123456789012345', '100000000000000000000000'])('%s stays as it is', (number) => {
  expect(text(commandInJson(Buffer.from(`["SET","a",\n ${number}]`)))).toEqual(['SET', 'a', number]);
  expect(commandsInJson(Buffer.from(`[[${number}]]`)).map(text)).toEqual([[number]]);
});

test('JSON may begin with a byte-order mark, and is refused where its bytes would be changed', () => {
  expect(text(commandInJson(Buffer.from('\uFEFF["PING"]')))).toEqual(['PING']);
  expect(() => commandInJson(Buffer.from('["SET","a","\xE4"]', 'latin1'))).toThrow('JSON has to be UTF-8');
});

test('a token in a URL is the bytes that were sent', () => {
  expect([tokenIn('/get/a?x=1&_token=a?b=%C3%A4=='), tokenIn('/get/_token=a')]).toEqual(['a?b=\xC3\xA4==', undefined]);
});

test.each(['', '{}', '[]', '"GET"', '["GET",null]', '["GET",["a"]]', '["GET",{}]', '["GET"'])('%s is no command', (json) => {
  expect(() => commandInJson(Buffer.from(json))).toThrow('a command has to be a JSON array');
  expect(() => commandsInJson(Buffer.from(json))).toThrow('a command has to be a JSON array');
});

test('JSON that would take long to read is refused', () => {
  expect(() => commandInJson(new Uint8Array(jsonBytesMax + 1))).toThrow('the JSON is too long');
  expect(text(commandInUrl('/set/foo', nothing))).toEqual(['set', 'foo']);
});
