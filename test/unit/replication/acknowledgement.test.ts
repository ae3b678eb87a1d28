import { expect, test } from 'vitest';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { Acknowledgement } from '../../../src/replication/acknowledgement.ts';

const cases = [0, 7, 1_234_567_890, Number.MAX_SAFE_INTEGER].flatMap((offset) =>
  [-1, 0, offset].map((synced) => [offset, synced] as const),
);
const commandOf = (offset: number, synced: number) =>
  encodeRequest('REPLCONF', 'ACK', String(offset), ...(synced < 0 ? [] : ['FACK', String(synced)]));

test.each(cases)('the offsets %i and %i are written as a command, and read from it', (offset, synced) => {
  const command = commandOf(offset, synced);
  const written = Object.assign(new Acknowledgement(), { offset, synced });
  expect(Buffer.from(written.bytes.subarray(0, written.write()))).toEqual(command);
  const read = new Acknowledgement();
  const bytes = Buffer.concat([Buffer.from('xx'), command, command]);
  expect([read.read(bytes, 2, bytes.length), read.offset, read.synced]).toEqual([2 + command.length, offset, synced]);
  for (let end = 2; end < 2 + command.length; end++) expect(read.read(bytes, 2, end)).toBe(-1);
});

test.each([
  'REPLCONF ACK 0 BUSY yes',
  'REPLCONF LEASE 5',
  'REPLCONF ACK -1',
  'REPLCONF ACK x',
  'REPLCONF ACK 01',
  'REPLCONF ACK 9223372036854775807',
  'REPLCONF ACK 1 FACK x',
  'REPLCONF ACK 1 FACK',
])('%s is left to the door', (line) => {
  const bytes = encodeRequest(...line.split(' '));
  expect(new Acknowledgement().read(bytes, 0, bytes.length)).toBe(-1);
});
