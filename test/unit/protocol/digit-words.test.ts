import { expect, it } from 'vitest';
import { BufferSink } from '../../../src/protocol/buffer-sink.ts';
import { ReplyWriter } from '../../../src/protocol/reply-writer.ts';

const edges = Array.from({ length: 16 }, (_, power) => [-1, 0, 1].map((step) => 10 ** power + step)).flat();
const large = [...edges, 2 ** 31, 2 ** 32, 9e15 - 1, 8_765_432_199_999_999, Number.MAX_SAFE_INTEGER];
const numbers = [...Array(10_100).keys(), ...large, ...large.map((n) => -n)];

it.each([
  ['integer', (n: number) => `:${n}\r\n`],
  ['bulkInteger', (n: number) => `$${String(n).length}\r\n${n}\r\n`],
] as const)('%s prints all small numbers, and those around each power of ten', (method, expected) => {
  const sink = new BufferSink();
  const writer = new ReplyWriter(sink);
  for (const n of numbers) writer[method](n);
  expect(sink.take().toString('latin1')).toBe(numbers.map(expected).join(''));
});
