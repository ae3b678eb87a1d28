/** One command handles more than 2 GiB, where offsets of 32 bits end. */
import { expect, onTestFinished, test } from 'vitest';
import { CopiedElements } from '../../src/commands/list/copied-elements.ts';
import { LogControl } from '../../src/effects/log-control.ts';
import { StreamLog } from '../../src/effects/stream-log.ts';
import { StreamMerger } from '../../src/replication/stream-merger.ts';
import { ByteStrings } from '../../src/structures/byte-strings.ts';
import type { ListpackValue } from '../../src/structures/listpack-value.ts';
import { isLong } from '../support/long-run.ts';
import { connect, startTessera } from '../support/start-server.ts';

const fifthBytes = 440 * 2 ** 20;

async function start() {
  const server = await startTessera({ shards: 1, config: { 'client-query-buffer-limit': '8gb' } });
  onTestFinished(() => server.kill());
  return await connect(server, 'tcp', 120_000);
}

test('SORT and GEOSEARCH can collect that much', () => {
  const strings = new ByteStrings();
  strings.expect(2, 2 ** 31 + 3);
  strings.reserve(2 ** 31);
  strings.add(Buffer.from('end'), 0, 3);
  expect([strings.offsetOf(1), strings.lengthOf(1), strings.bytes.at(-1)]).toEqual([2 ** 31, 3, 0x64]);
});

test('LMOVEM can hold that much', () => {
  const elements = new CopiedElements();
  elements.add({ byteLength: () => 2 ** 31, writeBytes: () => 0 } as unknown as ListpackValue);
  const lengths: number[] = [];
  elements.read(0, { setBytes: (_: Uint8Array, __: number, length: number) => lengths.push(length) } as never);
  expect(lengths).toEqual([2 ** 31]);
});

test.runIf(isLong)('a script that makes such a command gets an error', async () => {
  const client = await start();
  const script = `local s = string.rep('x', ${fifthBytes}) return redis.call('RPUSH', KEYS[1], s, s, s, s, s, 'end')`;
  expect(await client.call('EVAL', script, 1, 'list')).toMatchObject({ text: expect.stringMatching(/enough memory/) });
  expect(await client.call('EXISTS', 'list')).toBe(0);
});

test.runIf(isLong)('such a transaction is discarded, whatever the limit of its client is', async () => {
  const client = await start();
  const value = Buffer.alloc(fifthBytes);
  await client.call('MULTI');
  for (let i = 0; i < 5; i++) await client.call('RPUSH', 'list', value);
  expect(await client.call('EXEC')).toMatchObject({ text: expect.stringMatching(/^EXECABORT/) });
  expect(await client.call('EXISTS', 'list')).toBe(0);
});

function write(log: StreamLog, place: number, length: number): void {
  log.log.append(Buffer.alloc(length, place), 0, length);
  log.mark(place, 0);
}

test.runIf(isLong)('the stream for replicas keeps its order when that much waits behind a horizon', () => {
  const reader = { published() {}, interrupt() {} };
  const [first, second] = [0, 1].map(() => StreamLog.create(2 ** 26, LogControl.create(), reader));
  const runs: [byte: number, length: number][] = [];
  const append = (bytes: Uint8Array, at: number, length: number): void => {
    if (runs.at(-1)?.[0] === bytes[at]) runs.at(-1)![1] += length;
    else runs.push([bytes[at]!, length]);
  };
  const merger = new StreamMerger([first!, second!], [], { db: -1, append, moment() {} });
  first!.log.onFull = () => merger.pump(() => 0);
  write(first!, 1, 2 ** 26);
  write(second!, 2, 1);
  for (let place = 3; place < 38; place++) write(first!, place, 2 ** 26);
  merger.pump(() => Infinity);
  expect(runs).toEqual(Array.from({ length: 37 }, (_, i) => [i + 1, i === 1 ? 1 : 2 ** 26]));
});
