/** Writes large snapshots quickly: a server encodes a thousand values, and the file has those under many keys. */
import { createHash } from 'node:crypto';
import { appendFileSync, writeFileSync } from 'node:fs';
import { Crc64 } from '../../src/persistence/rdb/crc64.ts';
import { Opcode } from '../../src/persistence/rdb/rdb-file.ts';
import { RdbWriter } from '../../src/persistence/rdb/rdb-writer.ts';
import { type Contestant, withServer } from './contestants.ts';
import type { Command } from './data-set.ts';

/** Returns the command that gives the key `sample` its value. */
export type Sample = (index: number) => Command;

const sampleCount = 1000;
const footerBytes = 10;
const farExpiry = 4_000_000_000_000n;

export const longStrings: Sample = (index) => ['SET', 'sample', textOf(index, 480)];

/** Half are strings, a fifth hashes, and a tenth each lists, sets and sorted sets. A collection has five elements. */
export const mixedTypes: Sample = (index) => {
  const elements = Array.from({ length: 5 }, (_, i) => textOf(index * 5 + i, 12));
  switch (index % 10) {
    case 0: return ['SET', 'sample', index];
    case 1: case 2: return ['HSET', 'sample', ...elements.flatMap((element, i) => [`field:${i}`, element])];
    case 3: return ['RPUSH', 'sample', ...elements];
    case 4: return ['SADD', 'sample', ...elements];
    case 5: return ['ZADD', 'sample', ...elements.flatMap((element, i) => [index + i, element])];
    default: return ['SET', 'sample', textOf(index, 16 + (index % 64))];
  }
};

/** Every seventh key has an expiry. */
export async function writeSnapshot(path: string, encoder: Contestant, sample: Sample, keyCount: number): Promise<void> {
  const payloads = await payloadsOf(encoder, sample);
  const [writer, checksum] = [new RdbWriter(), new Crc64()];
  const flush = (): void => {
    checksum.update(writer.bytes, 0, writer.length);
    appendFileSync(path, writer.view());
    writer.length = 0;
  };
  writeFileSync(path, '');
  const version = payloads[0]!.readUInt16LE(payloads[0]!.length - footerBytes);
  for (const byte of [...Buffer.from(`REDIS00${version}`), Opcode.database, 0, Opcode.sizes]) writer.byte(byte);
  for (const count of [keyCount, Math.ceil(keyCount / 7)]) writer.count(count);
  for (let index = 0; index < keyCount; index++) {
    const [key, payload] = [Buffer.from(`key:${index}`), payloads[index % sampleCount]!];
    if (index % 7 === 0) {
      writer.byte(Opcode.expiryMs);
      writer.int64(farExpiry);
    }
    writer.byte(payload[0]!);
    writer.string(key, 0, key.length);
    writer.raw(payload, 1, payload.length - 1 - footerBytes);
    if (writer.length > 2 ** 20) flush();
  }
  writer.byte(Opcode.end);
  flush();
  appendFileSync(path, new Uint8Array(Int32Array.of(checksum.low, checksum.high).buffer));
}

function payloadsOf(encoder: Contestant, sample: Sample): Promise<Buffer[]> {
  return withServer(encoder, async (_, client) => {
    const commands = Array.from({ length: sampleCount }, (__, index) => [['DEL', 'sample'], sample(index), ['DUMP', 'sample']]);
    const replies = await client.pipelineRaw(commands.flat());
    return replies.filter((__, i) => i % 3 === 2).map((reply) => reply.subarray(reply.indexOf('\n') + 1, -2));
  });
}

function textOf(seed: number, length: number): string {
  return createHash('shake128', { outputLength: length }).update(String(seed)).digest('base64').slice(0, length);
}
