import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { commandInJson } from '../../../src/http/commands/read-commands.ts';
import { resultJson } from '../../../src/http/commands/reply-json.ts';
import { elementsOf } from '../../../src/http/replies.ts';
import { ReplySplitter } from '../../../src/http/reply-splitter.ts';
import { seed } from '../base/seed.ts';

/** A reply in RESP2, and the value that its JSON has to have. */
interface Sample {
  readonly resp: Buffer;
  readonly value: unknown;
}

const line = (text: string, value: unknown): Sample => ({ resp: Buffer.from(`${text}\r\n`), value });
const bulk = (bytes: Buffer): Sample => ({
  resp: Buffer.concat([Buffer.from(`$${bytes.length}\r\n`), bytes, Buffer.from('\r\n')]),
  value: bytes.toString().replaceAll('\ufffd', '\udcff'),
});
const array = (items: readonly Sample[]): Sample => (
  { resp: Buffer.concat([Buffer.from(`*${items.length}\r\n`), ...items.map(({ resp }) => resp)]), value: items.map(({ value }) => value) });
const jsonOf = (resp: Buffer, isBase64 = false): string => [...resultJson(resp, isBase64)].join('');

const { sample } = fc.letrec<{ sample: Sample }>((tie) => ({
  sample: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom(line('$-1', null), line('*-1', null), line('+', ''), line('+*3 $5', '*3 $5'), line('-ERR "ö" -1', 'ERR "ö" -1')),
    fc.integer().map((number) => line(`:${number}`, number)),
    fc.array(fc.constantFrom(...Array.from('*$-1\r\n"ö', (text) => Buffer.from(text)), Buffer.of(255)))
      .map((pieces) => bulk(Buffer.concat(pieces))),
    fc.array(tie('sample'), { maxLength: 4 }).map(array),
  ),
}));

test('replies are found whole, however their bytes come', () => {
  fc.assert(fc.property(fc.array(sample), fc.integer({ min: 1, max: 30 }), (samples, chunkBytes) => {
    const replies = samples.map(({ resp }) => resp);
    const [stream, found] = [Buffer.concat(replies), [] as Buffer[]];
    const splitter = new ReplySplitter((reply) => found.push(reply));
    for (let at = 0; at < stream.length; at += chunkBytes) splitter.feed(stream.subarray(at, at + chunkBytes));
    expect(found).toEqual(replies);
    expect(elementsOf(array(samples).resp)).toEqual(replies);
  }), { seed });
});

test('JSON has the values of a reply', () => {
  fc.assert(fc.property(fc.array(sample).map(array), ({ resp, value }) => {
    expect(JSON.parse(jsonOf(resp))).toEqual({ result: value });
  }), { seed });
});

test('any bytes come back from JSON as they were', () => {
  const piece = fc.oneof(
    fc.uint8Array({ maxLength: 3 }),
    fc.constantFrom('ö', '€', '💀', '\ufffd').map((text) => Buffer.from(text)),
  );
  fc.assert(fc.property(fc.array(piece).map((pieces) => Buffer.concat(pieces)), (bytes) => {
    const [word] = commandInJson(Buffer.from(`[${jsonOf(bulk(bytes).resp).slice('{"result":'.length, -1)}]`));
    expect(Buffer.from(word!)).toEqual(bytes);
  }), { seed });
});

test('a long string is encoded in pieces that may end within a character', () => {
  const bytes = Buffer.from(`a${'€"😀'.repeat(30_000)}`).subarray(0, -1);
  expect(JSON.parse(jsonOf(bulk(bytes).resp))).toEqual({ result: `${String(bytes).slice(0, -1)}\udcf0\udc9f\udc98` });
  expect(JSON.parse(jsonOf(bulk(bytes).resp, true))).toEqual({ result: bytes.toString('base64') });
});

const jsonOfLine = (text: string): string => jsonOf(Buffer.from(`${text}\r\n`), true);

test('integers stay exact, and OK is never base64 by itself', () => {
  expect(jsonOfLine(':9223372036854775807')).toBe('{"result":9223372036854775807}');
  expect([jsonOfLine('+OK'), jsonOfLine('+PONG'), jsonOfLine('*1\r\n+OK')]).toEqual(['{"result":"OK"}', '{"result":"UE9ORw=="}', '{"result":["T0s="]}']);
  expect(jsonOfLine('-ERR "no"')).toBe(String.raw`{"error":"ERR \"no\""}`);
});
